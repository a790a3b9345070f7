// The client with real agents.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import { after, before, test } from 'node:test';
import { fileURLToPath } from 'node:url';

import { Muster } from 'muster-client';

import { Muster as BrowserMuster } from '../../../src/js/client/browser.js';
import { Cluster, FAILS_AT_ONCE, start, until } from '../../../tools/examples/testing/cluster.js';
import { DEADLINE_MS } from '../../../tools/examples/testing/timing.js';

const SERVER = fileURLToPath(new URL('../../../src/js/client/example/server.js', import.meta.url));
const WAIT = { wait: 'all', timeout: DEADLINE_MS };

let cluster;
let here;
let there;

before(async () => {
  cluster = await Cluster.start(2, '--profile=local');
  here = new Muster(cluster.address(1));
  there = new Muster(cluster.address(2));
});

after(() => cluster?.stop());

async function next(events) {
  return (await events.next()).value;
}

async function seen(lists, name, status) {
  for await (const members of lists) {
    if (members.some((member) => member.name === name && member.status === status)) return members;
  }
  return undefined;
}

test('watch shows how members join and fail', async () => {
  await cluster.startAgent(3, FAILS_AT_ONCE);
  await seen(here.watch(), 'n3', 'alive');
  await cluster.kill(3);
  await seen(here.watch({ name: 'n3' }), 'n3', 'failed');
  assert.equal((await here.member('n3')).status, 'failed');
  await assert.rejects(here.member('n9'), { code: 'not_found' });
});

test('an event reaches the other member, and receipts tell so', async () => {
  const events = await there.subscribe({ name: 'cache.*' });
  await here.send('other', 'not wanted');
  const sent = await here.send('cache.drop', 'users/17', WAIT);
  assert.deepEqual([sent.received, sent.expected, sent.missing], [2, 2, []]);
  const { name, payload, from } = await next(events);
  assert.deepEqual([name, payload, from.name], ['cache.drop', 'users/17', 'n1']);
  await events.return();
});

test('a cursor goes on after a restart of the reader and of its agent', async () => {
  const first = await there.subscribe({ cursor: 'my-cursor' });
  assert.ok(first.hasNewCursor);
  for (const payload of ['a', 'b', 'c']) await here.send('letter', payload);
  for (const payload of ['a', 'b']) assert.equal((await next(first)).payload, payload);
  await first.return(); // so 'b' is not confirmed
  await until('the cursor is on disk', async () => (await cluster.stored(2)).includes('my-cursor'));
  await cluster.kill(2);
  await here.send('letter', 'd');
  await cluster.startAgent(2);
  const second = await there.subscribe({ cursor: 'my-cursor' });
  assert.ok(!second.hasNewCursor);
  // The crash can have undone the latest confirmation.
  const { payload } = await next(second);
  if (payload === 'a') assert.equal((await next(second)).payload, 'b');
  else assert.equal(payload, 'b');
  for (const later of ['c', 'd']) assert.equal((await next(second)).payload, later);
  await second.return();
});

test('retained events are there later, until an empty one removes them', async () => {
  const options = { key: 'limit', retain: true, ...WAIT };
  await here.send('settings', new Uint8Array([0, 255]), options);
  const [{ key, payload }] = await there.retained({ name: 'settings' });
  assert.deepEqual([key, payload], ['limit', new Uint8Array([0, 255])]);
  await here.send('settings', '', options);
  assert.deepEqual(await there.retained(), []);
});

test('a retained value may have 1 MiB', async () => {
  const options = { key: 'api', retain: true, ...WAIT };
  const value = '\x01\u00e4.'.repeat(1 << 18);
  const events = await there.subscribe({ name: 'large' });
  await here.send('large', value, options);
  assert.ok((await next(events)).payload === value);
  await events.return();
  assert.ok((await there.retained({ name: 'large' }))[0].payload === value);
  await assert.rejects(here.send('large', `${value}.`, options), { code: 'too_large' });
});

