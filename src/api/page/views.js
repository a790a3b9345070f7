// The views. Each one fills some sections of page.html, and returns their ids.

import { drawChart } from './chart.js';
import * as ui from './columns.js';
import { $, h, memo, put } from './dom.js';
import { listProblems, listServiceTimelines, listTimelines } from './inventory.js';
import { drawDiagnosis, drawRetained } from './panel.js';
import { amend, href, route } from './route.js';
import { matcher } from './search.js';
import { clip, many, number } from './story.js';
import { drawWhy } from './why.js';

/** @typedef {(data: object, name: string, matches?: Function) => string[]} View */

const TAGS_MAX = 12; // offered as filters above the instances of a service
const NO_SERVICES = 'No services are registered. Use "muster run" to register one.';

const problemsOf = memo(listProblems);
const timelinesOf = memo((all, matches, story, known, _lastEvent) =>
  listTimelines(matches ? all.filter(matches) : all, story, known));
const serviceTimelinesOf = memo((listed, story, known, _lastEvent) =>
  listServiceTimelines(listed, story, known));
const anyInstance = memo((matches) => matches && ((service) => service.instances.some(matches)));
const commonTags = memo(({ instances }) => {
  const counts = new Map();
  for (const tag of instances.flatMap(ui.tagsOf)) counts.set(tag, (counts.get(tag) ?? 0) + 1);
  return [...counts.keys()].sort((a, b) => counts.get(b) - counts.get(a)).slice(0, TAGS_MAX).sort();
});
const filterOf = memo((query, tag) => {
  if (!tag) return query ? matcher(query) : null;
  const matches = matcher(query ?? '');
  return (row) => matches(row) && ui.tagsOf(row).includes(tag);
});

/** @type {(text: string, status?: string, facts?: object, alert?: Node) => string} */
function title(text, status, facts = {}, alert = '') {
  const { view, name, options } = route();
  const parent = name && document.querySelector('nav [aria-current]')?.textContent;
  const tag = options.get('tag');
  put($('title'), parent ? h('a', { href: href(view), className: 'parent' }, parent) : '',
    h('h2', {}, text), status ? ui.badge(status) : '', alert,
    tag ? h('a', { className: 'tag filter', href: amend({ tag: '' }),
      title: 'Remove this filter' }, tag) : '',
    h('dl', {}, ...Object.entries(facts).filter(([, value]) => value?.length).map(([key, value]) =>
      h('div', {}, h('dt', {}, key), h('dd', {}, ...[value].flat())))));
  return 'title';
}

/** @type {(data: object, hosts: string[], names: string[]) => boolean} */
const runsAny = ({ byMember, named }, hosts, names) => hosts.some((host) =>
  byMember.get(named.get(host)?.id)?.some((each) => names.includes(each.service)));

/** @type {(data: object, size: number, holds?: Function, order?: string) => string} */
function incidents(data, size, holds = () => true, order = '-time') {
  // Before 1.1.0, the removal of a down instance could leave its incident open.
  const isUnlisted = (each) =>
    each.ongoing && each.services.length && !runsAny(data, each.members, each.services);
  const all = data.incidents.map((each) =>
    (isUnlisted(each) ? { ...each, ongoing: false, isUnlisted: true } : each));
  const rows = all.filter((each) =>
    (each.ongoing || (each.ended || each.began) >= data.from) && holds(each));
  // Sorting is stable, so the newest incident of each kind comes first.
  return ui.incidents.draw(order === 'kind' ? rows.reverse() : rows, data, { size, first: order,
    empty: data.historyError ?? `No incidents were recorded in the last ${data.period}.` });
}

/** @type {(data: object) => string} */
const clusterTimeline = (data) => drawChart(data, data.story.sorted, 'member',
  serviceTimelinesOf(data.listed, data.story, data.incidents, data.story.last));

/** @type {(label: string, view: string, rows: object[]) => HTMLElement} */
function total(label, view, rows) {
  const counts = { up: 0, alive: 0 };
  for (const { status, phase = status } of rows) counts[phase] = (counts[phase] ?? 0) + 1;
  const parts = Object.entries(counts).filter(([, count]) => count)
    .map(([status, count]) => `${number(count)} ${status}`);
  return h('a', { className: 'card', href: href(view) }, h('span', {}, label),
    h('b', {}, number(rows.length)), ui.meter(counts), h('small', {}, parts.join(', ') || 'none'));
}

