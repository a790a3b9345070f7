// Calls of `send` that overlap, against an agent that fails on demand.

import assert from 'node:assert/strict';
import { getEventListeners } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, test } from 'node:test';

import { Muster } from 'muster-client';

import { Client, MusterError } from '../../../src/js/client/client.js';
import { until } from '../../../tools/examples/testing/cluster.js';
import { FakeAgent } from './fake_agent.js';

const RETRY = { retry: true };
const WAIT = { wait: 'all' };
const BUSY = [429, { 'retry-after': '0' }, { code: 'busy' }];
const NEVER = new Promise(() => {});

let folder;
let agent;
let muster;
let retries;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'muster-client-'));
  agent = new FakeAgent(join(folder, 'agent.sock'));
  await agent.start();
  retries = [];
  muster = new Muster(agent.path, { onRetry: (error) => retries.push(error.code) });
});

afterEach(async () => {
  await agent.stop();
  await rm(folder, { recursive: true });
});

// An event for each letter, with the options under that letter.
const send = (letters, options = {}) => (
  [...letters].map((name) => muster.send(name, '', options[name] ?? options.all)));
const outcomes = (calls) => Promise.all(
  calls.map((call) => call.then(() => 'ok', (error) => (error.name === 'MusterError'
    ? error.code : error.name))));
const taken = () => agent.log.map(({ name }) => name).join('');
// The letters of each request; '?' for one without events.
const requests = () => agent.requests.map(({ body }) => (
  (body.events ?? [body]).map(({ name }) => name ?? '?').join('')));

// A call with `wait` has its own connection. So it can arrive among the turns that follow it.
const callsAndTurns = () => [
  requests().filter((each) => each !== '?'), requests().filter((each) => each === '?').length];

function refuseOnce(name, refusal) {
  agent.judge = (event) => {
    if (event.name !== name) return undefined;
    agent.judge = () => undefined;
    return refusal;
  };
}

test('a lone call takes the single route; each call of a batch gets its own id', async (t) => {
  const clock = t.mock.method(performance, 'now', () => 0);
  assert.deepEqual(await Promise.all(send('abc')), [1, 2, 3].map((n) => ({ id: `f00d:1-${n}` })));
  assert.deepEqual(await muster.send('d'), { id: 'f00d:1-4' }); // still part of the burst
  await muster.send('e', '', WAIT);
  clock.mock.mockImplementation(() => 1_000);
  await muster.send('f');
  assert.deepEqual(requests(), ['a', 'bc', 'd', 'e', 'f']);
  assert.deepEqual(agent.requests.map(({ path }) => path.slice('/v1/user-events'.length)),
    ['', '/batch', '/batch', '', '']);
});

test('a batch has at most 1,000 events and 400 KiB', async () => {
  await Promise.all(send('a'.repeat(2_003)));
  assert.deepEqual(requests().map(({ length }) => length), [1, 1_000, 1_000, 2]);
  const euros = '\u20ac'.repeat(20_000);
  const fitting = 400 * 1024 - 6 * 60_000 - 7 * '{"name":"a","payload":""},'.length - 12;
  for (const [last, counts] of [[fitting, [1, 7]], [fitting + 1, [1, 6, 1]]]) {
    agent.requests = [];
    await Promise.all([...Array(7).fill(euros), 'x'.repeat(last)].map((p) => muster.send('a', p)));
    assert.deepEqual(requests().map(({ length }) => length), counts);
    assert.equal(agent.requests[1].bytes === 400 * 1024, last === fitting);
  }
});

test('a large retained value is sent in its own request, in order', async () => {
  const options = { key: 'k', retain: true };
  await Promise.all([...send('abc', { c: options }), muster.send('L', 'x'.repeat(70_000), options),
    ...send('de')]);
  assert.deepEqual(requests(), ['a', 'bc', 'L', 'de']);
});

test('changing a payload buffer after the call does not change the event', async () => {
  const bytes = new Uint8Array([255]);
  const calls = [muster.send('a'), muster.send('b', bytes)];
  bytes[0] = 0;
  await Promise.all(calls);
  assert.equal(agent.log[1].payload_base64, '/w==');
});

test('a rejected event fails only its own call', async () => {
  refuseOnce('c', [413, {}, { code: 'too_large' }]);
  assert.deepEqual(await outcomes(send('abcde', { all: RETRY })),
    ['ok', 'ok', 'too_large', 'ok', 'ok']);
  assert.deepEqual(requests(), ['a', 'bcde', 'de']);
});

test('an event that invalidates the whole batch fails only its own call', async () => {
  const calls = [...send('ab'), muster.send(7), muster.send('x', 1n), ...send('c')];
  assert.deepEqual(await outcomes(calls), ['ok', 'ok', 'bad_request', 'TypeError', 'ok']);
  await Promise.all(send('def'));
  assert.deepEqual(requests(), ['a', 'b7c', 'b', '7', 'c', 'd', 'ef']);
});

test('after a partial response, only the rest is resent, before later calls', async () => {
  refuseOnce('c', BUSY);
  const later = [];
  muster = new Muster(agent.path, { onRetry: () => later.push(...send('e', { e: RETRY })) });
  await Promise.all(send('abcd', { all: RETRY }));
  await Promise.all(later);
  assert.deepEqual(requests(), ['a', 'bcd', 'cde']);
});

test('a busy agent fails only the calls without `retry`', async () => {
  refuseOnce('c', BUSY);
  assert.deepEqual(await outcomes(send('abcde', { d: RETRY })), ['ok', 'ok', 'busy', 'ok', 'busy']);
  assert.equal(taken(), 'abd');
});

