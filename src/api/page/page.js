// The page of an agent: waits for its news, and shows them. Names come from the network, so they
// only ever become text nodes.

import { $, fill, h, memo, put } from './dom.js';
import { listMembers, listServices, rewind } from './inventory.js';
import { href, hrefAt, parameter, route, withParameter } from './route.js';
import { Story, clip, headline, number, utc } from './story.js';
import { drawView } from './views.js';

const SPANS = { '10m': ['10 minutes', 10], '1h': ['hour', 60], '6h': ['6 hours', 360],
  '1d': ['day', 1440], '7d': ['week', 10_080] };
const LOST_MS = 5000;
const WAIT_MS = 3000; // then the agent answers without news, which shows that it runs
const MANY = 2000; // with more members, their list is read less often
const DEBOUNCE_MS = 200; // and a search starts only when the typing pauses this long
const TYPING_MS = 500; // after a keystroke, new data waits this long

const still = parameter('at') === null ? null : Date.parse(parameter('at')); // null: the live view
let story = null;
let status = null;
let services = [];
const reads = { status: {}, services: {}, history: {} }; // what their last answers were
let skew = 0; // the agent's clock, compared with ours
let heard = Date.now(); // when the agent answered last, by our clock
let incidents = [];
let historyError = null;
let spans = {}; // the default time spans
let loaded = 0; // the time span that `story` covers
let data = null; // what was drawn last; a keystroke reuses it
let pending = null; // the timer of a debounced search
let typed = 0; // when the search box changed last
let visit = 0; // counts the changes of view
let listed = 0; // when the members were read last

const now = () => Math.max(Date.now() + skew, Date.parse(story?.last?.time ?? 0));
const pause = (ms) => new Promise((done) => { setTimeout(done, ms); });
const spanKey = () => (Object.hasOwn(SPANS, parameter('span')) ? parameter('span')
  : spans[route().view === 'history' ? 'history' : 'other']);
const span = () => SPANS[spanKey()][1] * 60_000;
const size = () => Object.values(status?.members ?? {}).reduce((sum, count) => sum + count, 0);

// With `last`, it sends the ETag of the last answer. It returns null if nothing is new.
async function get(path, last = {}, token = sessionStorage.token) {
  const headers = token ? { Authorization: `Bearer ${token}` } : {};
  if (last.etag) headers['If-None-Match'] = last.etag;
  const answer = await fetch(path,
    { headers, cache: 'no-store', signal: AbortSignal.timeout(LOST_MS * 2) });
  const offset = Date.parse(answer.headers.get('Date')) + 500 - Date.now();
  if (Math.abs(offset - skew) > 1500) skew = offset;
  heard = Date.now();
  // Parsing a long list would delay the next keystroke.
  for (let i = 0; i < 6 && Date.now() - typed < TYPING_MS; i += 1) await pause(TYPING_MS);
  const json = answer.status === 304 ? null : await answer.json();
  heard = Date.now();
  if (json?.error) throw Object.assign(new Error(json.error.message), { refusal: json.error });
  last.etag = answer.headers.get('ETag');
  last.index = answer.headers.get('Muster-Version');
  last.warning = answer.headers.get('Muster-Warning');
  return json;
}