/** @type {View} */
function overview(data) {
  put($('totals'), total('Members', 'members', data.members),
    total('Services', 'services', data.services), total('Instances', 'instances', data.instances));
  const problems = problemsOf(data.members, data.services);
  return ['totals', problems.length && ui.problems.draw(problems, data, { size: 8 }),
    incidents(data, 5, () => true, 'kind'), clusterTimeline(data)];
}

/** @type {View} */
function service(data, name, matches) {
  const found = data.services.find((each) => each.name === name);
  const past = incidents(data, 10, (each) => (each.services.length ? each.services.includes(name)
    : each.failure && runsAny(data, each.members, [name])));
  if (!found) return [title(`No service named '${clip(name)}' is listed`), past];
  const facts = { Instances: ui.countsOf(found), 'Filter by tag': ui.chips(commonTags(found)) };
  return [title(name, found.status, facts), data.mark === null && drawWhy(found, data), past,
    ui.instances.draw(found.instances, data,
      { omit: 'Service', matches, empty: 'No instances match.' }),
    drawChart(data,
      timelinesOf(found.instances, matches, data.story, data.incidents, data.story.last),
      'instance')];
}

/** @type {View} */
function member(data, name) {
  const found = data.named.get(name) ?? data.members.find((each) => each.id === name);
  const past = incidents(data, 10, (each) => each.members.includes(found?.name ?? name));
  if (!found) return [title(`No member named '${clip(name)}' is listed`), past];
  const history = data.story.members.get(found.id);
  const roundTrip = drawDiagnosis(history, data);
  const own = data.byMember.get(found.id) ?? [];
  const broken =
    [...new Set(own.filter((each) => each.phase === 'broken').map((each) => each.service))];
  const facts = { 'Broken services': ui.few(broken, ui.serviceLink), Address: found.address,
    Reason: found.reason, Since: ui.sinceCell(found, data), Version: found.version,
    'Round trip': roundTrip, Tags: ui.chips(ui.tagsOf(found)) };
  const alert = broken.length ? ui.badge(many(broken.length, 'broken service'), 'bad') : '';
  return [title(found.name, found.status, facts, alert), data.mark === null && 'diagnosis',
    'changes', past,
    ui.instances.draw(own, data,
      { omit: 'Host', empty: 'No services are registered on this member.' }),
    drawChart(data, [history], 'member')];
}

/** @type {View} */
function search(data, _, matches) {
  const options = (noun) => ({ size: 10, matches, empty: `No ${noun} match.` });
  return [title('Search results'), 'syntax',
    ui.services.draw(data.services, data,
      { ...options('services'), size: 5, omit: 'Hosts', matches: anyInstance(matches) }),
    ui.members.draw(data.members, data, options('members')),
    ui.instances.draw(data.instances, data, options('instances'))];
}

/** @type {Record<string, View>} */
const VIEWS = {
  __proto__: null,
  overview,
  search,
  services: (data, name, matches) => (name ? service(data, name, matches)
    : [ui.services.draw(data.services, data, { empty: NO_SERVICES })]),
  instances: (data) => [ui.instances.draw(data.instances, data, { empty: NO_SERVICES })],
  members: (data, name, matches) => (name ? member(data, name)
    : [matches && title('Filtered by'),
      ui.members.draw(data.members, data, { matches, empty: 'No members match.' })]),
  history: (data) => [incidents(data, 25), clusterTimeline(data)],
  retained: (data) => [drawRetained(data)],
};

/** @param {object} data The cluster at one point in time; see `collect` in page.js. */
export function drawView(data) {
  const { view, name, options } = route();
  document.body.dataset.view = view;
  for (const tab of document.querySelectorAll('nav a')) {
    tab.ariaCurrent = tab.hash === href(view === 'instances' ? 'services' : view) ? 'page' : null;
  }
  const shown = VIEWS[view]?.(data, name, filterOf(options.get('q'), options.get('tag'))) ??
    [title(`There is no view named '${clip(view)}'`)];
  for (const section of document.querySelectorAll('#picture > section')) {
    section.hidden = !shown.includes(section.id);
  }
}
