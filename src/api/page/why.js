// The diagnosis of a service: what `muster why SERVICE` prints.

import { badge, few, memberLink, sinceCell, statusBadge } from './columns.js';
import { $, fill, h, memo, put } from './dom.js';
import { describeCrashes, group } from './inventory.js';
import { collator, many, utc } from './story.js';

const RELOAD_MS = 5000; // between a response and the next request
const SHOWN_MAX = 10; // groups, and instances in a group
const CHECKERS = { agent: 'the agent', process: '"muster run"' };

let inquiry = {}; // of the current visit
let times = []; // [node, time] for each age that is shown

const stateOf = memo((instances) => JSON.stringify(instances.map((each) =>
  [each.member.id, each.address, each.status, each.phase, each.reason, each.crashes, each.since])));

// The request queries other hosts, so it is repeated only for a new state or a new token.
function load({ name, instances }, { get, visit, draw, t }) {
  if (inquiry.visit !== visit) inquiry = { visit, due: 0 };
  const own = inquiry;
  const state = stateOf(instances);
  if (own.state === state || Date.now() < own.due || document.hidden) return;
  Object.assign(own, { state, due: Infinity });
  get(`v1/services/${encodeURIComponent(name)}/why`).then((why) => ({ why, t }), (error) => {
    if (!error.refusal) own.state = null; // the agent was unreachable
    return { error };
  }).then((result) => {
    Object.assign(own, { result, due: own.hasNewToken ? 0 : Date.now() + RELOAD_MS,
      hasNewToken: false });
    draw();
  });
}

// A token is stored only if the agent accepts it, because a wrong one would hide the whole UI.
async function signIn({ get, draw }) {
  const token = $('operator').value.replace(/[^!-~]/g, '');
  if (!token) return;
  try {
    await get('v1/status', {}, token);
  } catch (error) {
    inquiry.rejection = error.refusal?.cause === 'bad_token' ? 'This token is not valid.'
      : `The token could not be checked: ${error.message}.`;
    draw();
    return;
  }
  sessionStorage.token = token;
  $('operator').value = '';
  const isLoading = inquiry.due === Infinity;
  Object.assign(inquiry,
    { state: null, rejection: '', hasNewToken: isLoading, due: isLoading ? Infinity : 0 });
  draw();
}

function timeAndAge(time) {
  const node = h('span', {});
  times.push([node, Date.parse(time)]);
  return node;
}

const label = ({ member, address }, data) =>
  h('span', {}, memberLink(member, data), h('small', {}, address.slice(address.lastIndexOf(':'))));
const byHost = (all) => all.toSorted((a, b) => collator.compare(a.member.name, b.member.name));
const checkKey = ({ checked_by: by, check, note }) => JSON.stringify([by, check, note]);
const failureKey = ({ failure }) => JSON.stringify({ ...failure, time: null });
const latest = (all, timeOf) => all.map(timeOf).sort().at(-1);
const fields = (rows) => h('dl', {}, ...Object.entries(rows).filter(([, value]) => value?.length)
  .flatMap(([key, value]) => [h('dt', {}, key), h('dd', {}, ...[value].flat())]));
const describeCheck = ({ check, checked_by: by }) =>
  check && [h('code', {}, check), CHECKERS[by] ? `, run by ${CHECKERS[by]}` : ''];

// Shows the first items, and counts the others.
function some(items, show, noun, hint = '') {
  const rest = items.length - SHOWN_MAX;
  return [...items.slice(0, SHOWN_MAX).map(show),
    rest > 0 ? h('p', { className: 'routine' }, `and ${many(rest, `more ${noun}`)}${hint}`) : ''];
}

function failureFields(all) {
  const [{ failure, reason }] = all;
  if (!failure) return {};
  const time = latest(all, (each) => each.failure.time);
  return { 'Last failure': failure.reason !== reason && [`${failure.reason} `, timeAndAge(time)],
    Cause: failure.cause,
    Output: [failure.output && h('pre', { tabIndex: 0 }, failure.output),
      failure.output_note && `Not shown: ${failure.output_note}`].filter(Boolean),
    Try: failure.advice };
}

