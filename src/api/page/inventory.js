// The members, instances and services at one point in time, as table rows.

import { searchText } from './search.js';
import { collator, explain, instanceId } from './story.js';

/** @typedef {import('./story.js').Story} Story */

// See src/model/phase.h and src/member/services/lifecycle.h.
const CRASH_LOOP = 3;
const CRASHES_MAX = 15;
const FORGET_CRASHES_MS = 600_000;
const STATES = { up: 'alive', draining: 'away', down: 'left', unknown: 'left' };

/** @type {(instance: {phase?: string}) => boolean} */
const hasFailed = ({ phase }) => phase === 'broken' || phase === 'lost';

/** @type {(instance: object) => string} A health check cannot tell whether an outage is a crash. */
export function describeCrashes({ crashes, crashes_inferred: isInferred }) {
  if (!crashes) return '';
  const times = `${crashes} times${crashes < CRASHES_MAX ? '' : ' or more'}`;
  return `${isInferred ? 'went down' : 'crashed'} ${crashes === 1 ? 'once' : times}`;
}

/** @type {(rows: object[], keyOf: (row: object) => string) => Map<string, object[]>} */
export function group(rows, keyOf) {
  const groups = new Map();
  for (const row of rows) {
    const key = keyOf(row);
    if (groups.has(key)) groups.get(key).push(row);
    else groups.set(key, [row]);
  }
  return groups;
}

/** @type {(story: Story, at: number|null) => object[]} If `at` is null, the current members. */
export function listMembers(story, at) {
  return story.sorted.flatMap((member) => {
    const status = story.stateAt(member, at ?? Infinity);
    if (!status) return [];
    const { id, name, address, tags, changes, listed } = member;
    const { t, isLate, reason, unconfirmed } =
      changes.findLast((each) => each.t <= (at ?? Infinity) && each.from !== each.to) ?? {};
    // The list also knows how long a member was alive before this agent started.
    const isListed = at === null && status === 'alive' && listed?.status === status;
    const since = isListed ? Date.parse(listed.since) : t;
    const cause = `${explain(reason ?? '')}${unconfirmed ? ' (unconfirmed)' : ''}`;
    return { id, name, address, tags, status, since, isLate: isLate && status !== 'alive',
      reason: status === 'alive' ? '' : cause, version: member.version,
      text: searchText([name, status, address], tags) };
  });
}

/** @type {(history: object, incidents: object[]) => object} The failure before its first event. */
const firstFailure = ({ service, member, changes: [{ t }] }, incidents) =>
  incidents.find(({ failure, began, ended, services, members }) =>
    failure && began < t && !(ended < t) && services.includes(service) &&
    members.includes(member.name));

/**
 * An event does not include the previous phase. Before the first one, the incidents and the
 * member's status tell whether a down instance had failed.
 * @type {(history: object, story: Story, incidents: object[]) => string|undefined}
 */
function firstPhase(history, story, incidents) {
  const { member, changes: [{ from }] } = history;
  if (from !== 'down') return undefined;
  if (story.members.get(member.id)?.changes[0]?.from === 'failed') return 'lost';
  return firstFailure(history, incidents) ? 'broken' : undefined;
}

/**
 * Undoes the changes after `at`.
 * @type {(listed: object[], story: Story, incidents: object[], at: number) => object[]}
 */
export function rewind(listed, story, incidents, at) {
  const past = new Map(listed.filter((each) => Date.parse(each.since) <= at)
    .map((each) => [instanceId(each.service, each.address, each.member), each]));
  for (const [id, history] of story.instances) {
    const status = story.stateAt(history, at);
    if (!status) continue;
    const earlier = history.changes.filter((each) => each.t <= at);
    const { t, event } = earlier.at(-1) ?? {};
    const phase = event ? event.service.phase : firstPhase(history, story, incidents);
    // No event reports that a lost instance has disappeared together with its member.
    const host = story.members.get(history.member.id);
    if (phase === 'lost' && (!host || (story.stateAt(host, at) ?? 'left') === 'left')) continue;
    const since = earlier.findLast((each) => each.from !== each.to)?.event.time;
    past.set(id, { ...past.get(id), ...history, status, phase, zone: history.member.tags?.zone,
      reason: (event ?? past.get(id))?.reason ?? '', since: since ?? past.get(id)?.since,
      crashes: at - t < FORGET_CRASHES_MS ? event.service.crashes : 0,
      crashes_inferred: true }); // events do not tell
  }
  return [...past.values()];
}

/** @type {(entry: [string, object[]]) => object} */
function summarize([name, instances]) {
  const counts = { up: 0, draining: 0, starting: 0, stopped: 0, broken: 0, lost: 0, down: 0,
    unknown: 0 };
  for (const { status, phase = status } of instances) {
    counts[phase in counts ? phase : 'unknown'] += 1;
  }
  const failed = instances.filter((each) => each.hasFailed);
  // Those in a crash loop that are not down with a failure right now.
  const unstable = instances.filter((each) => each.isLooping && !each.hasFailed);
  let status = ['up', 'draining', 'unknown', 'starting'].find((each) => counts[each]) ?? 'stopped';
  if (unstable.length) status = 'unstable';
  if (failed.length) status = counts.up ? 'degraded' : 'down';
  const zones = [...new Set(instances.map((each) => each.zone))].filter(Boolean).sort();
  const hosts = [...new Map(instances.map(({ member }) => [member.id, member])).values()];
  return { name, instances, counts, failed, unstable, status, zones, hosts };
}

