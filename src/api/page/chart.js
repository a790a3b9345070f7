// The timeline: a row for each service, and for each member or instance, grouped by a tag. If there
// are many, the stable ones share a row.

import { $, fill, h, put } from './dom.js';
import { href, parameter } from './route.js';
import { clip, clock, collator, many, number, shorten } from './story.js';

const FEW = 80; // so many members all get a line with a name
const FEW_SERVICES = 12; // the same for services
const NAMED = 18; // the height of a line with a name
const PREFERRED = ['zone', 'az', 'region', 'dc', 'rack', 'role'];
const STEPS = [0.5, 1, 2, 5, 10, 15, 30, 60, 120, 240, 720, 1440, 4320]
  .map((each) => each * 60_000);
const BOX = 1000; // width of the picture in its own units
const LEGENDS = {
  member: { alive: 'alive', suspect: 'suspect (unresponsive)', failed: 'failed',
    away: 'away (planned)', left: 'left', restart: 'restarted', unknown: 'no data' },
  instance: { alive: 'up', away: 'draining', failed: 'broken or lost',
    left: 'starting or stopped', unknown: 'no data' },
  service: { alive: 'up', suspect: 'degraded', failed: 'down', away: 'draining',
    left: 'starting or stopped' },
  both: { alive: 'alive or up', suspect: 'suspect or degraded', failed: 'failed or down',
    away: 'away or draining (planned)', left: 'left, stopped or starting', restart: 'restarted',
    unknown: 'no data' },
};

const open = new Set(); // groups that show all their members
const openServices = new Set(); // the same for the shared rows of services

// Fills the choice of tags, and returns the chosen one. Good tags make a few groups.
function chooseTag({ subjects }) {
  const by = $('by');
  const wanted = parameter('by');
  if (by.subjects === subjects && by.wanted === wanted) return by.value; // no news
  Object.assign(by, { subjects, wanted });
  const values = Object.create(null); // a tag can be named "constructor"
  for (const { tags } of subjects) {
    for (const key of Object.keys(tags)) (values[key] ??= new Set()).add(tags[key]);
  }
  const keys = Object.keys(values).filter((key) => values[key].size > 1 && values[key].size <= 64);
  const chosen = [wanted, ...PREFERRED, ...keys].find((key) => keys.includes(key));
  by.parentNode.hidden = !chosen;
  fill(by, keys, () => keys.map((value) => h('option', { value }, clip(value, 20))));
  by.value = chosen;
  return chosen;
}

// The parts of a life: status, begin and end.
function parts({ changes }, from, to) {
  const all = changes.map((each, index) => [each.to, each.t, changes[index + 1]?.t ?? to]);
  if (changes.length) all.unshift([changes[0].from, from, changes[0].t]);
  return all.filter(([state, begin, end]) => state && begin <= to && end >= from);
}

const hasTrouble = (member, from, to) => parts(member, from, to).some(([state]) =>
  state === 'failed' || state === 'suspect' || state === 'away');

// The most urgent services get a row. The others share one for each kind: failures, planned
// changes, and none.
function layOutServices({ story, from, to, mark, services }) {
  const ranked = services.map((member) => {
    const states = parts(member, from, to).map(([state]) => state);
    const state = story.stateAt(member, mark ?? to);
    const rank = [state === 'failed', state === 'suspect', states.includes('failed'),
      states.includes('suspect'), states.some((each) => each !== 'alive'), true].indexOf(true);
    return { height: NAMED, member, text: member.name, state, rank, states };
  }).filter(({ states }) => states.length).sort((a, b) => a.rank - b.rank);
  if (!ranked.length) return [];
  const counts = ['down', 'degraded'].flatMap((word, rank) => {
    const count = ranked.filter((each) => each.rank === rank).length;
    return count ? `, ${number(count)} ${word}` : [];
  });
  const rows = [{ height: 30, heading: 'Services',
    text: many(ranked.length, 'service') + counts.join('') }];
  let room = FEW_SERVICES;
  for (const [value, ranks, drawn] of [['with failures', [0, 1, 2, 3], ['failed', 'suspect']],
    ['with planned stops', [4], ['away', 'left']], ['stable', [5], []]]) {
    const all = ranked.filter((each) => ranks.includes(each.rank));
    const isOpen = ranked.length <= FEW_SERVICES || openServices.has(value);
    const named = isOpen ? all : all.slice(0, drawn.length ? room : 0);
    const shared = all.slice(named.length).map((each) => each.member);
    room = Math.max(0, room - named.length);
    rows.push(...named);
    if (!shared.length) continue;
    rows.push({ height: NAMED, value, shared, drawn, state: 'steady', text: drawn.length
      ? `${number(shared.length)} ${value}` : many(shared.length, 'stable service') });
  }
  return rows;
}

