// The table of members. It shows one page at a time, so its size does not grow with the cluster.

import { $, fill, h, tagsOf } from './panel.js';
import { many, number } from './story.js';

const PAGE = 25;
const ORDER = ['failed', 'suspect', 'away', 'leaving', 'alive', 'left'];

let first = 0; // the first row that is shown

// The members that match every word of the search, by status and then by name.
function select(story, t) {
  const words = $('filter').value.toLowerCase().split(' ').filter(Boolean);
  const matches = (member, state) => {
    const text = [member.name, state, member.address, ...tagsOf(member)].join(' ').toLowerCase();
    return words.every((word) => text.includes(word));
  };
  const groups = new Map(ORDER.map((state) => [state, []]));
  for (const member of story.sorted) {
    const state = story.stateAt(member, t);
    if (!words.length || matches(member, state)) groups.get(state)?.push(member);
  }
  return [].concat(...groups.values());
}

export function drawMembers({ story, t, isPast, show, draw }) {
  const all = select(story, t);
  first = Math.max(0, Math.min(first, (Math.ceil(all.length / PAGE) - 1) * PAGE));
  const page = all.slice(first, first + PAGE);
  const rows = page.map((each) =>
    [each.id, each.name, story.stateAt(each, t), each.address ?? '', tagsOf(each)]);
  fill($('members'), rows, () => rows.map(([id, name, state, address, tags]) => h('tr', {},
    h('td', {}, h('button', { type: 'button', onclick: () => show(id) }, name)),
    h('td', { className: state }, state), h('td', {}, address),
    h('td', {}, ...tags.flatMap((tag) => [h('bdi', {}, tag), ' '])))));
  const total = many(all.length, 'member');
  const range = all.length <= PAGE ? `Showing ${total}.`
    : `Showing ${number(first + 1)} to ${number(first + page.length)} of ${total}.`;
  const note = isPast ? ' Addresses and tags are the latest known values.' : '';
  const text = all.length ? range + note : 'No members match.';
  fill($('range'), text, () => [text]);
  for (const [id, start] of [['previous', first - PAGE], ['next', first + PAGE]]) {
    $(id).hidden = all.length <= PAGE;
    $(id).disabled = start < 0 || start >= all.length;
    $(id).onclick = () => {
      first = start;
      draw();
    };
  }
  $('filter').oninput = () => {
    first = 0;
    draw();
  };
}
