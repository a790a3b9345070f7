// The client against an agent that fails on demand. agents.test.js has the tests with real agents.

import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, test } from 'node:test';

import { Muster } from 'muster-client';

import { FakeAgent } from './fake_agent.js';

let folder;
let agent;
let muster;
let retries;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'muster-client-'));
  agent = new FakeAgent(join(folder, 'agent.sock'));
  await agent.start();
  retries = [];
  muster = new Muster(`unix:${agent.path}`, { onRetry: (error) => retries.push(error.code) });
});

afterEach(async () => {
  await agent.stop();
  await rm(folder, { recursive: true });
});

async function next(events) {
  return (await events.next()).value;
}

test('a subscription goes on where it was when the connection broke', async () => {
  const events = await muster.subscribe();
  agent.cut();
  agent.publish({ name: 'a', payload: 'missed' });
  assert.equal((await next(events)).payload, 'missed');
  await agent.stop();
  agent.publish({ name: 'b', payload: 'missed, too' });
  const pending = next(events);
  await agent.start();
  assert.equal((await pending).payload, 'missed, too');
  assert.ok(retries.includes('lost'));
  await events.return();
});

test('the client skips events itself if the agent does not know skip_prefix', async () => {
  const error = { code: 'bad_request', message: "unknown parameter 'skip_prefix'" };
  agent.refusals.push([400, {}, { error }]);
  const events = await muster.subscribe({ skipPrefix: '\u20ac:' });
  agent.publish({ payload: '\u20ac:text' });
  agent.publish({ payload_base64: btoa('\xe2\x82\xac:\xff') });
  agent.publish({ type: 'gap' });
  agent.publish({ payload: '\u20ac' });
  assert.equal((await next(events)).type, 'gap');
  assert.equal((await next(events)).payload, '\u20ac');
  assert.deepEqual(retries, []);
  await events.return();
});

test('an event is confirmed after the loop has handled it', async () => {
  const names = async (stopAt) => {
    const seen = [];
    for await (const { name } of await muster.subscribe({ cursor: 'mine' })) {
      seen.push(name);
      if (name === stopAt) break;
    }
    return seen;
  };
  agent.cursors.mine = '1-0';
  for (const name of ['a', 'b', 'c']) agent.publish({ name });
  assert.deepEqual(await names('b'), ['a', 'b']);
  assert.equal(agent.cursors.mine, '1-1');
  assert.deepEqual(await names('c'), ['b', 'c']);
});

test('a token goes with each request', async () => {
  await muster.status();
  assert.equal(agent.authorization, undefined);
  await new Muster(`unix:${agent.path}`, { token: 'secret' }).send('a');
  assert.equal(agent.authorization, 'Bearer secret');
});

test('a gap arrives between the events', async () => {
  const events = await muster.subscribe();
  agent.publish({ type: 'gap', first: '3-90', last: '3-117' });
  const { type, first, last } = await next(events);
  assert.deepEqual({ type, first, last }, { type: 'gap', first: '3-90', last: '3-117' });
  await events.return();
});

test('if the agent has lost its data, the subscription tells of a gap, and goes on', async () => {
  const events = await muster.subscribe();
  agent.publish({ name: 'a' });
  await next(events);
  agent.log = [];
  agent.cut();
  assert.equal((await next(events)).type, 'gap');
  agent.publish({ name: 'b' });
  assert.equal((await next(events)).name, 'b');
  await events.return();
});

test('an agent with another host id means a gap, even if it accepts the last id', async () => {
  agent.fields = { self: 'first' };
  const events = await muster.subscribe();
  agent.cut();
  agent.publish({ name: 'a' });
  assert.equal((await next(events)).name, 'a');
  agent.fields = { self: 'second' };
  agent.cut();
  assert.equal((await next(events)).type, 'gap');
  await events.return();
});

test('a watcher follows versions of any size, and lower ones after a restart', async () => {
  agent.version = 2n ** 63n;
  const lists = muster.watchServices();
  await next(lists);
  const change = async (version) => {
    Object.assign(agent, { version, services: [`${version}`] });
    agent.publish({ type: 'service.up', version: `${version}` });
    assert.deepEqual(await next(lists), [`${version}`]);
  };
  await change(2n ** 63n + 1n);
  agent.cut();
  await change(1n);
  await change(2n);
  await lists.return();
});

test('payloads are text or bytes', async () => {
  const events = await muster.subscribe();
  for (const payload of ['Gr\u00fc\u00dfe', new Uint8Array([0, 255, 10])]) {
    await muster.send('p', payload);
    assert.deepEqual((await next(events)).payload, payload);
  }
  await events.return();
});

test('services are watched as members are', async () => {
  const change = (...services) => {
    agent.version += 1;
    agent.services = services;
    agent.publish({ type: 'service.up', version: `${agent.version}` });
  };
  const lists = muster.watchServices({ name: 'web' });
  assert.deepEqual(await next(lists), []);
  agent.publish({ type: 'service.up', version: '1' }); // this list has it
  change('a');
  assert.deepEqual(await next(lists), ['a']);
  assert.deepEqual(await muster.services(), ['a']);
  await lists.return();
});

