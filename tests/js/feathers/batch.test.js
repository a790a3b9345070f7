// The option `batch`, which bursts.test.js and converge.test.js also cover. The directory 1.0.0 has
// that release of the package, unchanged.

import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import v8 from 'node:v8';

import { feathers } from '@feathersjs/feathers';
import sync from 'feathers-sync-muster';

import Batcher from '../../../src/js/feathers/batcher.cjs';
import Frames from '../../../src/js/feathers/frames.cjs';
import Outbox from '../../../src/js/feathers/outbox.cjs';
import { Cluster, until } from '../../../tools/examples/testing/cluster.js';
import { FakeAgent } from '../client/fake_agent.js';
import syncOf09 from './0.9.0/index.cjs';
import syncOf1 from './1.0.0/index.cjs';

const STAMP = { time: Number.MAX_SAFE_INTEGER, by: 'abcdefgh', record: 'abcdefghijklmnop' };
const range = (length) => Array.from({ length }, (_, id) => id);

function openBatcher(isEnabled = true) {
  const [frames, sent] = [new Frames(), []];
  const batcher = new Batcher(frames, { push: (payloads) => sent.push(...payloads) }, isEnabled);
  return { batcher, frames, sent };
}

function pack(messages, stamp, isEnabled) {
  const { batcher, sent } = openBatcher(isEnabled);
  for (const message of messages) batcher.add(message, stamp);
  batcher.close();
  return sent;
}

// A reader gets valid UTF-8 as text, and other payloads as bytes.
function unpack(payloads, frames = new Frames()) {
  return payloads.map((payload) => Buffer.from(payload))
    .map((bytes) => (Buffer.from(`${bytes}`).equals(bytes) ? `${bytes}` : new Uint8Array(bytes)))
    .flatMap((payload) => frames.unpackAll(payload)).filter(({ data }) => data !== undefined);
}

async function application(agent, { configure = sync, ...options }) {
  const app = feathers().configure(configure({ agent, ...options }))
    .use('notes', { create: async (note) => note });
  const [notes, seen] = [app.service('notes'), []];
  notes.on('created', ({ id }) => seen.push(id));
  app.on('sync-gap', () => seen.push('gap'));
  await app.sync.ready;
  return {
    app,
    notes,
    create: (...ids) => notes.create(ids.map((id) => ({ id }))),
    async sees(...ids) {
      await until(`record ${ids.at(-1)}`, () => seen.includes(ids.at(-1)));
      assert.deepEqual(seen, ids);
    },
  };
}

// Two applications at one mock agent. Only the first has the option.
async function pair(t, sending = {}, receiving = {}) {
  const folder = await mkdtemp(join(tmpdir(), 'muster-batch-'));
  const agent = new FakeAgent(join(folder, 'agent.sock'));
  await agent.start();
  const here = await application(agent.path, { batch: true, ...sending });
  const there = await application(agent.path, receiving);
  t.after(async () => {
    await Promise.all([here.app.teardown(), there.app.teardown()]);
    await agent.stop();
    await rm(folder, { recursive: true });
  });
  return { agent, here, there, errors: t.mock.method(console, 'error', () => {}).mock };
}

test('the records of one turn share events of about 50 kB, and arrive in order', async (t) => {
  const { agent, here, there } = await pair(t);
  for (const id of range(1_000)) await here.notes.create({ id });
  await there.sees(...range(1_000));
  const sizes = agent.log.slice(0, -1).map(({ payload }) => Math.round(payload.length / 1_000));
  assert.deepEqual([...new Set(sizes)], [50]);
  await there.create('reply');
  await here.sees(...range(1_000), 'reply');
});

test('a single record is sent in its turn, without a timer, as an ordinary frame', async (t) => {
  const { batcher, frames, sent } = openBatcher();
  const timers = t.mock.method(globalThis, 'setTimeout').mock;
  for (const number of [1, 2]) {
    batcher.add('a');
    assert.equal(timers.callCount(), 0);
    await nextTurn();
    assert.deepEqual(sent.splice(0), [`${frames.ownPrefix}"number":${number},"isText":1}\na`]);
  }
});

