// The option `converge`, and the warnings of the agent. The folder 0.11.0 has that release of the
// package, unchanged.

import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';

import { feathers } from '@feathersjs/feathers';
import sync from 'feathers-sync-muster';

import Frames from '../../../src/js/feathers/frames.cjs';
import Versions from '../../../src/js/feathers/versions.cjs';
import { Cluster, until } from '../../../tools/examples/testing/cluster.js';
import { FakeAgent } from '../client/fake_agent.js';
import released from './0.11.0/index.cjs';

const EVENTS = ['created', 'updated', 'patched', 'removed', 'custom'];
const HOUR_MS = 3_600_000;
const ON = { converge: true };

// An application that lists the events of its services as 'EVENT TEXT'.
async function application(agent, { configure = sync, ...options }) {
  const app = feathers().configure(configure({ agent, ...options }));
  const host = { app, seen: [], shown: {} };
  const services = { notes: undefined, slugs: 'slug', 'users/:user/notes': 'id', marks: 'id' };
  for (const [path, id] of Object.entries(services)) {
    app.use(path, { id, get: async () => ({}) }, { events: ['custom'] });
    for (const event of EVENTS) {
      app.service(path).on(event, (record) => {
        if (path === 'marks') host.mark = record.mark;
        else host.seen.push(`${event} ${[record].flat()[0].text}`);
        host.shown[record.id] = record.text;
      });
    }
  }
  app.on('sync-gap', () => host.seen.push('gap'));
  host.emit = (event, record, path = 'notes', params = {}) => (
    app.service(path).emit(event, record, { path, params }));
  await app.sync.ready;
  return host;
}

// An application with an agent of its own. Its events reach another one only by `deliver`.
async function open(t, options = ON) {
  const folder = await mkdtemp(join(tmpdir(), 'muster-converge-'));
  const agent = new FakeAgent(join(folder, 'agent.sock'));
  await agent.start();
  const host = await application(agent.path, options);
  t.after(async () => {
    await host.app.teardown();
    await agent.stop();
    await rm(folder, { recursive: true });
  });
  return Object.assign(host, { agent, delivered: new Map() });
}

let marks = 0;

// Resolves when `to` has handled all that `from` has emitted.
async function deliver(from, to) {
  marks += 1;
  const mark = `mark-${marks}.`;
  from.emit('custom', { mark }, 'marks');
  await until('the mark', () => from.agent.log.some(({ payload }) => payload.includes(mark)));
  const own = from.agent.log.filter(({ isCopy }) => !isCopy);
  for (const event of own.slice(to.delivered.get(from))) {
    to.agent.publish({ ...event, isCopy: true });
  }
  to.delivered.set(from, own.length);
  await until('its arrival', () => to.mark === mark);
}

function withSkew(t, ms, action) {
  const now = Date.now() + ms;
  const { mock } = t.mock.method(Date, 'now', () => now);
  action();
  mock.restore();
}

// Each host emits one event, the second one later, before it has that of the other.
async function cross(t, early, late, options = [ON, ON]) {
  const [a, b] = [await open(t, options[0]), await open(t, options[1])];
  a.emit(early[0], early[1], ...early.slice(2));
  withSkew(t, HOUR_MS, () => b.emit(late[0], late[1], ...late.slice(2)));
  await deliver(a, b);
  await deliver(b, a);
  assert.deepEqual(a.seen, [`${early[0]} old`, `${late[0]} new`]);
  return b.seen;
}

const old = (fields = { id: 1 }) => ({ ...fields, text: 'old' });
const fresh = (fields = { id: 1 }) => ({ ...fields, text: 'new' });
const route = (user) => ['users/:user/notes', { route: { user } }];
const BOTH = ['patched new', 'patched old'];

for (const late of EVENTS.slice(0, 4)) {
  test(`only an update is withheld after a later '${late}', which stays last`, async (t) => {
    for (const early of EVENTS.slice(0, 4)) {
      const rest = /updated|patched/.test(early) ? [] : [`${early} old`, `${late} new`];
      assert.deepEqual(await cross(t, [early, old()], [late, fresh()]), [`${late} new`, ...rest]);
    }
  });
}

