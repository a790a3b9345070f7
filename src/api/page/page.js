// The page of an agent: waits for its news, and shows them. Names come from the network, so they
// only ever become text nodes.

import { drawChart } from './chart.js';
import { drawMembers } from './members.js';
import { $, fill, h, showMember, showMembers, showRetained } from './panel.js';
import { Story, clip, headline, many, number, utc } from './story.js';

const SPANS = { '10m': ['10 minutes', 10], '1h': ['hour', 60], '6h': ['6 hours', 360],
  '1d': ['day', 1440], '7d': ['week', 10_080] };
const LOST_MS = 5000;
const WAIT_MS = 3000; // then the agent answers without news, which shows that it runs
const ROWS = 6; // shown at first
const MANY = 2000; // with more members, all their services would take megabytes for each change

const query = new URLSearchParams(location.search);
const still = query.has('at') ? Date.parse(query.get('at')) : null; // the moment to show, or now
const open = new Set(); // groups that show all their members
let story = null;
let status = null;
let services = [];
const reads = { status: {}, services: {} }; // what their last answers were
let skew = 0; // the agent's clock, compared with ours
let heard = Date.now(); // when the agent answered last, by our clock
let news = 0; // how often to ask for news: the history can be a moment behind the status
let found = {}; // the incidents
let listed = 0; // when the members were read last
let under = () => []; // what is under the mouse

const now = () => Math.max(Date.now() + skew, Date.parse(story?.last?.time ?? 0));
const pause = (ms) => new Promise((done) => { setTimeout(done, ms); });
const span = () => SPANS[$('span').value][1] * 60_000;
const size = () => Object.values(status?.members ?? {}).reduce((sum, count) => sum + count, 0);

// With `last`, it sends the ETag of the last answer. It returns null if nothing is new.
async function get(path, last = {}) {
  const { token } = sessionStorage;
  const headers = token ? { Authorization: `Bearer ${token}` } : {};
  if (last.etag) headers['If-None-Match'] = last.etag;
  const answer = await fetch(path,
    { headers, cache: 'no-store', signal: AbortSignal.timeout(LOST_MS * 2) });
  const offset = Date.parse(answer.headers.get('Date')) + 500 - Date.now();
  if (Math.abs(offset - skew) > 1500) skew = offset;
  const json = answer.status === 304 ? null : await answer.json();
  heard = Date.now();
  if (json?.error) throw Object.assign(new Error(json.error.message), { refusal: json.error });
  last.etag = answer.headers.get('ETag');
  last.index = answer.headers.get('Muster-Version');
  last.warning = answer.headers.get('Muster-Warning');
  return json;
}

// Waits for news. A hidden tab only pauses: a browser has six connections for all its tabs.
async function next(name, mayWait = true) {
  const last = reads[name];
  if (mayWait && last.index && document.hidden) await pause(1000);
  else if (mayWait && last.index) {
    try {
      return await get(`v1/${name}?wait=${WAIT_MS}ms&index=${last.index}`, last);
    } catch (error) {
      if (error.refusal?.code !== 'busy') throw error;
    }
  }
  return get(`v1/${name}`, last);
}

// The history can be missing, for example when the disk is full. The list still says what is now.
async function getHistory(since) {
  try {
    return await get(`v1/history?since=${new Date(since).toISOString()}`);
  } catch (error) {
    if (error.refusal) return [];
    throw error;
  }
}

// The shortest time that has the last failure in it.
function chooseSpan(members) {
  const last = Math.max(...members.filter((each) => each.status === 'failed')
    .map((each) => Date.parse(each.since)));
  const key = Object.keys(SPANS).find((each) => now() - last < SPANS[each][1] * 45_000);
  $('span').value = query.get('span') in SPANS ? query.get('span') : (!still && key) || '10m';
}

async function load() {
  const { members } = await get('v1/members');
  if (!story) chooseSpan(members);
  const fresh = new Story();
  fresh.add(await getHistory((still ?? now()) - span() * 1.2));
  fresh.setMembers(members);
  story = fresh;
}

async function update() {
  story.add(await getHistory(story.last ? Date.parse(story.last.time) : now() - span()));
  const moment = story.at(now());
  const isComplete = ([state, count]) => moment[state].length === count;
  if (Object.entries(status.members).every(isComplete)) return;
  // A long list is read once a second for each thousand members.
  if (size() > MANY && Date.now() - listed < size()) {
    news = 2;
    return;
  }
  listed = Date.now();
  story.setMembers((await get('v1/members')).members);
}

