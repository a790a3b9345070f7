// What happened to the members, and the sentences that say it. All texts leave here as plain text.

const TOGETHER_MS = 10_000; // failures that are closer than this share the headline
const NAMES_MAX = 4; // more members than this are counted, not named
// A `reason` names the likely cause. These tables say only what the members observed.
const OBSERVED = { 'process gone': 'connection refused', 'process frozen': 'connected, no response',
  'host unreachable': 'agent unreachable', 'no answer': 'no response', lossy: 'packet loss',
  'left by itself': 'graceful shutdown' };
const CAUSES = {
  'process gone': ['Connections to its agent are refused.',
    'Connections to their agents are refused.'],
  'process frozen': ['Its port accepts connections, but its agent does not respond.',
    'Their ports accept connections, but their agents do not respond.'],
  'host unreachable': ['Its agent is unreachable.', 'Their agents are unreachable.'],
};

export const collator = new Intl.Collator('en', { numeric: true });
const numbers = new Intl.NumberFormat('en');
const byName = (a, b) => collator.compare(a.name, b.name);

// Cuts the middle: names of hosts often differ only at one end.
export const clip = (text, max = 40) =>
  (text.length > max ? `${text.slice(0, max / 2)}\u2026${text.slice(-max / 2)}` : text);
export const number = (count) => numbers.format(count);
export const many = (count, noun) => (count === 1 ? `1 ${noun}` : `${number(count)} ${noun}s`);
export const instanceId = (service, address, member) =>
  `${member.id} ${service} ${address.split(':').at(-1)}`;
export const explain = (reason) => OBSERVED[reason] ?? reason;

// Cuts long names where they are like their neighbours in the list: first the end, then the start.
export function shorten(names, max) {
  const words = names.map((each) => each.split(/(?<=[-_])|(?=\.)/));
  return words.map((own, index) => {
    const near = [words[index - 1], words[index + 1]].filter(Boolean);
    const kept = [...own];
    const isLong = () => kept.length > 1 && kept.join('').length > max - 2;
    const isAlike = (at) => near.some((other) => other.at(at) === own.at(at));
    if (names[index].length <= max) return names[index];
    let [start, end] = [0, 0];
    for (; kept.length > 2 && isAlike(-1 - end); end += 1) kept.pop();
    for (; isLong() && isAlike(start); start += 1) kept.shift();
    return `${start ? '\u2026' : ''}${clip(kept.join(''), max)}${end ? '\u2026' : ''}`;
  });
}

export function join(names) {
  const texts = shorten([...names], 40);
  const last = texts.pop() ?? '';
  return texts.length ? `${texts.join(', ')} and ${last}` : last;
}

const name = (members) => (members.length > NAMES_MAX ? many(members.length, 'member')
  : join(members.map((each) => each.name)));

// 11:09:36 in UTC, or with the date if `now` is more than half a day away.
export function clock(time, now) {
  const [date, text] = new Date(time).toISOString().slice(0, 19).split('T');
  return Math.abs(now - time) < 12 * 3_600_000 ? text : `${date} ${text}`;
}

export const utc = (time, now) => `${clock(time, now)} UTC`;
const minute = (time, now) => `${clock(time, now).slice(0, -3)} UTC`;
const when = (time, isLate, now) => `${isLate ? 'at or before' : 'at'} ${minute(time, now)}`;

export function duration(ms) {
  if (ms < 1000) return '< 1 s';
  const seconds = Math.round(ms / 1000);
  if (seconds < 100) return `${seconds} s`;
  if (seconds >= 172_800) return `${Math.round(seconds / 86_400)} days`;
  return seconds < 5400 ? `${Math.round(seconds / 60)} min` : `${Math.round(seconds / 3600)} h`;
}

// The tag that these members share, and the fewest others have. `all` has these members too.
function commonTag(members, all) {
  let best = null;
  for (const [key, value] of Object.entries(members[0].tags)) {
    if (!members.every((each) => each.tags[key] === value)) continue;
    const size = all.filter((each) => each.tags[key] === value).length;
    if (size === all.length || size >= best?.size) continue;
    best = { size, text: `${clip(key)} ${clip(value)}`, isWhole: size === members.length };
  }
  return best;
}

// The same, if these members are a whole zone.
function wholeZone(members, all) {
  const { zone } = members[0].tags;
  const isWhole = zone && members.every((each) => each.tags.zone === zone) &&
    all.filter((each) => each.tags.zone === zone).length === members.length;
  return isWhole && members.length > 1 ? { text: `zone ${clip(zone)}`, isWhole } : null;
}