test('overlapping calls of all kinds arrive in order, and bad ones fail alone', async () => {
  const events = await there.subscribe({ name: 'mixed' });
  const large = { key: 'large', retain: true };
  const kinds = {
    10: ['mixed', '\ud800'],
    11: ['mixed', 17],
    20: ['mixed', 'x', WAIT],
    200: ['mixed', 'x'.repeat(500_000), large],
    300: ['mixed', '\u20ac\0'.repeat(16_000)],
    400: ['mixed', new Uint8Array([255, 0])],
    500: ['no blanks', 'x'],
    1500: ['mixed', 'x'.repeat(65_537)],
  };
  const calls = Array.from({ length: 1_700 }, (_, at) => kinds[at] ?? ['mixed', `${at}`]);
  const results = await Promise.allSettled(calls.map((call) => here.send(...call)));
  assert.deepEqual(results.flatMap(({ reason }, at) => (reason ? [[at, reason.code]] : [])),
    [[10, 'bad_request'], [11, 'bad_request'], [500, 'bad_request'], [1500, 'too_large']]);
  for (const [at, { value }] of results.entries()) {
    if (!value) continue;
    const { payload, from, sequence } = await next(events);
    assert.deepEqual([payload, `${from.id}:${sequence}`], [calls[at][1], value.id]);
  }
  await events.return();
  await here.send('mixed', '', large);
});

test('a burst of calls takes few requests', async () => {
  const events = await there.subscribe({ name: 'burst' });
  const socketPath = cluster.address(1).slice('unix:'.length);
  const statuses = [];
  const proxy = http.createServer((request, response) => {
    const { method, url: path, headers } = request;
    request.pipe(http.request({ socketPath, method, path, headers }, (answer) => {
      statuses.push(answer.statusCode);
      answer.pipe(response.writeHead(answer.statusCode, answer.headers));
    }));
  }).listen(0, '127.0.0.1');
  await once(proxy, 'listening');
  const browser = new BrowserMuster(`http://127.0.0.1:${proxy.address().port}`);
  const payloads = Array.from({ length: 2_001 }, (_, at) => `${at}`);
  await Promise.all(payloads.map((payload) => browser.send('burst', payload)))
    .finally(() => {
      proxy.close();
      proxy.closeAllConnections();
    });
  for (const payload of payloads) assert.equal((await next(events)).payload, payload);
  await events.return();
  assert.deepEqual(statuses, [200, 200, 200]);
});

test('calls that wait for a silent member keep their places, and wait side by side', async () => {
  const events = await here.subscribe({ name: 'waited' });
  const payloads = Array.from({ length: 30 }, (_, at) => `${at}`.padEnd(at % 5 ? 0 : 60_000));
  payloads[3] = 'x'.repeat(1 << 20);
  const optionsOf = (at) => ({
    ...(at % 3 !== 2 && WAIT),
    ...(at === 3 && { key: 'large', retain: true }),
  });
  const silent = await cluster.startAgent(5);
  for (const muster of [here, there]) await seen(muster.watch(), 'n5', 'alive');
  silent.pause();
  let answered = 0;
  const calls = payloads.map((payload, at) => (
    here.send('waited', payload, optionsOf(at)).then(() => { answered += 1; })));
  try {
    await calls.at(-1);
    assert.equal(answered, 10);
  } finally {
    silent.resume();
  }
  await Promise.all(calls);
  for (const payload of payloads) assert.ok((await next(events)).payload === payload);
  await events.return();
  await here.send('waited', '', { key: 'large', retain: true });
  await silent.stop();
});

test('over TCP, the client may read, but not write', async () => {
  const address = `${cluster.ip(4)}:8080`;
  await cluster.startAgent(4, `--http=${address}`);
  const remote = new Muster(`http://${address}`);
  assert.ok((await remote.member('n4')).self);
  await assert.rejects(remote.send('a'), { code: 'forbidden' });
});

test('a browser reads and writes through the server of the application', async () => {
  const socket = cluster.address(1).slice('unix:'.length);
  const server = await start('node', [SERVER, '0', socket], /ready/);
  const url = /http\S+/.exec(server.said[0])[0];
  try {
    assert.match(await (await fetch(url)).text(), /<title>/);
    const browser = new BrowserMuster(`${url}muster`);
    await seen(browser.watch(), 'n2', 'alive');
    const notes = await browser.subscribe({ name: 'note' });
    await browser.send('note', 'hello');
    assert.equal((await next(notes)).payload, 'hello');
    // This server does not forward batches.
    await Promise.all(['a', 'b', 'c'].map((payload) => browser.send('note', payload)));
    for (const payload of ['a', 'b', 'c']) assert.equal((await next(notes)).payload, payload);
    await notes.return();
    await assert.rejects(browser.send('cache.drop'), { code: 'bad_request' });
  } finally {
    await server.stop();
  }
});
