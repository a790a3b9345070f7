// A life line for each member, by a tag. In a large cluster, members without trouble share one.

import { $, fill, h } from './dom.js';
import { href, parameter } from './route.js';
import { clip, clock, collator, many, shorten } from './story.js';

const FEW = 80; // so many members all get a line with a name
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
};

const open = new Set(); // groups that show all their members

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
  for (const [value, all] of [...groups].sort(([a], [b]) => collator.compare(a, b))) {
    const failed = all.filter((each) => story.stateAt(each, mark ?? to) === 'failed').length;
    const text = failed ? `${failed} of ${all.length} ${LEGENDS[noun].failed}`
      : many(all.length, noun);
    if (key) add({ height: 30, heading: `${clip(key, 20)} ${clip(value || '-')}`, text });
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

const show = ({ id }) => { location.hash = href('members', id); };

function drawNames(rows, { draw }) {
  const named = rows.filter((row) => row.text);
  const members = named.filter((row) => row.member);
  const room = 2 * Math.floor(($('names').clientWidth - 12) / 13); // letters
  shorten(members.map((row) => row.text), room).forEach((short, index) => {
    members[index].short = short;
  });
  fill($('names'), named.map((row) =>
    [row.y, row.heading, row.text, row.state, row.member?.id, room]), () =>
    named.map(({ y, height, heading, text, short = text, state, member, value }) => {
      const onclick = () => (member ? show(member) : draw(open.add(value)));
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
  for (const { y, height: tall, member, value } of rows) {
    for (const line of value === undefined ? [] : [4, 7, 10, 13]) box('alive', 0, BOX, y + line, 1);
    for (const [state, begin, end] of member ? parts(member, from, to) : []) {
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

// Draws members or instances, as `noun` says. Returns the id of the section.
export function drawChart(data, subjects, noun) {
  const view = { ...data, subjects, noun };
  $('timeline').hidden = false; // its width is measured below
  fill($('timeline').querySelector('h2'), noun, () => [`Timeline by ${noun}`]);
  const [rows, height] = layOut(view, chooseTag(view));
  drawNames(rows, view);
  drawLines(rows, height, drawAxis(view), view);
  fill($('legend'), noun, () =>
    Object.entries(LEGENDS[noun]).map(([className, text]) => h('span', { className }, text)));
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
    $('tip').textContent = `${clip(member.name)}: ${LEGENDS[noun][state] ?? state ?? 'not listed'}`;
    $('tip').style.transform = `translate(${event.clientX + 12}px, ${event.clientY + 14}px)`;
  };
  $('lines').onmouseleave = () => { $('tip').hidden = true; };
  return 'timeline';
}