// The largest group of the currently failed members that failed together.
function largestFailure(failed, all, now) {
  const falls = failed.map((member) =>
    ({ t: now, isLate: true, ...member.changes.findLast((each) => each.t <= now), member }));
  const groups = [];
  for (const fall of falls.sort((a, b) => a.t - b.t)) {
    if (fall.t - groups.at(-1)?.at(-1).t < TOGETHER_MS) groups.at(-1).push(fall);
    else groups.push([fall]);
  }
  const group = groups.reduce((best, each) => (each.length >= best.length ? each : best));
  const members = group.map((fall) => fall.member).sort(byName);
  const common = wholeZone(members, all) ??
    (members.length > NAMES_MAX ? commonTag(members, all) : null);
  const count = `${common?.isWhole ? 'All ' : ''}${many(members.length, 'member')}`;
  return { ...group[0], members, common, who: common ? `${count} in ${common.text}` : name(members),
    reasons: [...new Set(group.map((fall) => fall.reason))] };
}

export class Story {
  members = new Map(); // by id; `changes` are the changes of a member's status, oldest first
  instances = new Map(); // the same for service instances, by instanceId
  own = []; // events of the agent itself
  last = null; // the newest event in here
  #sorted = null;

  // All members, by name. A new list after each change.
  get sorted() {
    this.#sorted ??= [...this.members.values()].sort(byName);
    return this.#sorted;
  }

  #member({ id, name: text, address, tags, agent }) {
    const member = this.members.get(id) ?? { id, tags: {}, changes: [] };
    this.members.set(id, Object.assign(member, { name: text, address }, tags && { tags }));
    member.version = agent ?? member.version;
    return member;
  }

  // Events of GET /v1/history. Those up to `last` are in here already.
  add(events) {
    const known = events.findIndex((event) => event.id === this.last?.id);
    for (const event of events.slice(known + 1)) {
      if (!event.service) this.#sorted = null;
      this.last = event;
      const t = Date.parse(event.time);
      if (event.type.startsWith('member.')) this.#change(event, t);
      else if (event.service) this.#changeInstance(event, t);
      else this.own.push({ ...event, t, ran: Date.parse(event.last_ran) });
      // The agent reports no member events for its own start.
      if (event.type === 'self.started' && event.member) {
        const isRestart = Boolean(event.last_ran);
        this.#member(event.member).changes.push({ t, from: isRestart ? 'alive' : null, to: 'alive',
          isRestart });
      }
    }
  }

  #changeInstance(event, t) {
    const { service: { name: service, address, tags }, member, from, to } = event;
    const id = instanceId(service, address, member);
    const changes = this.instances.get(id)?.changes ?? [];
    changes.push({ t, from, to, event });
    this.instances.set(id, { service, address, tags, member, changes });
  }

  // `isLate`: the agent did not see this change happen, so it may have happened before `t`.
  #change({ type, member, from = null, to = null, reason, unconfirmed, known }, t) {
    const { changes } = this.#member(member);
    const isRestart = type === 'member.restarted';
    if (from === to && !isRestart) return;
    if (changes.at(-1)?.isGuess && changes.at(-1).to === to) changes.pop();
    const isLate = from === null;
    // After its own restart, the agent reports every member again.
    if (isLate && changes.at(-1)?.to === to) return;
    changes.push({ t, from: known ? 'alive' : from, to, reason, unconfirmed, isRestart, isLate });
  }

  // The list of GET /v1/members. It also tells what the history does not know.
  setMembers(list) {
    this.#sorted = null;
    const ids = new Set(list.map((each) => each.id));
    for (const [id, { changes }] of this.members) {
      if (!ids.has(id) && changes.at(-1)?.to !== null) this.members.delete(id);
    }
    for (const each of list) {
      const { changes } = Object.assign(this.#member(each), { listed: each });
      const { t = 0, to = null } = changes.at(-1) ?? {};
      if (to === each.status) continue;
      changes.push({ t: Math.max(t, Date.parse(each.since)), from: to, to: each.status,
        reason: each.reason, unconfirmed: each.unconfirmed, isGuess: true, isLate: true });
    }
  }

  stateAt({ changes }, t) {
    const change = changes.findLast((each) => each.t <= t);
    return change ? change.to : changes[0]?.from;
  }

  // The members by status, and how far one can trust this.
  at(t) {
    const states = { alive: [], suspect: [], away: [], failed: [], leaving: [], left: [] };
    for (const member of this.members.values()) states[this.stateAt(member, t)]?.push(member);
    const up = states.alive.length + states.suspect.length;
    const isolated = this.own.findLast((each) => each.type === 'self.isolated' && each.t <= t);
    return { ...states, up, isIsolated: isolated?.isolated, hasLostMost: states.failed.length > up,
      isBlind: this.blind(t, t).length > 0 };
  }

  // When the agent did not run, so that nobody watched.
  blind(from, to) {
    return this.own.filter((each) => each.t >= from && each.ran <= to);
  }
}

