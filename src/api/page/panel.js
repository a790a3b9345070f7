// Builds elements, and what opens beside the page: the evidence about a member, the members of an
// incident, and the retained events.

import { clip, duration, explain, join, many, utc } from './story.js';

let opened = 0; // a late answer must not replace a newer panel

export const $ = (id) => document.getElementById(id);

export const tagsOf = ({ tags }) => Object.entries(tags).map(([key, value]) => `${key}=${value}`);

// An element. Texts become text nodes, so they need no escaping.
export function h(tag, properties, ...children) {
  const node = Object.assign(document.createElement(tag), properties);
  node.append(...children);
  return node;
}

// Replaces the content only if it is new, so that a click or a selection is not lost.
export function fill(node, key, build) {
  const text = JSON.stringify(key);
  if (node.shown === text) return;
  node.shown = text;
  node.replaceChildren(...build());
}

function show(title, ...nodes) {
  $('details').replaceChildren(h('h2', {}, title), ...nodes);
  if (!$('panel').open) $('panel').showModal();
  opened += 1;
  return opened;
}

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

export async function showMember(member, { get, now, link, servicesOf }) {
  const t = now();
  const why = h('div', {}, h('p', {}, 'Querying the other members ...'));
  const changes = member.changes.slice(-12).reverse().map((each, index, all) =>
    [h('a', { href: link(each.t) }, utc(each.t, t)), ` ${describe(each, all[index - 1])}`]);
  const facts = h('p', { className: 'facts' }, [member.address, ...tagsOf(member)].join('  '));
  get(`v1/members/${member.id}`).then(({ agent, rtt_ms: rtt, status }) => {
    facts.append(`\nmuster ${agent}`, rtt && status === 'alive' ? `  round trip ${rtt} ms` : '');
  }, (error) => facts.append(`\n${error.message}`));
  const its = servicesOf(member.id) ?? await get(`v1/services?member=${member.id}`)
    .then((answer) => answer.services, (error) => facts.append(`\n${error.message}`) ?? []);
  const services = its.map(({ service, address, status, reason }) =>
    [h('b', {}, service), ` at ${address}: ${status}${reason ? `, ${reason}` : ''}`]);
  const mine = show(member.name, facts, why,
    ...services.length ? [h('h3', {}, 'Services'), list(services)] : [],
    h('h3', {}, 'History'), list(changes));
  const nodes = await get(`v1/members/${member.id}/why`).then((answer) => evidence(answer, t),
    (error) => [h('p', {}, `The probe results could not be loaded: ${error.message}.`)]);
  if (mine === opened) why.replaceChildren(...nodes);
}

export function showMembers(members, tools) {
  if (members.length === 1) return showMember(members[0], tools);
  return show(many(members.length, 'member'), list(members.map((member) =>
    h('button', { type: 'button', onclick: () => showMember(member, tools) }, member.name))));
}

export async function showRetained({ get, now }) {
  const mine = show('Retained events', h('p', {}, 'Loading ...'));
  const item = ({ name, key, payload, payload_base64: data, from, time }) => [
    h('b', {}, name), ` ${key ?? ''}`,
    h('pre', {}, payload ?? `${many(Math.floor(data.length * 0.75), 'byte')} of binary data`),
    h('small', {}, `from ${clip(from.name)}, ${utc(Date.parse(time), now())}`)];
  const rows = await get('v1/retained').then(({ events }) => events.map(item),
    (error) => [error.message]);
  if (!rows.length) rows.push('There are no retained events.');
  if (mine === opened) show('Retained events', list(rows));
}