test('a watcher follows instance.changed, except while the agent is too old for it', async () => {
  const error = { code: 'bad_request', message: "unknown event type 'instance.changed'" };
  agent.refusals.push([400, {}, { error }]);
  const lists = muster.watchServices();
  await next(lists);
  agent.cut();
  await next(lists);
  assert.deepEqual(agent.requests.flatMap(({ types }) => types?.includes('instance.changed') ?? []),
    [true, false, true]);
  Object.assign(agent, { version: 2, services: [{ phase: 'broken' }] });
  agent.publish({ type: 'instance.changed', version: '2' });
  assert.deepEqual(await next(lists), [{ phase: 'broken' }]);
  await lists.return();
});

test('a list has its warning, and a watcher yields again when that ends', async () => {
  const warnings = [];
  muster = new Muster(agent.path, { onWarning: (warning) => warnings.push(warning) });
  agent.warning = 'just started';
  const lists = muster.watchServices();
  assert.equal((await next(lists)).warning, 'just started');
  assert.equal((await muster.services()).warning, 'just started');
  agent.warning = undefined;
  assert.equal((await next(lists)).warning, undefined);
  assert.deepEqual(warnings, ['just started']);
  await lists.return();
});

test('a refusal is an Error with code and hint', async () => {
  const refusal = { error: { code: 'bad_request', message: 'no such name', hint: 'use letters' } };
  agent.refusals.push([400, {}, refusal]);
  await assert.rejects(muster.send('?'),
    { name: 'MusterError', code: 'bad_request', message: 'no such name', hint: 'use letters' });
});

test('with `retry`, send waits as long as a busy agent asks for', async () => {
  const busy = { error: { code: 'busy', message: 'too many events' } };
  agent.refusals.push([429, { 'retry-after': '0' }, busy], [429, {}, busy]);
  await assert.rejects(muster.send('a'), { code: 'busy' });
  assert.equal((await muster.send('a', '', { retry: true })).id, 'f00d:1-1');
  assert.deepEqual(retries, ['busy']);
});

test('without an agent, the error says which address was tried', async () => {
  const lonely = new Muster('unix:/nowhere/agent.sock');
  await assert.rejects(lonely.members(), { code: 'unreachable', message: /nowhere/ });
  for (const agent of ['ftp://host', 'host', 'host:http']) {
    assert.throws(() => new Muster(agent), { code: 'bad_request' }, agent);
  }
});

test('an agent has the same addresses as on the command line', async () => {
  assert.equal((await new Muster(agent.path).send('a')).id, 'f00d:1-1');
  await assert.rejects(new Muster('127.0.0.1:1').members(), { code: 'unreachable' });
});

test('a signal ends a subscription and a wait for the agent', async () => {
  const stop = new AbortController();
  const events = await muster.subscribe({ signal: stop.signal });
  const pending = events.next();
  stop.abort();
  await assert.rejects(pending, { name: 'AbortError' });

  const busy = new AbortController();
  const others = await muster.subscribe({ signal: busy.signal });
  busy.abort(); // between two events
  await assert.rejects(others.next(), { name: 'AbortError' });

  const lonely = new Muster('unix:/nowhere/agent.sock', { onRetry: () => later.abort() });
  const later = new AbortController();
  await assert.rejects(lonely.subscribe({ signal: later.signal }), { name: 'AbortError' });
});

test('watches and subscriptions survive the temporary errors of a proxy', async () => {
  const page = Buffer.from('<html>try later</html>\n');
  const date = { 'retry-after': 'Thu, 01 Jan 2026 00:00:00 GMT' };
  const cases = [
    ['busy', 429, date, page], ['busy', 429, {}, { error: 'Too Many Requests' }],
    ['unavailable', 408, {}, page], ['lost', 200, {}, page],
  ];
  for (const [code, ...refusal] of cases) {
    agent.refusals.push(refusal, refusal, undefined, undefined, refusal);
    await assert.rejects(muster.status(),
      (error) => error.code === code && !('retryAfter' in error));
    const events = await muster.subscribe();
    const lists = muster.watchServices();
    assert.deepEqual(await next(lists), []);
    assert.deepEqual(retries.splice(0), [code, code]);
    await Promise.all([events.return(), lists.return()]);
  }
});

test('the code and message of an error body are kept', async () => {
  agent.refusals.push([401, {}, { error: { message: 'log in' } }],
    [500, {}, { error: { code: 'internal', message: 'a bug' } }]);
  await assert.rejects(muster.status(), { code: 'bad_request', message: 'log in' });
  await assert.rejects(muster.status(), { code: 'internal', message: 'a bug' });
});

test('an empty member name is an error', async () => {
  await assert.rejects(muster.member(''), { code: 'bad_request' });
});
