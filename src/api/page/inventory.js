// The members, instances and services at one point in time, as table rows.

import { searchText } from './search.js';
import { collator, explain, instanceId } from './story.js';

/** @typedef {import('./story.js').Story} Story */

// See src/model/service_reasons.h. `failing` alone would miss older hosts and failed members.
const STOPPED = /^(exit code 0|it was removed|the member left|the application stopped .*)$/;
const UNCHECKED = 'not checked yet';

/** @type {(instance: object) => boolean} False if it is starting, or was stopped on purpose. */
const hasFailed = ({ status, reason }) =>
  status === 'down' && reason !== UNCHECKED && !STOPPED.test(reason);

/** @type {(rows: object[], keyOf: (row: object) => string) => Map<string, object[]>} */
function group(rows, keyOf) {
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

/** @type {(listed: object[], story: Story, at: number) => object[]} Undoes later changes. */
export function rewind(listed, story, at) {
  const past = new Map(listed.filter((each) => Date.parse(each.since) <= at)
    .map((each) => [instanceId(each.service, each.address, each.member), each]));
  for (const [id, history] of story.instances) {
    const status = story.stateAt(history, at);
    const { event } = history.changes.findLast((each) => each.t <= at) ?? {};
    if (!status || (past.has(id) && !event)) continue;
    past.set(id, { ...past.get(id), ...history, status, reason: event?.reason ?? '',
      since: event?.time, zone: history.member.tags?.zone });
  }
  return [...past.values()];
}

/** @type {(entry: [string, object[]]) => object} */
function summarize([name, instances]) {
  const counts = { up: 0, draining: 0, down: 0, unknown: 0 };
  for (const { status } of instances) counts[status in counts ? status : 'unknown'] += 1;
  const failed = instances.filter((each) => each.hasFailed);
  let status = ['up', 'draining', 'unknown'].find((each) => counts[each]) ??
    (instances.some((each) => each.reason === UNCHECKED) ? 'starting' : 'stopped');
  if (failed.length) status = counts.up ? 'degraded' : 'down';
  const zones = [...new Set(instances.map((each) => each.zone))].filter(Boolean).sort();
  const hosts = [...new Map(instances.map(({ member }) => [member.id, member])).values()];
  return { name, instances, counts, failed, status, zones, hosts };
}

/** @param {object[]} listed The instances of GET /v1/services. */
export function listServices(listed) {
  const instances = listed.map((each) => {
    const { service, member, address, status, reason, zone, weight, tags } = each;
    return { service, member, address, status, reason, zone, weight, tags,
      since: Date.parse(each.since), hasFailed: hasFailed(each),
      text: searchText([service, member.name, address, status, reason],
        zone ? { zone, ...tags } : tags) };
  }).sort((a, b) => collator.compare(a.member.name, b.member.name));
  const services = [...group(instances, (each) => each.service)].map(summarize)
    .sort((a, b) => collator.compare(a.name, b.name));
  return { instances, services, byMember: group(instances, (each) => each.member.id) };
}

/**
 * What is broken. The instances of a service that failed for the same reason share a row. Those
 * that failed with their member are omitted, unless the whole service is down.
 * @type {(members: object[], services: object[]) => object[]}
 */
export function listProblems(members, services) {
  const ofServices = services.flatMap(({ name, status, failed }) =>
    [...group(failed, (each) => each.reason)]
      .filter(([reason]) => status === 'down' || !reason.startsWith('the member '))
      .map(([reason, all]) => ({ name, status, reason, hosts: all.map((each) => each.member),
        since: all.reduce((first, each) => Math.min(first, each.since), Infinity) })));
  return ofServices.concat(members.filter((each) => ['failed', 'suspect'].includes(each.status)));
}

/** @type {(instances: object[], story: Story) => object[]} The rows of a service's timeline. */
export function listTimelines(instances, story) {
  const byHost = group(instances, (each) => each.member.id);
  const states = { up: 'alive', draining: 'away', down: 'left', unknown: 'left' };
  const stateOf = (each) => (hasFailed(each) ? 'failed' : states[each.status]);
  return instances.map((instance) => {
    const { service, address, member, zone, tags, status, since } = instance;
    const recorded = story.instances.get(instanceId(service, address, member))?.changes ?? [];
    const changes = recorded.map(({ t, from, to, event }) =>
      ({ t, from: stateOf({ status: from, reason: '' }), to: stateOf({ ...event, status: to }) }));
    if (!recorded.length || since > recorded.at(-1).t) {
      changes.push({ t: since, to: instance.hasFailed ? 'failed' : states[status] });
    }
    const port = byHost.get(member.id).length > 1 ? address.slice(address.lastIndexOf(':')) : '';
    return { id: member.id, name: member.name + port, changes,
      tags: zone ? { zone, ...tags } : tags };
  });
}