test('each record of a batch converges separately', async (t) => {
  const options = { ...ON, batch: true };
  const [a, b] = [await open(t, options), await open(t, options)];
  a.emit('custom', old());
  a.emit('patched', old());
  a.emit('updated', old({ id: 2 }));
  a.emit('removed', old({ id: 3 }));
  withSkew(t, HOUR_MS, () => [1, 3].forEach((id) => b.emit('patched', fresh({ id }))));
  await deliver(a, b);
  await deliver(b, a);
  assert.deepEqual(b.seen.slice(2), ['custom old', 'updated old', 'removed old', 'patched new']);
  assert.equal(a.agent.log.filter(({ payload }) => payload.includes('"old"')).length, 1);
  a.emit('patched', { id: 1, text: 'last' }); // The batch has advanced this host's clock.
  await deliver(a, b);
  assert.equal(b.seen.at(-1), 'patched last');
  assert.deepEqual(a.shown, b.shown);
});

const SAME = {
  'the id 0': [[old({ id: 0 })], [fresh({ id: 0 })]],
  'an id as number and as text': [[old()], [fresh({ id: '1' })]],
  'an object as _id': [[old({ _id: { toJSON: () => 'f00d' } })], [fresh({ _id: 'f00d' })]],
  'its own id field': [[old({ slug: 'a', id: 1 }), 'slugs'], [fresh({ slug: 'a' }), 'slugs']],
  'a route': [[old(), ...route('a')], [fresh(), ...route('a')]],
};
for (const [name, [early, late]] of Object.entries(SAME)) {
  test(`a record with ${name} converges`, async (t) => {
    assert.deepEqual(await cross(t, ['patched', ...early], ['patched', ...late]), ['patched new']);
  });
}

const DIFFERENT = {
  'other ids': [[old()], [fresh({ id: 2 })]],
  'other objects as ids': [[old({ id: { a: 1 } })], [fresh({ id: { a: 2 } })]],
  'other services': [[old()], [fresh({ slug: 1 }), 'slugs']],
  'other routes': [[old(), ...route('a')], [fresh(), ...route('b')]],
  'no id': [[old({ id: null })], [fresh({ id: null })]],
  arrays: [[[old()]], [[fresh()]]],
};
for (const [name, [early, late]] of Object.entries(DIFFERENT)) {
  test(`updates with ${name} all arrive`, async (t) => {
    assert.deepEqual(await cross(t, ['patched', ...early], ['patched', ...late]), BOTH);
  });
}

test('a custom event is not withheld, and supersedes nothing', async (t) => {
  for (const [early, late] of [['custom', 'patched'], ['patched', 'custom']]) {
    assert.deepEqual(await cross(t, [early, old()], [late, fresh()]),
      [`${late} new`, `${early} old`]);
  }
});

test('a `converge` function identifies the record, and its exception loses no event', async (t) => {
  const errors = t.mock.method(console, 'error', () => {}).mock;
  const options = { converge: ({ id }, { params }) => [params.tenant.name, id] };
  const seen = (...tenants) => cross(t, ['patched', old(), 'notes', { tenant: tenants[0] }],
    ['patched', fresh(), 'notes', { tenant: tenants[1] }], [options, options]);
  assert.deepEqual(await seen({ name: 'a' }, { name: 'a' }), ['patched new']);
  assert.deepEqual(await seen({ name: 'a' }, { name: 'b' }), BOTH);
  assert.deepEqual(await seen(), BOTH);
  assert.equal(errors.callCount(), 2);
  assert.throws(() => feathers().configure(sync({ converge: 'id' })), /'converge' is "id"; use/);
});

const MIXES = {
  'without the option': [{}, {}],
  'if only the sender has the option': [ON, {}],
  'if only a sender of batches has the option': [{ ...ON, batch: true }, {}],
  'if only the receiver has the option': [{}, ON],
  'at a receiver of 0.11.0': [ON, { configure: released }],
  'from a sender of 0.11.0': [{ configure: released }, ON],
};
for (const [name, options] of Object.entries(MIXES)) {
  test(`every event arrives ${name}`, async (t) => {
    const errors = t.mock.method(console, 'error').mock;
    assert.deepEqual(await cross(t, ['patched', old()], ['patched', fresh()], options), BOTH);
    assert.equal(errors.callCount(), 0);
  });
}

test('an update wins over one that its host has received, despite clock skew', async (t) => {
  const [a, b] = [await open(t), await open(t)];
  withSkew(t, HOUR_MS, () => a.emit('patched', old()));
  await deliver(a, b);
  b.emit('patched', fresh());
  await deliver(b, a);
  for (const { seen } of [a, b]) assert.deepEqual(seen, ['patched old', 'patched new']);
});

