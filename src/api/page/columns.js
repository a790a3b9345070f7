// The tables of the web UI and their cells.

import { h } from './dom.js';
import { href, hrefAt, route } from './route.js';
import { duration, number, utc } from './story.js';
import { Table } from './table.js';

// Statuses and phases in sort order, with their colors.
const TONES = { broken: 'bad', lost: 'bad', down: 'bad', failed: 'bad', degraded: 'warn',
  unstable: 'warn', suspect: 'warn', draining: 'planned', away: 'planned', leaving: 'planned',
  starting: '', unknown: '', up: 'good', alive: 'good', stopped: '', left: '' };
const ORDER = Object.keys(TONES);
const LINKS_MAX = 4; // in one cell

/** @type {(status: string, tone?: string) => HTMLElement} */
export const badge = (status, tone = TONES[status]) =>
  h('span', { className: `badge ${tone}` }, status);

/** @type {(row: {tags: object}) => string[]} */
export const tagsOf = ({ tags }) => Object.entries(tags).map(([key, value]) => `${key}=${value}`);

/** @type {(tags: string[]) => (Node|string)[]} A tag filters the list, or starts a search. */
export function chips(tags) {
  const { view, name } = route();
  const isList = view === 'services' || (view === 'members' && !name);
  return tags.flatMap((tag) => [h('a', { className: 'tag', dir: 'ltr',
    href: isList ? href(view, name, { tag }) : href('search', '', { tag }) }, tag), ' ']);
}

/** @type {(row: {since: number, isLate?: boolean}, data: {t: number}) => (Node|string)[]} */
export function sinceCell({ since, isLate }, { t }) {
  if (!since) return [];
  // Ages change only once a minute, because redrawing a table clears the text selection.
  const minutes = Math.floor((t - since) / 60_000);
  const age = minutes > 1 ? duration(minutes * 60_000) : `${minutes < 1 ? '< ' : ''}1 min`;
  return [h('time', {}, `${isLate ? 'by ' : ''}${utc(since, t)}`), ' ',
    h('small', {}, `${age} ago`)];
}

/** @type {(service: {counts: object}) => string} */
export const countsOf = ({ counts }) => Object.entries(counts)
  .filter(([status, count]) => count || status === 'up')
  .map(([status, count]) => `${number(count)} ${status}`).join(', ');

/** @type {(counts: Record<string, number>) => HTMLElement} */
export function meter(counts) {
  const parts = Object.entries(counts).filter(([, count]) => count).map(([status, count]) => {
    const part = h('i', { className: TONES[status] });
    part.style.flexGrow = count;
    return part;
  });
  return h('span', { className: 'meter', ariaHidden: true }, ...parts);
}

export const serviceLink = (name) => h('a', { href: href('services', name) }, name);
export const memberLink = ({ name, id }, { named }) =>
  h('a', { href: href('members', !id || named.get(name)?.id === id ? name : id) }, name);

/** @type {(items: unknown[], show?: Function) => (Node|string)[]} */
export function few(items, show = String) {
  const shown = items.slice(0, LINKS_MAX).flatMap((each) => [', ', show(each)]).slice(1);
  const rest = items.length - LINKS_MAX;
  return rest > 0 ? [...shown, ` and ${number(rest)} more`] : shown;
}

const field = (title, cell) => ({ title, value: (row) => row[title.toLowerCase()], cell });
const status = { title: 'Status', value: (row) => ORDER.indexOf(row.status),
  cell: (row) => badge(row.status) };
export const statusBadge = (row) => (row.status === 'down'
  ? badge(row.phase ? `down: ${row.phase}` : 'down', TONES[row.phase] ?? '') : badge(row.status));
const statusAndPhase = { title: 'Status',
  value: (row) => ORDER.indexOf(row.isLooping && !row.hasFailed ? 'unstable'
    : row.phase ?? row.status),
  cell: statusBadge };
const reason = field('Reason', (row) => [row.reason, row.reason && row.crashes && ' ',
  row.crashes && badge(row.crashes, 'warn')]);
const since = { title: 'Since', value: (row) => row.since || 0, cell: sinceCell };
const tags = { title: 'Tags', value: (row) => tagsOf(row).join(),
  cell: (row) => chips(tagsOf(row)) };

export const problems = new Table('problems', 'status', [
  field('Name', (row, data) => [row.hosts ? serviceLink(row.name) : memberLink(row, data), ' ',
    h('small', {}, ...row.hosts
      ? ['service on ', ...few(row.hosts, (each) => memberLink(each, data))] : ['member'])]),
  status, reason, since]);

export const services = new Table('services', 'status', [
  field('Name', (row) => serviceLink(row.name)), status,
  { title: 'Instances', value: (row) => row.instances.length,
    cell: (row) => [meter(row.counts), countsOf(row)] },
  { title: 'Hosts', value: (row) => row.instances[0].member.name,
    cell: (row, data) => few(row.hosts, (each) => memberLink(each, data)) },
  { title: 'Zones', value: (row) => row.zones.join(), cell: (row) => few(row.zones) }]);

export const instances = new Table('instances', 'status', [
  field('Service', (row) => serviceLink(row.service)),
  { title: 'Host', value: (row) => row.member.name,
    cell: (row, data) => memberLink(row.member, data) },
  statusAndPhase, field('Address'), since, reason,
  { title: 'Weight', value: (row) => row.weight ?? 1 }, field('Zone'), tags]);

export const members = new Table('members', 'status', [
  field('Name', memberLink), status, field('Address'), since, field('Version'), tags]);

/** @type {(incident: object) => Node|string} */
function lasted({ began, ended, ongoing, failure, isUnlisted }) {
  if (isUnlisted) return 'no longer listed';
  if (ongoing) return badge('ongoing', failure ? 'bad' : 'planned');
  if (!ended) return 'unknown';
  return ended > began ? duration(ended - began) : '';
}

/** @type {(incident: object) => number} Sorts ongoing failures first, and planned changes last. */
function urgency({ failure, ongoing, planned }) {
  if (failure) return ongoing ? 0 : 1;
  return planned ? 3 : 2;
}

export const incidents = new Table('incidents', '-time', [
  { title: 'Time', value: (row) => row.began, cell: (row, data) =>
    h('a', { href: hrefAt(row.began), title: 'Show the cluster at this time' },
      ...sinceCell({ since: row.began }, data)) },
  { title: 'Kind', value: urgency,
    cell: (row) => (row.failure ? badge('failure', 'bad') : row.planned && badge('planned', '')) },
  { title: 'Lasted', cell: lasted,
    value: (row) => (row.ongoing ? Number.MAX_SAFE_INTEGER : row.ended || row.began) - row.began },
  { title: 'What happened', value: (row) => row.summary, cell: (row) => [
    h('span', { className: row.failure ? 'failure' : 'routine' }, row.summary), ' ',
    row.by.length && h('small', {}, 'Reported by ', ...few(row.by))] },
  { title: 'Affected', value: (row) => row.services[0] ?? row.members[0],
    cell: (row, data) => (row.services.length ? few(row.services, serviceLink)
      : few(row.members, (name) => memberLink({ name }, data))) }]);
