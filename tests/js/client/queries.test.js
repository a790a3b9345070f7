// Queries, with real agents.

import assert from 'node:assert/strict';
import { getEventListeners, once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { after, before, test } from 'node:test';

import { Muster } from 'muster-client';

import { Cluster, until } from '../../../tools/examples/testing/cluster.js';
import { DEADLINE_MS, timed } from '../../../tools/examples/testing/timing.js';

const LONG = { timeout: DEADLINE_MS };

let cluster;
let here;
let there;

before(async () => {
  cluster = await Cluster.start(1);
  await cluster.startAgent(2, '--tag=role=db');
  [here, there] = [1, 2].map((number) => new Muster(cluster.address(number), { onRetry() {} }));
  await cluster.untilJoined();
});

after(() => cluster?.stop());

// For the length of a test.
async function answer(t, muster, ...call) {
  const answering = await muster.answer(...call);
  t.after(() => answering.stop());
  return answering;
}

async function askThere(name, payload, options) {
  const { results } = await here.query(name, payload, { members: ['n2'], ...LONG, ...options });
  assert.equal(results.length, 1);
  return results[0];
}

// A handler that answers only after its signal. `called` resolves with its first query.
function hanging() {
  let onCall;
  const called = new Promise((resolve) => { onCall = resolve; });
  const handler = async (query) => {
    onCall(query);
    await once(query.signal, 'abort');
    return 'late';
  };
  return { handler, called };
}

async function reasonOf({ signal }) {
  await until('the signal aborts', () => signal.aborted);
  return signal.reason;
}

test('each member has a result, and tags choose members', async (t) => {
  await answer(t, there, 'cache.*', ({ from, name, payload }) => `${from.name} ${name} ${payload}`);
  const { results, ...sums } = await here.query('cache.has', 'users/17', LONG);
  assert.deepEqual(sums, { name: 'cache.has', asked: 2, answered: 1, timed_out: false });
  assert.deepEqual(results.map(({ member, result, payload }) => [member.name, result, payload])
    .sort(), [['n1', 'no_handler', undefined], ['n2', 'answered', 'n1 cache.has users/17']]);
  const chosen = await here.query('cache.has', '', { tags: ['role=db'], ...LONG });
  assert.deepEqual([chosen.asked, chosen.answered], [1, 1]);
  assert.equal((await askThere('other')).result, 'no_handler');
});

test('text and bytes of 64 KiB go both ways', async (t) => {
  await answer(t, there, 'echo', ({ payload }) => payload);
  const bytes = Uint8Array.from({ length: 65_536 }, (_, at) => at % 251);
  for (const payload of ['', '\x01\u00e4\n'.repeat(16_384), '\0'.repeat(65_536), bytes]) {
    assert.deepEqual((await askThere('echo', payload)).payload, payload);
  }
});

test('onResult gets a result before the query ends, and handlers overlap', async (t) => {
  let release;
  const released = new Promise((resolve) => { release = resolve; });
  await answer(t, here, 'order', () => 'quick');
  await answer(t, there, 'order', ({ payload }) => (payload ? 'inner' : released));
  const seen = [];
  const { results } = await here.query('order', '', {
    ...LONG,
    async onResult(result) {
      seen.push(result);
      release((await askThere('order', 'again')).payload);
    },
  });
  assert.deepEqual(seen.map(({ payload }) => payload), ['quick', 'inner']);
  assert.deepEqual(results, seen);
});

test('an exception or an invalid response fails only its own query', async (t) => {
  const cases = {
    throws: [() => { throw new Error('no disk'); }, /^Error: no disk$/],
    rejects: [() => Promise.reject(new RangeError('\u20ac'.repeat(1e6))), /^RangeError: \u20ac+$/],
    object: [() => ({ size: 1 }), /JSON\.stringify/],
    large: [() => 'x'.repeat(65_537), /64 ?KiB|65,?536/],
    broken: [() => '\ud800', /MusterError/],
  };
  await answer(t, there, 'bad', ({ payload }) => cases[payload]?.[0]());
  for (const [name, [, wanted]] of Object.entries(cases)) {
    const { result, detail } = await askThere('bad', name);
    assert.equal(result, 'failed', name);
    assert.match(detail, wanted);
  }
  const { result, payload } = await askThere('bad', 'returns nothing');
  assert.deepEqual([result, payload], ['answered', '']);
});

test('invalid arguments are rejected', async () => {
  await assert.rejects(here.query('no blanks'), { code: 'bad_request' });
  await assert.rejects(here.query('a', 'x'.repeat(65_537)), { code: 'too_large' });
  await assert.rejects(here.query('a', '', { members: ['n9'] }), { code: 'not_found' });
  await assert.rejects(here.query('a', '', { members: [] }), { code: 'bad_request' });
  await assert.rejects(here.answer('a'), { code: 'bad_request' });
  await assert.rejects(here.answer(undefined, () => ''), { code: 'bad_request' });
});

test('at the timeout, the member is silent, and the signal of its handler aborts', async (t) => {
  let query;
  await answer(t, there, 'slow', (each) => each.payload || hanging().handler(query = each));
  // The query must reach the handler before its timeout.
  await timed(t, { stallMs: 200 }, async () => {
    query = undefined;
    const { timed_out: timedOut, results } = await here.query('slow', '', { timeout: 1_000 });
    assert.deepEqual([timedOut, results[1].result], [true, 'silent']);
    assert.ok(query, 'the handler was not called');
  });
  assert.equal((await reasonOf(query)).code, 'timeout');
  assert.equal((await askThere('slow', 'goes on')).payload, 'goes on');
});

test('a signal or an exception of onResult ends a query', async (t) => {
  const { handler, called } = hanging();
  await answer(t, there, 'ends', handler);
  const stop = new AbortController();
  const asked = here.query('ends', '', { ...LONG, signal: stop.signal });
  await called;
  stop.abort();
  await assert.rejects(asked, { name: 'AbortError' });
  const onResult = () => { throw new Error('enough'); };
  await assert.rejects(here.query('ends', '', { ...LONG, onResult }), /enough/);
});

test('stop() or an abort signal removes the handler and fails its open queries', async () => {
  for (const end of [(answering) => answering.stop(), (_, abort) => abort.abort()]) {
    const { handler, called } = hanging();
    const abort = new AbortController();
    const answering = await there.answer('stops', handler, { signal: abort.signal });
    const asked = askThere('stops');
    const query = await called;
    end(answering, abort);
    await answering.ended;
    assert.ok(query.signal.aborted);
    assert.deepEqual(getEventListeners(abort.signal, 'abort'), []);
    assert.equal((await asked).result, 'failed');
    assert.equal((await askThere('stops')).result, 'no_handler');
  }
});

test('a signal ends the wait for an agent', async () => {
  const stop = new AbortController();
  const lonely = new Muster(cluster.address(9), { onRetry: () => stop.abort(new Error('enough')) });
  await assert.rejects(lonely.answer('a', () => '', { signal: stop.signal }), /enough/);
});

test('an agent crash fails its open query, and the handler reconnects', async (t) => {
  const { handler, called } = hanging();
  await answer(t, there, 'again', (query) => query.payload || handler(query));
  const lost = assert.rejects(there.query('again', '', LONG), { code: 'lost' });
  const query = await called;
  await cluster.kill(2);
  await lost;
  assert.equal((await reasonOf(query)).code, 'lost');
  await cluster.startAgent(2);
  // A query for the previous process of the agent gets no response, so this timeout is short.
  await until('it answers', async () => (
    (await askThere('again', 'back', { timeout: 5_000 })).payload === 'back'));
});

test('`ended` rejects if the token lacks permission after an agent restart', async () => {
  const address = `${cluster.ip(3)}:8080`;
  const tokens = `${cluster.folder}/tokens`;
  const token = 'a'.repeat(32);
  const start = async (right) => {
    await writeFile(tokens, `${right} ${token}\n`, { mode: 0o600 });
    await cluster.startAgent(3, `--http=${address}`, `--http-tokens=${tokens}`);
  };
  await start('use');
  const { ended } = await new Muster(address, { token, onRetry() {} }).answer('a', () => '');
  const refused = assert.rejects(ended, { code: 'forbidden' });
  await cluster.kill(3);
  await start('read');
  await refused;
});