test('any two messages arrive as without the option, even if they resemble a batch', () => {
  const [batch] = pack(['a', 'b']);
  const messages = ['', 'a\n\t\tb', ' batch\n', batch, Buffer.from(batch), '\ufeff\u{1f600}',
    '\ud83d', '\ude00', Buffer.alloc(0), Buffer.from([0xc3]), new Uint8Array([0xa9]),
    'x'.repeat(49_000), '\u20ac'.repeat(20_000), 'x'.repeat(130_000), Buffer.alloc(70_000)];
  for (const first of messages) {
    for (const second of messages) {
      const sent = pack([first, second], STAMP);
      assert.ok(sent.every((payload) => Buffer.byteLength(payload) <= 64 * 1024));
      assert.deepEqual(unpack(sent), unpack(pack([first, second], STAMP, false)));
    }
  }
  assert.deepEqual(unpack(pack([batch])), [{ data: batch, stamp: undefined }]);
});

test('a batch holds each record once, but a listener gets two separate copies', async (t) => {
  const { agent, here, there } = await pair(t);
  const copies = [];
  there.notes.on('created', (record, { result }) => copies.push(record, result));
  await here.create('\u{1f600}first', 'second');
  await there.sees('\u{1f600}first', 'second');
  assert.deepEqual(agent.log[0].payload.match(/first|second/g), ['first', 'second']);
  assert.deepEqual(copies[0], copies[1]);
  assert.notEqual(copies[0], copies[1]);
});

test('a text that only resembles a repeated record is unchanged', () => {
  const pieces = ['"data":', ',"context":{"path":', '"result":', '\u{1f600}', '\u{1f601}', ''];
  const texts = range(5).reduce(
    (starts) => starts.flatMap((start) => pieces.map((piece) => start + piece)), ['']);
  assert.deepEqual(unpack(pack(texts)).map(({ data }) => data), texts);
});

test('the header counts toward the size of a batch', () => {
  for (const [count, stamp] of [[20_000], [2_000, STAMP]]) {
    const sent = pack(Array(count).fill(''), stamp);
    assert.ok(sent.every(({ length }) => length < 51_000));
    assert.equal(unpack(sent).length, count);
  }
});

test('a batch of 1.1.0 is readable, and a repeated one is ignored', () => {
  const batch = '{"from":"a","number":1,"isText":1,"entries":[[4,0,[0,1,2]],[1,{"time":7},0]]}'
    + ' batch\n\u20ac-b';
  assert.deepEqual(unpack([batch, batch]),
    [{ data: '\u20ac-\u20ac', stamp: undefined }, { data: 'b', stamp: { time: 7 } }]);
});

test('a binary serializer may reuse its buffer', async (t) => {
  const buffer = Buffer.alloc(1_000);
  const serialize = (message) => buffer.subarray(0, v8.serialize(message).copy(buffer));
  const options = { serialize, deserialize: v8.deserialize };
  const { agent, here, there } = await pair(t, options, options);
  await here.create(1n, 2n, 3n);
  await there.sees(1n, 2n, 3n);
  assert.equal(agent.log.length, 1);
  await there.create(4n);
  await here.sees(1n, 2n, 3n, 4n);
});

test('an exception in a serializer, deserializer or listener affects one record', async (t) => {
  const deserialize = (text) => JSON.parse(text.includes('unreadable') ? '' : text);
  const { agent, here, there, errors } = await pair(t, {}, { deserialize });
  there.notes.prependListener('created', ({ id }) => assert.notEqual(id, 'unwanted'));
  await here.create(1, 'unreadable', 2, 'unwanted', 3);
  await assert.rejects(here.create(0n), /BigInt/);
  await here.create(4);
  await there.sees(1, 2, 3, 4);
  assert.deepEqual([agent.log.length, errors.callCount()], [1, 2]);
});

