// What happened to the members, and the sentences that say it. All texts leave here as plain text.

const TOGETHER_MS = 10_000; // failures that are closer than this are one incident
const NAMES_MAX = 4; // more members than this are counted, not named
const WORDS = { failed: 'failed', suspect: 'was briefly unresponsive', left: 'left',
  away: 'began planned downtime' };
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
const isUp = (state) => state === 'alive' || state === 'suspect';

// Cuts the middle: names of hosts often differ only at one end.
export const clip = (text, max = 40) =>
  (text.length > max ? `${text.slice(0, max / 2)}\u2026${text.slice(-max / 2)}` : text);
export const number = (count) => numbers.format(count);
export const many = (count, noun) => (count === 1 ? `1 ${noun}` : `${number(count)} ${noun}s`);
const RESTARTS = {
  'muster restart': 'restarted on request',
  'it was killed, or it crashed': 'restarted: no shutdown was recorded',
};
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

// A member that falls alone again and again is one group.
function mergeFlaps(groups) {
  const merged = new Map();
  for (const group of groups) {
    const [{ member, kind }] = group;
    const isFlap = (kind === 'failed' || kind === 'suspect') &&
      group.every((fall) => fall.member === member);
    const key = isFlap ? member : group;
    merged.set(key, [...merged.get(key) ?? [], ...group]);
  }
  return [...merged.values()];
}

export class Story {
  members = new Map(); // by id; `changes` are the changes of a member's status, oldest first
  own = []; // events of the agent itself
  last = null; // the newest event in here
  #sorted = null;

  // All members, by name. A new list after each change.
  get sorted() {
    this.#sorted ??= [...this.members.values()].sort(byName);
    return this.#sorted;
  }