async function readServices() {
  status ??= await get('v1/status');
  if (size() > MANY) reads.services.etag = null;
  services = size() > MANY ? [] : (await next('services'))?.services ?? services;
}

async function readStatus() {
  const digest = () => JSON.stringify([status?.view.version, status?.members, status?.isolated]);
  const before = digest();
  status = await next('status', Boolean(story) && news <= 0) ?? status;
  if (!story) await load();
  if (digest() !== before) news = 2;
  if (news > 0) await update();
  news -= 1;
}

// Reads at most once a second.
async function follow(name, read) {
  do {
    const second = pause(1000);
    reads[name].refusal = await read().catch((error) => {
      reads[name].index = null;
      return error.refusal;
    });
    reads[name].isBegun = true;
    draw();
    await second;
  } while (still === null || !story);
}

function say({ tone, lead, rest = '', aside = '' }, ...trust) {
  fill($('headline'), [tone, lead, rest, aside], () =>
    [h('b', { className: tone }, lead), ` ${rest} `, h('span', {}, aside)]);
  fill($('trust'), trust, () => trust.map((part) => (part.b ? h('b', {}, part.b) : part)));
  document.body.dataset.tone = tone;
  document.title = `${lead.replace(/[.,]$/, '')} | ${status?.cluster ?? 'muster'}`;
  const icon = `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 8 8">
    <circle cx="4" cy="4" r="4" fill="${getComputedStyle($('headline').firstChild).color}"/></svg>`;
  if ($('icon').shown !== icon) $('icon').href = `data:image/svg+xml,${encodeURIComponent(icon)}`;
  $('icon').shown = icon;
}

// How far one can trust this host.
function trust({ isIsolated, hasLostMost }) {
  const { name, cluster, agreement: { peers, agreeing }, findings } = status;
  const warning = reads.status.warning ?? reads.services.warning;
  const line = ['This is the view of ', { b: clip(name) }, ` in cluster ${clip(cluster)}. `];
  if (isIsolated || hasLostMost) {
    line.unshift({ b: 'This view may be wrong. ' }, isIsolated
      ? 'Compare it with the web UI of another member. '
      : 'Compare it with the web UI of a member that is listed as failed. ');
  }
  if (still !== null) {
    line.unshift({ b: `Showing the cluster as of ${utc(still, 0)}. ` });
  } else if (findings.length > 0) {
    // The headline reports an isolation whose cause is unknown.
    const [{ code, finding }] = findings;
    if (!(isIsolated && code === 'isolated')) {
      line.push({ b: 'This agent has a problem: ' }, `${finding}.`);
    }
  } else if (warning && !isIsolated && !hasLostMost) {
    line.push({ b: 'Warning: ' }, `${warning}.`);
  } else if (peers > 0 && agreeing === peers) {
    line.push(peers === 1 ? 'Its peer agrees with it.'
      : `All ${number(peers)} peers that it is in contact with agree.`);
  }
  return line;
}

function link(t) {
  const at = new URLSearchParams(query);
  at.set('at', `${new Date(t).toISOString().slice(0, 19)}Z`);
  return `?${at}`;
}

const tools = { get, now, link, servicesOf: (id) =>
  (size() > MANY ? null : services.filter((each) => each.member.id === id)) };

const button = (text, onclick) => h('button', { type: 'button', onclick }, text);

// Shows the first rows of a list, and a button for the others.
function drawRows(id, all, textsOf, build) {
  const shown = all.slice(0, open.has(id) ? all.length : ROWS);
  const texts = shown.map(textsOf);
  const rest = all.length - shown.length;
  fill($(id), [texts, rest], () => {
    const lines = shown.map((each, index) => build(texts[index], each));
    if (rest) lines.push(h('li', {}, button(`Show ${rest} more`, () => draw(open.add(id)))));
    return lines;
  });
}

function drawNote(id, text) {
  fill($(id), text, () => [h('li', { className: 'none' }, text)]);
}

function drawIncidents(all, t) {
  if (!all.length) {
    drawNote('incidents', `No incidents were recorded in the last ${SPANS[$('span').value][0]}.`);
    return;
  }
  const when = (each) => (each.isLate ? `by ${utc(each.t, t)}` : utc(each.t, t));
  drawRows('incidents', all, (each) => [when(each), each.who, each.what, each.outcome],
    ([time, who, what, outcome], { members, isOpen, t: at }) =>
      h('li', { className: isOpen ? 'open' : '' },
        h('a', { href: link(at + 1000), title: 'Show the cluster at this time' }, time),
        members.length ? button(who, () => showMembers(members, tools)) : h('b', {}, who),
        h('span', {}, what), h('em', {}, outcome)));
}