// Waits for news. A hidden tab only pauses: a browser has six connections for all its tabs.
async function next(name, ...parameters) {
  const last = reads[name];
  const read = (...more) => {
    const query = [...parameters, ...more].join('&');
    return get(`v1/${name}${query && '?'}${query}`, last);
  };
  if (last.index && document.hidden) await pause(1000);
  else if (last.index) {
    try {
      return await read(`wait=${WAIT_MS}ms`, `index=${last.index}`);
    } catch (error) {
      if (error.refusal?.code !== 'busy') throw error;
    }
  }
  return read();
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

async function readIncidents() {
  try {
    // The agent's clock has microseconds, and the whole millisecond is meant.
    const until = still === null ? '' : `?until=${new Date(still + 1).toISOString()}`;
    incidents = (await get(`v1/incidents${until}`)).incidents.map((each) =>
      ({ ...each, began: Date.parse(each.began), ended: Date.parse(each.ended) }));
    historyError = null;
  } catch (error) {
    if (!error.refusal) throw error;
    incidents = [];
    historyError = `The history is not available: ${error.message}.`;
  }
}

// The history shows all incidents by default, and the other views include the last failure.
function chooseSpans() {
  const covering = (incident) => Object.keys(SPANS).find((each) =>
    !incident || (still ?? now()) - incident.began < SPANS[each][1] * 45_000) ?? '7d';
  spans = { history: covering(incidents[0]),
    other: covering(still === null && incidents.findLast((each) => each.failure)) };
}

async function load() {
  if (!story) await readIncidents();
  if (!story) chooseSpans();
  const wanted = span();
  const { members } = await get('v1/members');
  const fresh = new Story();
  fresh.add(await getHistory((still ?? now()) - wanted * 1.2));
  fresh.setMembers(members);
  [story, loaded] = [fresh, wanted];
}

async function update() {
  const { sorted } = story;
  story.add(await getHistory(story.last ? Date.parse(story.last.time) : now() - span()));
  // Events do not include a member's version, so the list is read after every change of a member.
  story.isStale ||= story.sorted !== sorted;
  const moment = story.at(now());
  const isComplete = ([state, count]) => moment[state].length === count;
  if (!story.isStale && Object.entries(status.members).every(isComplete)) return;
  // A long list is read once a second for each thousand members.
  if (size() > MANY && Date.now() - listed < size()) return;
  listed = Date.now();
  story.setMembers((await get('v1/members')).members);
  story.isStale = false;
}

async function readServices() {
  if (still !== null && reads.services.isRead) return;
  await pause(services.length / 10); // a long list takes megabytes for each change
  services = (await next('services', 'lost=1'))?.services ?? services;
}

async function readStatus() {
  if (still === null || !status) status = await next('status') ?? status;
}

async function readHistory() {
  status ??= await get('v1/status');
  if (!story || span() > loaded) await load();
  else if (still === null) await update();
  const state = reads.history;
  if (!state.isRead || (still !== null && !historyError)) return;
  if ((state.last === story.last && !historyError) || Date.now() < state.due) return;
  // The agent reads its whole history for this, so the pause grows with the response time.
  const [began, { last }] = [Date.now(), story];
  await readIncidents();
  Object.assign(state, { last, due: Date.now() + Math.min(10_000, 5 * (Date.now() - began)) });
}

// Reads at most once a second.
async function follow(name, read) {
  for (;;) {
    const second = pause(1000);
    reads[name].refusal = await read().then(() => { reads[name].isRead = true; }, (error) => {
      reads[name].index = null;
      return error.refusal;
    });
    if (Date.now() - typed > TYPING_MS) requestDraw();
    await second;
  }
}

function say({ tone, lead, rest = '', aside = '' }, ...trust) {
  fill($('headline'), [tone, lead, rest, aside], () =>
    [h('b', { className: tone }, lead), ` ${rest} `, h('span', {}, aside)]);
  fill($('trust'), trust, () => trust.map((part) => (part.b ? h('b', {}, part.b) : part)));
  document.body.dataset.tone = tone;
  document.title = `${lead.replace(/[.,]$/, '')} | ${status?.cluster ?? 'Muster'}`;
  const icon = `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 8 8">
    <circle cx="4" cy="4" r="4" fill="${getComputedStyle($('headline').firstChild).color}"/></svg>`;
  if ($('icon').shown !== icon) $('icon').href = `data:image/svg+xml,${encodeURIComponent(icon)}`;
  $('icon').shown = icon;
}

// How far one can trust this host.
function trust({ isIsolated, hasLostMost, up }) {
  const { name, cluster, agreement: { peers, agreeing }, findings } = status;
  const warning = reads.status.warning ?? reads.services.warning;
  const line = ['This is the view of ', { b: clip(name) }, ` in cluster ${clip(cluster)}. `];
  if (isIsolated || hasLostMost) {
    line.unshift({ b: 'This view may be wrong. ' }, isIsolated
      ? 'Compare it with the web UI of another member. '
      : 'Compare it with the web UI of a member that is listed as failed. ');
  }
  if (still !== null) {
    line.unshift({ b: `Showing the cluster as of ${utc(still, 0)}. ` },
      'Addresses and tags are the latest known values. ');
  } else if (findings.length > 0) {
    // The headline reports an isolation whose cause is unknown.
    const [{ code, finding }] = findings;
    if (!(isIsolated && code === 'isolated')) {
      line.push({ b: 'This agent has a problem: ' }, `${finding}.`);
    }
  } else if (warning && !isIsolated && !hasLostMost) {
    line.push({ b: 'Warning: ' }, `${warning}.`);
  } else if (peers > 0 && agreeing === peers) {
    // In a large cluster, an agent has recent messages from only some of the members.
    const which = peers === up - 1 ? '' : ' that it is in contact with';
    line.push(peers === 1 ? 'Its peer agrees with it.'
      : `All ${number(peers)} peers${which} agree.`);
  }
  return line;
}

let timer = null;

// Several responses that arrive together are drawn once.
function requestDraw() {
  timer ??= setTimeout(() => {
    timer = null;
    draw();
  }, 50);
}

function draw() {
  const isReady = story && reads.services.isRead;
  const refusal = reads.status.refusal ?? reads.services.refusal ?? reads.history.refusal;
  const isLost = (still === null || !isReady) && Date.now() - heard > LOST_MS;
  $('picture').hidden = isLost || refusal || !isReady;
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
  } else if (isReady) {
    drawPicture(still ?? now());
  }
}

