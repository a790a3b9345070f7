// The sections that load their own data: the diagnosis of a member, and the retained events.

import { $, h, memo, put } from './dom.js';
import { hrefAt } from './route.js';
import { clip, duration, explain, join, many, utc } from './story.js';

const show = (id, ...nodes) => put($(id).lastElementChild, ...nodes);
const list = (items) => h('ul', {}, ...items.map((each) => h('li', {}, ...[each].flat())));

function attempts(each, now) {
  const answer = each.last_answer ? `last response at ${utc(Date.parse(each.last_answer), now)}`
    : 'no response received';
  const paths = each.paths.map(({ path, via, result, probes }) =>
    `${path}${via ? ` through ${clip(via)}` : ''}, ${many(probes, 'probe')}: ${result}`);
  return [h('b', {}, clip(each.from.name)), ` (${answer})`, list(paths),
    each.reached_by.length ? `${join(each.reached_by)} could still reach it.` : ''];
}

function evidence({ cause, advice, evidence: tried, missing }, now) {
  const nodes = [h('p', { className: 'cause' }, cause)];
  if (advice) nodes.push(h('p', {}, `Suggested action: ${advice}.`));
  if (tried.length) {
    nodes.push(h('h3', {}, 'Failed probes'),
      list(tried.map((each) => attempts(each, now))));
  }
  if (missing.length) {
    const names = join(missing.map((each) => each.name));
    nodes.push(h('p', {}, `The probe results of ${names} are not available.`));
  }
  return nodes;
}

// One change of status. A duration is shown only if both of its ends were observed.
function describe({ t, to, reason, isRestart, isLate }, next) {
  if (isRestart) return 'restarted';
  const cause = reason ? `: ${explain(reason)}` : '';
  if (isLate) return `first seen as ${to}${cause}`;
  const isMeasured = to && next && !next.isLate;
  return isMeasured ? `${to} for ${duration(next.t - t)}${cause}` : `${to ?? 'removed'}${cause}`;
}

// The diagnosis queries other members, so it is loaded only once per visit and status change.
const diagnose = memo((id, get) => {
  const result = {};
  get(`v1/members/${id}`).then(({ rtt_ms: rtt, status }) => {
    result.roundTrip = rtt && status === 'alive' ? `${rtt} ms` : '';
    return get(`v1/members/${id}/why`);
  }).then((why) => { result.why = why; }, (error) => { result.error = error; })
    .then(() => dispatchEvent(new Event('redraw')));
  return result;
});

// Returns the round-trip time, once it is known.
export function drawDiagnosis({ id, changes }, { get, t, visit, mark }) {
  show('changes', list(changes.filter((each) => each.t <= (mark ?? Infinity)).slice(-12).reverse()
    .map((each, index, all) =>
      [h('a', { href: hrefAt(each.t) }, utc(each.t, t)), ` ${describe(each, all[index - 1])}`])));
  if (mark !== null) return '';
  const { why, error, roundTrip } = diagnose(id, get, visit, changes.at(-1).t);
  const note = error ? `The probe results could not be loaded: ${error.message}.`
    : 'Querying the other members ...';
  show('diagnosis', ...why ? evidence(why, t) : [h('p', {}, note)]);
  return roundTrip;
}

const loadRetained = memo(async (get) => {
  show('retained', h('p', {}, 'Loading ...'));
  const item = ({ name, key, payload, payload_base64: data, from, time }) => [
    h('b', {}, name), ` ${key ?? ''}`,
    h('pre', {}, payload ?? `${many(Math.floor(data.length * 0.75), 'byte')} of binary data`),
    h('small', {}, `from ${clip(from.name)}, ${utc(Date.parse(time), 0)}`)];
  const rows = await get('v1/retained').then(({ events }) => events.map(item),
    (error) => [error.message]);
  show('retained', list(rows.length ? rows : ['There are no retained events.']));
});

export function drawRetained({ get, visit }) {
  loadRetained(get, visit);
  return 'retained';
}