function describeProblem(all, data) {
  const [first] = all;
  const checked = latest(all, (each) => each.checked ?? '');
  const row = (each) => h('p', {}, label(each, data), ' since ', timeAndAge(each.since), ' ',
    each.crashes ? badge(describeCrashes(each), 'warn') : '');
  return h('article', {}, h('h3', {}, statusBadge(first), ` ${first.reason}`), fields({
    [all.length > 1 ? 'Instances' : 'Instance']: some(byHost(all), row, 'instance'),
    Check: describeCheck(first)?.concat(checked && ` at ${utc(Date.parse(checked), data.t)}`),
    Note: first.note, ...failureFields(all),
    ...first.phase === 'lost' && { Try: ['See the diagnosis of ',
      ...few(all, (each) => memberLink(each.member, data)), '.'] } }));
}

// One line for instances that are up. Their earlier failures are collapsed.
function describeHealthy(all, data) {
  const [first] = all;
  const failed = [...group(all.filter((each) => each.failure), failureKey).values()];
  const earlier = (same) => fields({
    Instances: few(byHost(same), (each) => label(each, data)), ...failureFields(same) });
  return h('article', {},
    h('p', {}, badge(`${many(all.length, 'instance')} up`, 'good'), ' ',
      ...few(byHost(all), (each) => label(each, data)), first.check ? '. Check: ' : '. ',
      ...describeCheck(first) || [], first.check && first.note ? '. ' : '',
      first.note ?? (first.check ? '' : 'The health check is not known.')),
    failed.length ? h('details', {}, h('summary', {}, 'Last failure'),
      ...some(failed, earlier, 'failure')) : '');
}

const isHealthy = ({ status, crashes }) => status === 'up' && !crashes;

// The groups keep the agent's order, in which problems come first.
function describe({ instances, total }, data) {
  const groups = group(instances, (each) => (isHealthy(each) ? checkKey(each)
    : [each.phase ?? each.status, each.reason, checkKey(each), failureKey(each)].join()));
  const omitted = total - instances.length;
  const hint = groups.size > SHOWN_MAX ? '; "muster why" lists them' : '';
  return [...some([...groups.values()], (all) =>
    (isHealthy(all[0]) ? describeHealthy : describeProblem)(all, data), 'group', hint),
  omitted > 0 ? h('p', { className: 'routine' }, `Not shown: ${many(omitted, 'instance')}.`) : ''];
}

/** @type {(service: object, data: object) => string} Returns the id of the section. */
export function drawWhy(service, data) {
  load(service, data);
  const { result, rejection } = inquiry;
  const { why, error, t } = result ?? {};
  put($('why').querySelector('h2'),
    service.instances.every(isHealthy) ? 'Health checks' : 'Diagnosis');
  put($('queried'), why ? `as of ${utc(t, data.t)}` : '');
  fill($('groups'), [data.visit, t, error?.message], () => {
    times = [];
    if (why) return describe(why, data);
    return [h('p', {}, error ? `The health checks could not be loaded: ${error.message}.`
      : 'Querying the hosts ...')];
  });
  for (const [node, since] of times) put(node, ...sinceCell({ since }, data));
  // See DescribeWithheld in src/api/requests/service_why.cc.
  const needsToken = (each) => each.failure?.output_note?.includes("'operate' permission");
  const withheld = data.acceptsTokens && why?.instances.filter(needsToken) || [];
  const isVisible = !withheld.every(isHealthy) || $('groups').querySelector('[open]');
  $('unlock').hidden = !withheld.length || !isVisible;
  put($('rejection'), rejection || (sessionStorage.token && inquiry.state && inquiry.due < Infinity
    ? 'The current token does not have this permission.' : ''));
  $('operator').onkeydown = ({ key }) => { if (key === 'Enter') signIn(data); };
  return 'why';
}