  #member({ id, name: text, address, tags }) {
    const member = this.members.get(id) ?? { id, tags: {}, changes: [] };
    this.members.set(id, Object.assign(member, { name: text, address }, tags && { tags }));
    return member;
  }

  // Events of GET /v1/history. Those up to `last` are in here already.
  add(events) {
    const known = events.findIndex((event) => event.id === this.last?.id);
    for (const event of events.slice(known + 1)) {
      this.#sorted = null;
      this.last = event;
      const t = Date.parse(event.time);
      if (event.type.startsWith('member.')) this.#change(event, t);
      else if (!event.service) this.own.push({ ...event, t, ran: Date.parse(event.last_ran) });
      // The agent reports no member events for its own start.
      if (event.type === 'self.started' && event.member) {
        const isRestart = Boolean(event.last_ran);
        this.#member(event.member).changes.push({ t, from: isRestart ? 'alive' : null, to: 'alive',
          by: [], isRestart, isOwn: true });
      }
    }
  }

  // `isLate`: the agent did not see this change happen, so it may have happened before `t`.
  #change({ type, member, from = null, to = null, reason, unconfirmed, known, by = [] }, t) {
    const { changes } = this.#member(member);
    const isRestart = type === 'member.restarted';
    if (from === to && !isRestart) return;
    if (changes.at(-1)?.isGuess && changes.at(-1).to === to) changes.pop();
    const isLate = from === null;
    // After its own restart, the agent reports every member again.
    if (isLate && changes.at(-1)?.to === to) return;
    changes.push({ t, from: known ? 'alive' : from, to, reason, unconfirmed, by, isRestart,
      isLate });
  }

  // The list of GET /v1/members. It also tells what the history does not know.
  setMembers(list) {
    this.#sorted = null;
    const ids = new Set(list.map((each) => each.id));
    for (const [id, { changes }] of this.members) {
      if (!ids.has(id) && changes.at(-1)?.to !== null) this.members.delete(id);
    }
    for (const each of list) {
      const { changes } = this.#member(each);
      const { t = 0, to = null } = changes.at(-1) ?? {};
      if (to === each.status) continue;
      changes.push({ t: Math.max(t, Date.parse(each.since)), from: to, to: each.status,
        reason: each.reason, unconfirmed: each.unconfirmed, by: [], isGuess: true, isLate: true });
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

  // Failures that touch this time. Those that fell together are one incident. Open ones come first.
  incidents(from, to) {
    const falls = [];
    for (const member of this.members.values()) {
      member.changes.forEach((change, index) => {
        if (change.isOwn) return; // see #ownIncidents
        const next = member.changes[index + 1];
        const end = next?.t <= to ? next : null;
        const kind = change.isRestart ? 'restart' : change.to;
        const isSilence = kind === 'suspect' && end?.to === 'alive';
        const lasts = kind === 'failed' || kind === 'away' || isSilence;
        if ((!lasts && kind !== 'restart' && kind !== 'left') || change.t > to) return;
        const until = lasts ? end?.t ?? to : change.t;
        if (until >= from) falls.push({ ...change, member, end, kind });
      });
    }
    const groups = [];
    for (const fall of falls.sort((a, b) => a.t - b.t)) {
      const before = groups.at(-1)?.at(-1);
      const fits = fall.t - before?.t < TOGETHER_MS && fall.kind === before.kind;
      if (fits) groups.at(-1).push(fall);
      else groups.push([fall]);
    }
    const { alive, suspect, failed } = this.at(to);
    const all = [...alive, ...suspect, ...failed];
    const rows = mergeFlaps(groups).map((group) => this.#incident(group, all));
    return [...rows, ...this.#ownIncidents(from, to)]
      .sort((a, b) => b.isOpen - a.isOpen || b.t - a.t);
  }

  // For each service: name, counts, and where it is in maintenance, or down though its member is
  // up. These come first.
  services(list) {
    const groups = new Map();
    for (const { service, status, reason, member } of list) {
      const group = groups.get(service) ?? { up: 0, draining: 0, down: 0, unknown: 0, lost: [] };
      groups.set(service, group);
      group[status] += 1;
      const state = this.members.get(member.id)?.changes.at(-1)?.to;
      const isOut = status === 'down' ? isUp(state) : status === 'draining' && reason;
      if (isOut) group.lost.push({ ...member, reason });
    }
    return [...groups].sort(([, a], [, b]) => b.lost.length - a.lost.length)
      .map(([service, { up, draining, down, unknown, lost }]) => [clip(service),
        `${up} up, ${draining} draining, ${down} down${unknown ? `, ${unknown} unknown` : ''}`,
        lost[0] ? `${name(lost)}: ${join(new Set(lost.map((each) => each.reason)))}` : '']);
  }

  #incident(falls, all) {
    const members = [...new Set(falls.map((fall) => fall.member))].sort(byName);
    const reasons = [...new Set(falls.map((fall) => fall.reason).filter(Boolean))];
    const by = [...new Set(falls.flatMap((fall) => fall.by))].map((each) => ({ name: each }))
      .sort(byName);
    const back = falls.filter((fall) => isUp(fall.end?.to));
    const { kind } = falls.find((fall) => fall.kind === 'failed') ?? falls[0];
    const common = (kind === 'failed' && wholeZone(members, all)) ||
      (members.length > NAMES_MAX ? commonTag(members, all) : null);
    const flaps = members.length === 1 && falls.length > 1;
    const isOpen = kind === 'failed' && falls.some((fall) => !fall.end);
    const count = `${common?.isWhole ? 'all ' : ''}${many(members.length, 'member')}`;
    const who = common ? `${count} in ${common.text}` : name(members);
    const { t, isLate } = falls.at(flaps ? -1 : 0);
    const incident = { t, isLate, members, reasons, common, who, isOpen };
    if (kind === 'restart') return { ...incident, what: 'restarted', outcome: '' };
    const isPlanned = kind === 'left' || kind === 'away';
    const times = falls.filter((fall) => fall.kind === kind).length;
    incident.what = [WORDS[kind], flaps && times > 1 && ` ${times} times`,
      reasons.length && `: ${reasons.map(explain).join('; ')}`,
      falls.every((fall) => fall.unconfirmed) && ' (unconfirmed)',
      by.length && !isPlanned && `. Reported by ${name(by)}`].filter(Boolean).join('');
    incident.outcome = isOpen ? 'still failed' : isPlanned ? '' : 'removed';
    if (back.length && !flaps) incident.outcome = `${back.length} of ${falls.length} recovered`;
    if (back.length === falls.length) {
      const longest = Math.max(...back.map((fall) => fall.end.t - fall.t));
      const isMeasured = !back.some((fall) => fall.isLate || fall.end.isLate);
      incident.outcome = isMeasured ? `back after ${duration(longest)}` : 'back again';
    }
    return incident;
  }

  #ownIncidents(from, to) {
    const row = (t, what, outcome, isOpen = false) =>
      ({ t, members: [], who: 'this agent', what, outcome, isOpen });
    const rows = this.blind(from, to).map(({ t, ran, type, reason }) => {
      const gap = duration(t - ran);
      if (type === 'self.paused') return row(ran, `was paused: ${reason}`, `for ${gap}`);
      // Unless the agent recorded its stop, `ran` is only the last time it is known to have run.
      const isMeasured = t - ran < 1000 ||
        this.own.some((each) => each.type === 'self.stopped' && each.t === ran);
      return row(t, RESTARTS[reason] ?? `restarted: ${reason}`,
        isMeasured ? `down for ${gap}` : `down for up to ${gap}`);
    });
    const cuts = this.own.filter((each) => each.type === 'self.isolated' && each.t <= to);
    cuts.forEach((each, index) => {
      const end = cuts[index + 1]?.t;
      if (!each.isolated || (end ?? to) < from) return;
      const outcome = end ? `for ${duration(end - each.t)}` : 'ongoing';
      rows.push(row(each.t, 'was isolated from all other members', outcome, !end));
    });
    return rows;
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

// `lead` says what is wrong, `rest` says more, and `aside` what is well. `open` are the incidents
// that go on at this moment, and `agent` is the agent's own name.
function aboutMembers({ failed, suspect, away, up, ...moment }, open, agent, now) {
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
    const [worst] = open.filter((each) => each.members.length)
      .sort((a, b) => b.members.length - a.members.length);
    const count = worst.members.length;
    const time = when(worst.t, worst.isLate, now);
    if (count === failed.length) {
      const cause = worst.reasons.length === 1 && CAUSES[worst.reasons[0]]?.[count === 1 ? 0 : 1];
      const who = worst.who.replace(/^all /, 'All ');
      return say('bad', `${who} failed`, `${time}. ${cause || ''}`, others(up));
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

// The same, but services that are down everywhere come first. One that was stopped does not count.
export function headline(moment, open, agent, now, services) {
  const members = aboutMembers(moment, open, agent, now);
  const namesOf = (holds) => new Set(services.filter(holds).map((each) => each.service));
  const served = namesOf((each) => each.status !== 'down');
  const down = namesOf((each) => !served.has(each.service) && each.reason !== 'exit code 0');
  if (!down.size || members.tone === 'doubt') return members;
  const who = down.size > NAMES_MAX ? many(down.size, 'service') : join(down);
  return { tone: 'bad', lead: `All instances of ${who} are down.`,
    rest: `${members.lead} ${members.rest}`.trim(), aside: members.aside };
}