// From top to bottom: headings, members, and members that share a line.
function layOut(view, key) {
  const { story, from, to, mark, subjects, noun } = view;
  const groups = new Map();
  const members = subjects.filter((each) =>
    parts(each, from, to).some(([state]) => state !== 'left'));
  for (const member of members) {
    const value = Object.hasOwn(member.tags, key) ? member.tags[key] : '';
    if (!groups.has(value)) groups.set(value, []);
    groups.get(value).push(member);
  }
  const rows = [];
  let height = 0;
  const add = (row) => {
    rows.push({ ...row, y: height });
    height += row.height;
  };
  layOutServices(view).forEach(add);
  const hasServices = rows.length > 0;
  for (const [value, all] of [...groups].sort(([a], [b]) => collator.compare(a, b))) {
    const failed = all.filter((each) => story.stateAt(each, mark ?? to) === 'failed').length;
    const text = failed ? `${failed} of ${all.length} ${LEGENDS[noun].failed}`
      : many(all.length, noun);
    if (key) add({ height: 30, heading: `${clip(key, 20)} ${clip(value || '-')}`, text });
    else if (hasServices) add({ height: 30, heading: 'Members', text });
    const isSmall = members.length <= FEW;
    const some = isSmall || open.has(value) ? all
      : all.filter((each) => hasTrouble(each, from, to));
    const tall = isSmall || some.length <= 12 ? NAMED : some.length <= 100 ? 4 : 1;
    for (const member of some) {
      add({ height: tall, member, text: tall === NAMED ? member.name : '',
        state: story.stateAt(member, mark ?? to) });
    }
    const rest = all.length - some.length;
    if (rest) add({ height: 18, text: many(rest, `stable ${noun}`), value, state: 'steady' });
  }
  return [rows, height];
}

function show({ id, name, isService }) {
  location.hash = isService ? href('services', name) : href('members', id);
}

function drawNames(rows, { draw }) {
  const named = rows.filter((row) => row.text);
  const members = named.filter((row) => row.member);
  const room = 2 * Math.floor(($('names').clientWidth - 12) / 13); // letters
  shorten(members.map((row) => row.text), room).forEach((short, index) => {
    members[index].short = short;
  });
  fill($('names'), named.map((row) =>
    [row.y, row.heading, row.text, row.state, row.member?.id, room]), () =>
    named.map(({ y, height, heading, text, short = text, state, member, value, shared }) => {
      const onclick = () =>
        (member ? show(member) : draw((shared ? openServices : open).add(value)));
      const node = heading ? h('h3', {}, heading, h('small', {}, text))
        : h('button', { type: 'button', className: state, title: text, onclick }, short);
      node.style.top = `${y}px`;
      node.style.height = `${height}px`;
      return node;
    }));
}

// Returns where the lines of the grid are.
function drawAxis({ from, to }) {
  const step = STEPS.find((each) => (to - from) / each <= ($('axis').clientWidth < 500 ? 3 : 7));
  const times = [];
  for (let t = Math.ceil(from / step) * step; t < to; t += step) times.push(t);
  const place = (t) => (t - from) / (to - from);
  const inside = times.filter((t) => place(t) > 0.03 && place(t) < 0.97);
  fill($('axis'), inside, () => inside.map((t) => h('span', {}, clock(t, to).slice(-14, -3))));
  inside.forEach((t, index) => { $('axis').children[index].style.left = `${place(t) * 100}%`; });
  return times.map((t) => `M${place(t) * BOX} 0V9999`);
}