test('a process that starts with a slow clock is sent the time', async (t) => {
  const a = await open(t);
  withSkew(t, HOUR_MS, () => a.emit('patched', old()));
  const earlier = await open(t);
  await deliver(a, earlier);
  const b = await open(t);
  b.delivered = new Map(earlier.delivered);
  await deliver(b, a);
  await deliver(a, b);
  b.emit('patched', fresh());
  await deliver(b, a);
  assert.deepEqual([a.seen, b.seen], [['patched old', 'patched new'], ['patched new']]);
});

test('equal times have the same winner on all hosts', () => {
  const stamps = ['a', 'b'].map((by) => ({ time: 1, by, record: 'r' }));
  for (const order of [stamps, [...stamps].reverse()]) {
    const versions = new Versions({}, true);
    assert.equal(order.flatMap((stamp) => versions.accept(stamp, 'patched', stamp.by)).pop(), 'b');
  }
});

test('a process remembers between one and two times its limit of records', () => {
  const versions = new Versions({}, true, { records: 10 });
  const stamp = (time, record) => ({ time, by: 'a', record });
  for (let number = 1; number <= 100; number += 1) {
    versions.observe(stamp(number, number));
    assert.ok(!versions.isTooLate(stamp(number, number)));
    versions.accept(stamp(number, number), 'patched', 'x');
    if (number <= 20) continue;
    assert.deepEqual(versions.accept(stamp(0, number - 9), 'patched', 'late'), []);
    assert.ok(versions.isTooLate(stamp(0, number - 20)));
  }
});

test('an event older than the remembered versions is delivered, followed by a gap', async (t) => {
  const [a, b] = [await open(t), await open(t)];
  a.emit('patched', old());
  const { mock } = t.mock.method(Frames.prototype, 'pack', () => []); // Sending them is slow.
  withSkew(t, HOUR_MS, () => {
    b.emit('patched', fresh());
    const large = 'x'.repeat(16 * 1024 * 1024);
    for (const id of [2, 3]) b.emit('patched', { id, large });
  });
  mock.restore();
  await deliver(a, b);
  await until('a gap', () => b.seen.includes('gap'));
  assert.deepEqual(b.seen.slice(-2), ['patched old', 'gap']);
});

test('three hosts with real agents end with the same versions', async (t) => {
  const cluster = await Cluster.start(3);
  const hosts = await Promise.all([1, 2, 3].map((at) => application(cluster.address(at), ON)));
  t.after(async () => {
    await Promise.all(hosts.map(({ app }) => app.teardown()));
    await cluster.stop();
  });
  for (let turn = 0; turn < 600; turn += 1) {
    hosts[turn % 3].emit(EVENTS[turn % 7 % 4], { id: turn % 20, text: `${turn}` });
    if (turn % 50 === 0) await new Promise(setImmediate);
  }
  for (const [mark, host] of hosts.entries()) {
    host.emit('custom', { mark }, 'marks');
    await until('the mark', () => hosts.every((each) => each.mark === mark));
  }
  for (const { shown, seen } of hosts) {
    assert.deepEqual(shown, hosts[0].shown);
    assert.ok(!seen.includes('gap'));
  }
});

test('warnings and unsaved events reach listeners, or else the log once', async (t) => {
  const logged = t.mock.method(console, 'warn', () => {}).mock;
  const [a, b] = [await open(t, {}), await open(t, {})];
  const told = [];
  a.app.on('sync-unsaved', () => told.push('unsaved'));
  const send = async (...headers) => {
    for (const header of headers) {
      Object.assign(a.agent, { header, fields: header && { unsaved: true } });
      await deliver(a, b);
    }
  };
  await send('stalled for 1 s', 'stalled for 2 s', undefined, 'stalled for 1 s', undefined);
  await until('both stalls', () => told.length === 2);
  assert.deepEqual(logged.calls.map((call) => call.arguments), [['muster: stalled for 1 s']]);
  a.app.on('sync-warning', (warning) => told.push(warning));
  await send('full', 'full', undefined);
  assert.deepEqual(told.slice(2), ['full', 'unsaved']);
  assert.equal(logged.callCount(), 1);
});