// `lost` is the agent's `lost_zones`.
function aboutZones(lost, { failed, away }, now) {
  const zones = lost.map((each) => each.zone);
  const inside = [...failed, ...away].filter((each) => zones.includes(each.tags.zone));
  const count = lost.reduce((sum, each) => sum + each.members, 0);
  const place = zones.length > NAMES_MAX ? many(zones.length, 'zone')
    : `${zones.length > 1 ? 'zones' : 'zone'} ${join(zones)}`;
  const last = Math.max(...lost.map((each) => Date.parse(each.since)));
  const who = `${inside.length > count ? 'The last' : 'All'} ${many(count, 'member')}`;
  const isLate = zones.length > 1 || inside.some((each) => each.changes.at(-1).isLate);
  return { count, lead: `${who} in ${place} failed`, time: `${when(last, isLate, now)}.`,
    reasons: [...new Set(inside.map((each) => each.changes.at(-1).reason))] };
}

// `lead` says what is wrong, `rest` says more, and `aside` what is well.
// `agent` is the agent's own name.
function aboutMembers({ failed, suspect, away, up, ...moment }, agent, now) {
  const say = (tone, lead, rest = '', aside = '') => ({ tone, lead, rest, aside });
  const others = (count) =>
    (count === 1 ? '1 other member is up.' : `${number(count)} other members are up.`);
  if (moment.isBlind) return say('doubt', `${agent} has no data`, 'for this point in time.');
  if (moment.isIsolated) {
    return say('doubt', `${agent} cannot reach any other member.`,
      'Either it is isolated, or all other members are down.');
  }
  if (moment.lostZones) {
    const { count, lead, time, reasons } = aboutZones(moment.lostZones, { failed, away }, now);
    const cause = moment.hasLostMost ? `${agent} itself may be cut off by a network partition.`
      : reasons.length === 1 && CAUSES[reasons[0]]?.[1];
    const rest = [time, cause,
      failed.length > count && `${many(failed.length - count, 'other member')} also failed.`];
    return say(moment.hasLostMost ? 'doubt' : 'bad', lead, rest.filter(Boolean).join(' '),
      others(up));
  }
  if (moment.hasLostMost) {
    const total = number(failed.length + up);
    return say('doubt', `${number(failed.length)} of ${total} members are unreachable.`,
      `Either they failed, or ${agent} is cut off by a network partition.`);
  }
  if (failed.length) {
    const worst = largestFailure(failed, [...moment.alive, ...suspect, ...failed], now);
    const count = worst.members.length;
    const time = when(worst.t, worst.isLate, now);
    if (count === failed.length) {
      const cause = worst.reasons.length === 1 && CAUSES[worst.reasons[0]]?.[count === 1 ? 0 : 1];
      return say('bad', `${worst.who} failed`, `${time}. ${cause || ''}`, others(up));
    }
    const place = worst.common ? `, all in ${worst.common.text}` : '';
    return say('bad', `${name([...failed].sort(byName))} failed.`,
      count > 1 ? `${count} of them failed ${time}${place}.` : '', others(up));
  }
  if (suspect.length) {
    const [lead, rest] = suspect.length === 1
      ? [`${name(suspect)} is not responding.`, 'It may still recover.']
      : [`${name(suspect)} are not responding.`, 'They may still recover.'];
    return say('warn', lead, rest, others(up - suspect.length));
  }
  const absent = away.length === 1 ? `${name(away)} is away.` : `${name(away)} are away.`;
  if (up !== 1) return say('good', `All ${number(up)} members`, 'are up.', away[0] ? absent : '');
  return away.length ? say('good', '1 member is up.', '', absent)
    : say('good', `${agent} is up`, 'and is the only member.');
}

// The same, but services that have failed and have no instance up come first. Other failed
// instances do not change the tone, because a standby can fail its health check on purpose.
export function headline(moment, agent, now, services) {
  const members = aboutMembers(moment, agent, now);
  if (members.tone === 'doubt') return members;
  const who = (some) => (some.length > NAMES_MAX ? many(some.length, 'service') : name(some));
  const down = services.filter((each) => each.status === 'down');
  if (down.length) {
    const lead = down.every(({ instances }) => instances.every((each) => each.status === 'down'))
      ? `All instances of ${who(down)} are down.` : `No instance of ${who(down)} is up.`;
    return { ...members, tone: 'bad', lead, rest: `${members.lead} ${members.rest}`.trim() };
  }
  const degraded = services.filter((each) => each.status === 'degraded');
  const count = degraded.reduce((sum, each) => sum + each.failed.length, 0);
  if (members.tone !== 'good' || members.aside) return members;
  const unstable = services.filter((each) => each.unstable.length);
  const aside = [
    count && `${many(count, 'instance')} of ${who(degraded)} ${count > 1 ? 'are' : 'is'} down.`,
    unstable.length && `${who(unstable)} ${unstable.length > 1 ? 'keep' : 'keeps'} going down.`];
  return { ...members, aside: aside.filter(Boolean).join(' ') };
}