test('a gap keeps its position between batches', async (t) => {
  const { agent, here, there } = await pair(t);
  agent.judge = (event) => {
    if (event.payload.includes('"lost"')) Object.assign(event, { type: 'gap', payload: undefined });
  };
  for (const ids of [[1, 2], [3, 'lost'], [5, 6]]) await here.create(...ids).then(nextTurn);
  await there.sees(1, 2, 'gap', 5, 6);
});

test('a rejected batch is logged, and later records arrive', async (t) => {
  const { agent, here, there, errors } = await pair(t);
  agent.judge = ({ payload }) => payload.length > 1_000 && [413, {}, { code: 'too_large' }];
  await here.create(...range(20)).then(nextTurn);
  await here.create('a', 'b');
  await there.sees('a', 'b');
  assert.deepEqual(errors.calls.map((call) => call.arguments[1].code), ['too_large']);
});

test('a backlog of batches delays callers, and its overflow is announced', async () => {
  const [sent, errors] = [[], []];
  let resume;
  const stall = new Promise((resolve) => { resume = resolve; });
  const outbox = new Outbox((payload) => sent.push(payload) && stall, (error) => errors.push(error),
    { sendingBytes: 1, holdBytes: 100_000, holdMs: 60_000, bytes: 300_000 });
  const batcher = new Batcher(new Frames(), outbox, true);
  const add = (count) => range(count).forEach(() => batcher.add('x'.repeat(1_000)));
  add(200);
  const held = outbox.pace();
  assert.equal(await Promise.race([held, nextTurn().then(() => nextTurn('held'))]), 'held');
  add(160);
  batcher.close();
  resume();
  await Promise.all([held, outbox.close()]);
  assert.deepEqual(sent.map((payload) => payload && unpack([payload]).length), [50, '', 10]);
  assert.equal(errors.length, 1);
});

test('a teardown sends the open batch, and batching resumes after a setup', async (t) => {
  const { agent, here, there, errors } = await pair(t);
  for (const round of [1, 2]) {
    await here.app.setup();
    await here.create(-round, round);
    await here.app.teardown();
    assert.equal(agent.log.length, round);
  }
  await there.sees(-1, 1, -2, 2);
  assert.equal(errors.callCount(), 0);
});

test('a record that is emitted during a teardown is not held back', () => {
  const { batcher, sent } = openBatcher();
  batcher.close();
  batcher.add('a');
  assert.equal(sent.length, 1);
});

for (const [version, configure] of [['0.9.0', syncOf09], ['1.0.0', syncOf1]]) {
  test(`${version} logs an error for a batch, deserializes nothing, and continues`, async (t) => {
    const deserialize = t.mock.fn(JSON.parse);
    const { here, there, errors } = await pair(t, {}, { configure, deserialize });
    for (const ids of [[1], [2, 3], [4]]) await here.create(...ids).then(nextTurn);
    await there.sees(1, 4);
    assert.equal(deserialize.mock.callCount(), 2);
    assert.deepEqual(errors.calls.map((call) => call.arguments[1].name), ['SyntaxError']);
  });
}

test('the option must be a boolean', () => {
  assert.throws(() => feathers().configure(sync({ batch: 'false' })), /'batch' is "false"; use/);
});

// The payload limit of an agent is fixed. In a request, a NUL character takes 6 bytes.
test('agents with the smallest history carry the largest batches and records', async (t) => {
  const cluster = await Cluster.start(2, '--event-history-bytes=1MiB');
  const options = {
    batch: true,
    serialize: ({ data }) => `${data.id}`.padEnd(data.size, '\0'),
    deserialize: (text) => ({ path: 'notes', event: 'created', data: { id: parseInt(text, 10) } }),
  };
  const [here, there] = await Promise.all(
    [1, 2].map((number) => application(cluster.address(number), options)));
  t.after(async () => {
    await Promise.all([here.app.teardown(), there.app.teardown()]);
    await cluster.stop();
  });
  const sizes = [29_992, 29_992, 10, 60_000, 10, 10, 300_000, 29_992, 29_992, 10];
  await here.notes.create(sizes.map((size, id) => ({ id, size })));
  await there.sees(...range(sizes.length));
});