function drawServices() {
  if (still !== null) {
    drawNote('services', 'Services are shown only in the live view.');
  } else if (size() > MANY) {
    drawNote('services', `Services are not listed for clusters of more than ${number(MANY)} ` +
      'members. Select a member to see its services.');
  } else if (!services.length) {
    drawNote('services', 'No services are registered.');
  } else {
    drawRows('services', story.services(services), (row) => row, ([who, counts, lost]) =>
      h('li', { className: 'open' }, h('b', {}, who), h('span', {}, counts), h('em', {}, lost)));
  }
}

function draw() {
  if (still === null && !reads.services.isBegun && Date.now() - heard <= LOST_MS) return;
  const refusal = reads.status.refusal ?? reads.services.refusal;
  const isLost = (still === null || !story) && Date.now() - heard > LOST_MS;
  $('picture').hidden = isLost || refusal || !story;
  const wantsToken = refusal?.cause === 'bad_token' ||
    /must send a token$/.test(refusal?.message);
  $('login').hidden = !wantsToken;
  if (wantsToken) {
    say({ tone: 'lost', lead: 'The agent requires a token.' }, sessionStorage.token
      ? 'This token is not valid.' : "Enter a token from the agent's --http-tokens file.");
  } else if (refusal) {
    say({ tone: 'lost', lead: 'The agent rejected the request.' },
      `${refusal.message}. ${refusal.hint ?? ''}`);
  } else if (isLost) {
    say({ tone: 'lost', lead: `No response from ${clip(status?.name ?? 'the agent')}`,
      rest: `since ${utc(heard + skew, now())}.` },
    'The cluster is hidden because the data may be stale. This page retries automatically. ',
    'Check that the agent is running and that this computer can reach it.');
  } else if (story) {
    drawPicture(still ?? now());
  }
}

function drawPicture(t) {
  const to = still === null ? t : Math.min(now(), t + span() * 0.2);
  const from = to - span();
  const moment = story.at(t);
  if (still === null) {
    moment.isIsolated = status.isolated;
    moment.lostZones = status.lost_zones;
    moment.hasLostMost ||= Boolean(status.warning) && (status.isolated || !status.fault);
  } else {
    moment.isBlind ||= !story.stateAt(story.members.get(status.id), t);
  }
  if (found.story !== story.sorted || t - found.t > 10_000) {
    found = { story: story.sorted, t, all: story.incidents(from, t), open: story.incidents(t, t) };
  }
  say(headline(moment, found.open, clip(status.name), t, services), ...trust(moment));
  drawIncidents(found.all, t);
  drawServices();
  drawMembers({ story, t, isPast: still !== null, draw,
    show: (id) => showMember(story.members.get(id), tools) });
  under = drawChart({ story, from, to, mark: still, wanted: query.get('by'), open, draw,
    find: $('find').value.trim().toLowerCase(), show: (member) => showMember(member, tools) });
  $('moment').textContent = still === null ? 'Link to this point in time' : 'Back to the live view';
  $('moment').href = still === null ? link(t) : location.pathname;
}

function choose({ target: { id, value } }) {
  query.set(id, value);
  history.replaceState(null, '', `?${query}`);
  found = {};
  (id === 'span' ? load() : Promise.resolve()).then(draw, draw);
}

$('span').append(...Object.entries(SPANS).map(([value, [text]]) => h('option', { value }, text)));
$('span').onchange = choose;
$('by').onchange = choose;
$('find').oninput = draw;
$('token').onchange = () => { sessionStorage.token = $('token').value.replace(/[^!-~]/g, ''); };
$('retained').onclick = () => showRetained(tools);
$('lines').onclick = (event) => {
  const [member] = under(event);
  if (member) showMember(member, tools);
};
$('lines').onmousemove = (event) => {
  const [member, t] = under(event);
  $('tip').hidden = !member;
  if (!member) return;
  $('tip').textContent = `${clip(member.name)}: ${story.stateAt(member, t) ?? 'not listed'}`;
  $('tip').style.transform = `translate(${event.clientX + 12}px, ${event.clientY + 14}px)`;
};
$('lines').onmouseleave = () => { $('tip').hidden = true; };
document.onvisibilitychange = draw;

if (Number.isNaN(still)) {
  say({ tone: 'lost', lead: `'${clip(query.get('at'))}' is not a valid time.` },
    'Use the format 2026-12-22T11:09:36Z.');
} else {
  follow('status', readStatus);
  if (still === null) {
    follow('services', readServices);
    setInterval(draw, 1000);
  }
}