const membersOf = memo((_sorted) => {
  const members = listMembers(story, still);
  // A live member takes precedence over a former member with the same name.
  const ranked = [...members, ...members.filter((each) => each.status === 'alive')];
  return { members, named: new Map(ranked.map((each) => [each.name, each])) };
});
const servicesOf = memo((list) =>
  listServices(still === null ? list : rewind(list, story, incidents, still)));

// Everything that the views show.
function collect(t) {
  const to = still === null ? t : Math.min(now(), t + span() * 0.2);
  return { ...membersOf(story.sorted), ...servicesOf(services), story, incidents, historyError, t,
    from: to - span(), to, mark: still, period: SPANS[spanKey()][0], get, draw, visit,
    listed: services, acceptsTokens: status.api?.some((each) => !each.startsWith('unix:')) };
}

function drawPicture(t) {
  const moment = story.at(t);
  if (still === null) {
    moment.isIsolated = status.isolated;
    moment.lostZones = status.lost_zones;
    moment.hasLostMost ||= Boolean(status.warning) && (status.isolated || !status.fault);
  } else {
    moment.isBlind ||= !story.stateAt(story.members.get(status.id), t);
  }
  data = collect(t);
  say(headline(moment, clip(status.name), t, data.services), ...trust(moment));
  put($('cluster'), status.cluster);
  put($('version'), `v${status.version}`);
  if ($('span').value !== spanKey()) $('span').value = spanKey();
  $('moment').href = hrefAt(t, location.hash);
  $('live').href = withParameter('at', null);
  drawView(data);
}

function choose({ target: { id, value } }) {
  history.pushState(null, '', withParameter(id, value));
  draw();
}

let place = location.hash.split('?')[0]; // sorting, paging and filtering stay in the same place

function navigate() {
  const before = place;
  [place] = location.hash.split('?');
  $('search').value = route().options.get('q') ?? '';
  $('tip').hidden = true;
  if (place !== before) {
    visit += 1;
    chooseSpans();
    scrollTo(0, 0);
    if (!$('bar').contains(document.activeElement)) $('main').focus({ preventScroll: true });
  }
  draw();
}

// A search is one entry in the browser's history, however many keys are typed.
function search() {
  const url = href('search', '', { q: $('search').value });
  history[route().view === 'search' ? 'replaceState' : 'pushState'](null, '', url);
  place = href('search');
  typed = Date.now();
  if ($('picture').hidden) return;
  clearTimeout(pending);
  if (size() > MANY) pending = setTimeout(() => drawView(data), DEBOUNCE_MS);
  else drawView(data);
}

$('span').append(...Object.entries(SPANS).map(([value, [text]]) => h('option', { value }, text)));
$('span').onchange = choose;
$('by').onchange = choose;
$('search').oninput = search;
$('search').value = route().options.get('q') ?? '';
$('live').hidden = still === null;
$('live').href = withParameter('at', null);
$('token').onchange = () => { sessionStorage.token = $('token').value.replace(/[^!-~]/g, ''); };
document.onkeydown = (event) => {
  if (event.key !== '/' || event.target.matches('input')) return;
  event.preventDefault();
  $('search').focus();
  $('search').select();
};

if (Number.isNaN(still)) {
  say({ tone: 'lost', lead: `'${clip(parameter('at'))}' is not a valid time.` },
    'Use the format 2026-12-22T11:09:36Z.');
} else {
  addEventListener('popstate', navigate);
  addEventListener('redraw', draw);
  document.onvisibilitychange = draw;
  follow('status', readStatus);
  follow('services', readServices);
  follow('history', readHistory);
  // A request that hangs must not leave stale data on the screen.
  setInterval(() => Date.now() - heard > LOST_MS && requestDraw(), 1000);
}
