// Skipping a process's own events, with real agents.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import { createInterface } from 'node:readline';
import { json } from 'node:stream/consumers';
import { after, before, test } from 'node:test';

import { Muster } from 'muster-client';

import { Cluster, until } from '../../../tools/examples/testing/cluster.js';

let cluster;
let muster;
before(async () => {
  cluster = await Cluster.start(2, '--event-history-bytes=1MiB');
  muster = new Muster(cluster.address(1), { onRetry() {}, onWarning() {} });
});
after(() => cluster?.stop());

const next = async (events) => (await events.next()).value;

async function get(path) {
  const socketPath = cluster.address(1).replace('unix:', '');
  const request = http.get({ socketPath, path, headers: { accept: 'application/jsonl' } });
  return (await once(request, 'response'))[0];
}

// The events as the agent sends them, without the client's own filter.
async function follow(t, parameters) {
  const response = await get(`/v1/events?type=user&${parameters}`);
  t.after(() => response.destroy());
  const events = [];
  createInterface(response).on('line', (line) => events.push(JSON.parse(line)))
    .on('error', () => {});
  return events;
}

test('each reader of an agent skips only its own events, live and from disk', async (t) => {
  const [a, b] = [await follow(t, 'skip_prefix=a:'), await follow(t, 'skip_prefix=b:')];
  const many = Array(70).fill('a:many'); // more than two pages of the journal
  const payloads = ['b:1', ...many, 'b:2', 'a', 'a:last'];
  await Promise.all(payloads.map((payload) => muster.send('note', payload)));
  const last = await until('the last event', () => b.find(({ payload }) => payload === 'a:last'));
  const shown = (events) => events.flatMap(({ payload }) => payload ?? []);
  assert.deepEqual(shown(b), [...many, 'a', 'a:last']);
  for (const events of [a, await follow(t, 'skip_prefix=a:&from_start=1')]) {
    await until('the position of the last event', () => events.at(-1)?.id === last.id);
    assert.equal(events.at(-1).type, 'skipped');
    assert.deepEqual(shown(events), ['b:1', 'b:2', 'a']);
  }
});

test('skipped events advance the cursor and cause no gap after a restart', async (t) => {
  const events = await muster.subscribe({ skipPrefix: 'own', cursor: 'mine' });
  const pending = next(events);
  const all = await follow(t, 'name=end');
  await Promise.all(Array.from({ length: 400 },
    () => muster.send('bulk', 'own'.padEnd(1_000), { retry: true })));
  await muster.send('end', Buffer.from('own\xff', 'latin1'), { retry: true });
  const last = await until('the last event', () => all[1]);
  await until('the cursor is at the last event',
    async () => (await json(await get('/v1/cursors'))).cursors[0].after === last.id);
  await cluster.kill(1);
  await cluster.startAgent(1);
  await muster.send('bulk', 'other', { retry: true });
  assert.equal((await pending).payload, 'other');
  await events.return();

  const late = await muster.subscribe({ skipPrefix: 'own', fromStart: true });
  assert.equal((await next(late)).type, 'gap');
  await late.return();
});

test('an empty or long prefix is rejected', async () => {
  for (const size of [0, 129]) {
    const response = await get(`/v1/events?skip_prefix=${'x'.repeat(size)}`);
    assert.equal(response.statusCode, 400);
    assert.equal((await json(response)).error.message, `skip_prefix has ${size} bytes`);
  }
});

test('an unset prefix skips nothing', async () => {
  for (const skipPrefix of [null, '']) {
    const events = await muster.subscribe({ name: 'unset', skipPrefix });
    await muster.send('unset', 'null');
    await muster.send('unset', 'last');
    assert.equal((await next(events)).payload, 'null');
    assert.equal((await next(events)).payload, 'last');
    await events.return();
  }
});