function drawLines(rows, height, grid, { story, from, to, mark }) {
  const svg = $('lines');
  const paths = { grid, alive: [], dense: [], left: [], suspect: [], failed: [], restart: [],
    away: [], unknown: [], mark: [] };
  const x = (t) => Math.round(Math.min(1, Math.max(0, (t - from) / (to - from))) * BOX * 10) / 10;
  const least = (3 * BOX) / Math.max(1, svg.clientWidth); // 3 pixels, so that it can be seen
  const box = (path, begin, end, y, tall) => {
    const isThick = path === 'failed' || path === 'suspect' || path === 'restart';
    const width = Math.max(end - begin, isThick ? least : 0);
    paths[path].push(`M${Math.min(begin, BOX - width)} ${y}h${width}v${tall}h${-width}z`);
  };
  for (const { y, height: tall, member, value, shared = [], drawn } of rows) {
    for (const line of value === undefined ? [] : [4, 7, 10, 13]) box('alive', 0, BOX, y + line, 1);
    const spans = member ? parts(member, from, to)
      : shared.flatMap((each) => parts(each, from, to).filter(([state]) => drawn.includes(state)));
    for (const [state, begin, end] of spans) {
      const isThick = state === 'failed' || state === 'suspect';
      const thin = state !== 'alive' ? 'left' : tall === NAMED ? state : 'dense';
      const path = isThick || state === 'away' ? state : thin;
      const size = isThick ? tall - (tall === NAMED ? 6 : 0)
        : Math.min(tall, { alive: 5, away: 8 }[path] ?? 1);
      box(path, x(begin), x(end), y + Math.floor((tall - size) / 2), size);
    }
    for (const each of member?.changes ?? []) {
      if (each.isRestart && each.t >= from) box('restart', x(each.t), x(each.t), y, tall);
    }
  }
  for (const { ran, t } of story.blind(from, to)) box('unknown', x(ran), x(t), 0, height);
  if (mark !== null) paths.mark = [`M${x(mark)} 0V${height}`];
  svg.setAttribute('viewBox', `0 0 ${BOX} ${height}`);
  svg.style.height = `${height}px`;
  for (const path of svg.children) path.setAttribute('d', paths[path.classList[0]].join(''));
}

// Draws members or instances, as `noun` says, below any services. Returns the id of the section.
export function drawChart(data, subjects, noun, services = []) {
  const view = { ...data, subjects, noun, services };
  const legend = services.length ? 'both' : noun;
  $('timeline').hidden = false; // its width is measured below
  put($('timeline').querySelector('h2'), services.length ? 'Timeline' : `Timeline by ${noun}`);
  const [rows, height] = layOut(view, chooseTag(view));
  drawNames(rows, view);
  drawLines(rows, height, drawAxis(view), view);
  fill($('legend'), legend, () =>
    Object.entries(LEGENDS[legend]).map(([className, text]) => h('span', { className }, text)));
  const under = ({ clientX, clientY }) => {
    const { left, top, width } = $('lines').getBoundingClientRect();
    const row = rows.findLast((each) => each.y <= clientY - top);
    return [row?.member, view.from + ((clientX - left) / width) * (view.to - view.from)];
  };
  $('lines').onclick = (event) => {
    const [member] = under(event);
    if (member) show(member);
  };
  $('lines').onmousemove = (event) => {
    const [member, t] = under(event);
    $('tip').hidden = !member;
    if (!member) return;
    const state = view.story.stateAt(member, t);
    const words = LEGENDS[member.isService ? 'service' : noun];
    $('tip').textContent = `${clip(member.name)}: ${words[state] ?? state ?? 'not listed'}`;
    $('tip').style.transform = `translate(${event.clientX + 12}px, ${event.clientY + 14}px)`;
  };
  $('lines').onmouseleave = () => { $('tip').hidden = true; };
  return 'timeline';
}