test('after a lost response, only calls with `retry` are resent', async () => {
  agent.delay = ({ response }) => agent.requests.length === 2 && response.destroy();
  assert.deepEqual(await outcomes(send('abcd', { c: RETRY, d: WAIT })),
    ['ok', 'lost', 'ok', 'unreachable']);
  assert.deepEqual([requests(), retries], [['a', 'bc', 'c'], ['lost']]);
});

test('without an agent, calls with `retry` keep their order, and others fail', async () => {
  await agent.stop();
  const patient = send('abc', { all: RETRY });
  await until('an attempt', () => retries.length > 0);
  assert.deepEqual(await outcomes(send('xy', { y: WAIT })), ['unreachable', 'unreachable']);
  patient.push(...send('d', { d: RETRY }));
  await agent.start();
  await Promise.all(patient);
  assert.equal(taken(), 'abcd');
});

test('a call without `retry` does not wait for the backoff of an earlier call', async () => {
  refuseOnce('a', [429, { 'retry-after': '3600' }, { code: 'busy' }]);
  const first = send('a', { a: RETRY });
  await until('the refusal', () => retries.length > 0);
  await Promise.all([...first, ...send('b')]);
  assert.equal(taken(), 'ab');
});

test('an unresponsive agent fails all calls after one timeout', async () => {
  let opened = 0;
  muster = new Client('silent', async () => {
    opened += 1;
    throw new MusterError('timeout', 'the agent was silent');
  });
  assert.deepEqual(await outcomes(send('abc')), ['timeout', 'unreachable', 'unreachable']);
  assert.equal(opened, 1);
});

test('an error of `onRetry` ends the calls that wait', async () => {
  muster = new Muster('unix:/nowhere/agent.sock', { onRetry() { throw new RangeError(); } });
  assert.deepEqual(await outcomes(send('ab', { all: RETRY })), ['RangeError', 'RangeError']);
});

test('an abort signal cancels only its own calls, whether queued or sent', async () => {
  const [queued, sent, kept] = [1, 2, 3].map(() => new AbortController());
  agent.delay = () => agent.requests.length === 2 && sent.abort();
  const calls = outcomes(send('abcde', { b: queued, c: sent, all: kept }));
  assert.equal(getEventListeners(kept.signal, 'abort').length, 1);
  queued.abort();
  assert.deepEqual(await calls, ['ok', 'AbortError', 'AbortError', 'ok', 'ok']);
  assert.deepEqual(await outcomes(send('f', { f: queued })), ['AbortError']);
  assert.deepEqual(requests(), ['a', 'cde']);
  assert.deepEqual(getEventListeners(kept.signal, 'abort'), []);
});

test('a request whose calls are all canceled does not block later calls', async () => {
  const stop = new AbortController();
  agent.delay = ({ body }) => body.name === 'a' && (stop.abort(), NEVER);
  assert.deepEqual(await outcomes(send('ab', { a: stop })), ['AbortError', 'ok']);
});

test('calls with `wait` stay in order, and their receipts block no later call', async () => {
  let confirm;
  const receipts = new Promise((resolve) => { confirm = resolve; });
  agent.delay = ({ body }) => body.wait && receipts;
  const calls = send('aBCde', { B: WAIT, C: WAIT });
  await calls.at(-1);
  assert.deepEqual(callsAndTurns(), [['a', 'B', 'C', 'de'], 2]);
  confirm();
  await Promise.all(calls);
});

test('a large call with `wait` adds a round trip before the next call', async () => {
  const stop = new AbortController();
  agent.delay = ({ body }) => body.wait && NEVER;
  const long = outcomes([muster.send('A', 'x'.repeat(10_000), { ...WAIT, signal: stop.signal })]);
  await muster.send('b');
  stop.abort();
  assert.deepEqual([await long, callsAndTurns()], [['AbortError'], [['A', 'b'], 3]]);
  assert.equal(requests().at(-1), 'b');
});

test('no call overtakes a rejected call with `wait` that is retried', async () => {
  refuseOnce('A', BUSY);
  await Promise.all(send('Ab', { A: { ...WAIT, ...RETRY }, b: RETRY }));
  assert.equal(taken(), 'Ab');
});

test('receipts block no later call if the transport cannot confirm a write', async () => {
  const stop = new AbortController();
  const paths = [];
  muster = new Client('far', (path, { body, signal }) => new Promise((resolve, reject) => {
    paths.push(path);
    signal.addEventListener('abort', reject);
    const chunks = (async function* answer() { yield Buffer.from('{}'); }());
    if (!body?.includes('wait')) resolve({ status: body ? 200 : 404, chunks });
  }));
  const calls = send('Ab', { A: { ...WAIT, timeout: 600_000, signal: stop.signal } });
  await calls[1];
  stop.abort();
  assert.deepEqual(await outcomes(calls), ['AbortError', 'ok']);
  assert.deepEqual(paths, ['/v1/user-events', '/v1/health/live', '/v1/user-events']);
});

test('an older agent gets single requests in order, and batches after its upgrade', async (t) => {
  const clock = t.mock.method(performance, 'now', () => 0);
  agent.hasBatches = false;
  await Promise.all(send('abc'));
  await Promise.all(send('def'));
  agent.hasBatches = true;
  clock.mock.mockImplementation(() => 10_001);
  await Promise.all(send('ghi'));
  assert.deepEqual(requests(), ['a', 'bc', 'b', 'c', 'd', 'e', 'f', 'g', 'hi']);
});

test('a response without event ids does not count as success', async () => {
  agent.delay = () => agent.requests.length === 1 && agent.refusals.push([200, {}, 'a page']);
  assert.deepEqual(await outcomes(send('abcd', { b: RETRY, d: RETRY })),
    ['ok', 'ok', 'lost', 'ok']);
  assert.deepEqual(requests(), ['a', 'bcd', 'b', 'd']);
});