/** @param {object[]} listed The instances of GET /v1/services. */
export function listServices(listed) {
  const instances = listed.map((each) => {
    const { service, member, address, status, phase, reason, zone, weight, tags } = each;
    const crashes = describeCrashes(each);
    return { service, member, address, status, phase, reason, crashes, zone, weight, tags,
      since: Date.parse(each.since), hasFailed: hasFailed(each),
      isLooping: each.crashes >= CRASH_LOOP,
      text: searchText([service, member.name, address, status, phase, reason, crashes],
        zone ? { zone, ...tags } : tags) };
  }).sort((a, b) => collator.compare(a.member.name, b.member.name));
  const services = [...group(instances, (each) => each.service)].map(summarize)
    .sort((a, b) => collator.compare(a.name, b.name));
  return { instances, services, byMember: group(instances, (each) => each.member.id) };
}

/**
 * What needs attention. The instances of a service that have the same problem share a row. Lost
 * ones are omitted unless the whole service is down, because their member has a row.
 * @type {(members: object[], services: object[]) => object[]}
 */
export function listProblems(members, services) {
  const ofServices = services.flatMap(({ name, status, failed, unstable }) => {
    const shown = failed.filter((each) => status === 'down' || each.phase !== 'lost');
    const groups = group([...shown, ...unstable],
      ({ phase, reason, crashes }) => [phase, reason, crashes].join());
    return [...groups.values()].map((all) => ({ name, status, reason: all[0].reason,
      crashes: all[0].crashes, hosts: all.map((each) => each.member),
      since: all.reduce((first, each) => Math.min(first, each.since), Infinity) }));
  });
  return ofServices.concat(members.filter((each) => ['failed', 'suspect'].includes(each.status)));
}

/** @type {(instance: object) => string|undefined} How the timeline draws it. */
const stateOf = (instance) => (hasFailed(instance) ? 'failed' : STATES[instance.status]);

/**
 * The changes of an instance, from its events and its entry in the list. One may be missing.
 * @type {(history?: object, listed?: object, story: Story, incidents: object[]) => object[]}
 */
function changesOf(history, listed, story, incidents) {
  const changes = history?.changes.map(({ t, to, event }) =>
    ({ t, to: stateOf({ status: to, phase: event.service.phase }) })) ?? [];
  const last = changes.at(-1);
  if (history?.changes[0].from) {
    // The state before the first event began with its incident, and not before its member joined.
    const [{ t, from: status }] = history.changes;
    const phase = firstPhase(history, story, incidents);
    const joined = story.members.get(history.member.id)?.changes[0];
    const began = phase === 'broken' ? firstFailure(history, incidents).began
      : joined?.from === null && !joined.isGuess && Math.min(joined.t, t);
    changes.unshift({ t: began || 0, to: stateOf({ status, phase }) });
  }
  if (listed && !(listed.since <= last?.t)) changes.push({ t: listed.since, to: stateOf(listed) });
  if (!listed && last.to) {
    // No event reports that a down instance is no longer listed. A lost one lasted as long as the
    // failure of its member.
    const isLost = history.changes.at(-1).event.service.phase === 'lost';
    const end = isLost && story.members.get(history.member.id)?.changes
      .find((each) => each.t > last.t && each.to !== 'failed');
    changes.push({ t: end ? end.t : last.t });
  }
  return changes;
}

/**
 * The rows of a service's timeline.
 * @type {(instances: object[], story: Story, incidents: object[]) => object[]}
 */
export function listTimelines(instances, story, incidents) {
  const byHost = group(instances, (each) => each.member.id);
  return instances.map((instance) => {
    const { service, address, member, zone, tags } = instance;
    const history = story.instances.get(instanceId(service, address, member));
    const port = byHost.get(member.id).length > 1 ? address.slice(address.lastIndexOf(':')) : '';
    return { id: member.id, name: member.name + port, tags: zone ? { zone, ...tags } : tags,
      changes: changesOf(history, instance, story, incidents) };
  });
}

/** @type {(lives: object[][]) => object[]} The changes of a service, from its instances'. */
function combine(lives) {
  const counts = { alive: 0, failed: 0, away: 0, left: 0 };
  const state = () => (counts.alive && counts.failed ? 'suspect'
    : Object.keys(counts).find((each) => counts[each]));
  const steps = lives.flatMap((life) => life.map(({ t, to }, index) =>
    ({ t, from: life[index - 1]?.to, to }))).sort((a, b) => a.t - b.t);
  const changes = [];
  steps.forEach(({ t, from, to }, index) => {
    if (from) counts[from] -= 1;
    if (to) counts[to] += 1;
    // Instances that change together, as on a failed member, are one change.
    if (steps[index + 1]?.t === t) return;
    if (state() !== changes.at(-1)?.to) changes.push({ t, to: state() });
  });
  return changes;
}

/**
 * A timeline row for each service, including those that are no longer listed. `failed` means that
 * no instance is up and some have failed, and `suspect` that the service is degraded.
 * @type {(listed: object[], story: Story, incidents: object[]) => object[]}
 */
export function listServiceTimelines(listed, story, incidents) {
  const all = new Map([...story.instances].map(([id, history]) =>
    [id, { service: history.service, history }]));
  for (const { service, address, member, status, phase, since } of listed) {
    const id = instanceId(service, address, member);
    all.set(id, { service, history: story.instances.get(id),
      entry: { status, phase, since: Date.parse(since) } });
  }
  return [...group(all.values(), (each) => each.service)].map(([name, instances]) => ({
    name, isService: true, changes: combine(instances.map(({ history, entry }) =>
      changesOf(history, entry, story, incidents))),
  })).sort((a, b) => collator.compare(a.name, b.name));
}
