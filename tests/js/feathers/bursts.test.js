// Many records in a row, between two applications with a real agent each.

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';

import { feathers } from '@feathersjs/feathers';
import sync from 'feathers-sync-muster';

import { Cluster, until } from '../../../tools/examples/testing/cluster.js';
import { DEADLINE_MS, neverRetried, timed } from '../../../tools/examples/testing/timing.js';
import released from './0.9.0/index.cjs';
import syncOf1 from './1.0.0/index.cjs';

const batching = (options) => sync({ ...options, batch: true });

let cluster;
before(async () => { cluster = await Cluster.start(2); });
after(() => cluster?.stop());

async function pair(t, sender = sync, receiver = sync) {
  const key = `test-${Math.random()}`;
  const [here, there] = [sender, receiver].map((configure, at) => feathers()
    .configure(configure({ agent: cluster.address(at + 1), key }))
    .use('notes', { create: async (note) => note }));
  t.after(() => Promise.all([here.teardown(), there.teardown()]));
  const heard = [];
  there.service('notes').on('created', ({ id }) => heard.push(id));
  for (const app of [here, there]) app.on('sync-gap', () => heard.push('gap'));
  await Promise.all([here.sync.ready, there.sync.ready]);
  const arrive = async (count) => {
    await until(`${count} records`, () => heard.length >= count);
    assert.deepEqual(heard, Array.from({ length: count }, (_, id) => id));
  };
  return { here, notes: here.service('notes'), heard, arrive };
}

const VERSIONS = {
  'this version': [10_000, sync, sync],
  batches: [10_000, batching, sync],
  'a receiver of 1.0.0': [100, sync, syncOf1],
  'a sender of 1.0.0': [100, syncOf1, batching],
  'a receiver of 0.9.0': [3_000, sync, released],
  'a sender of 0.9.0': [100, released, sync],
};
for (const [name, [count, ...versions]] of Object.entries(VERSIONS)) {
  test(`a loop of calls arrives in order with ${name}`, async (t) => {
    const { notes, arrive } = await pair(t, ...versions);
    const warn = t.mock.method(console, 'warn');
    for (let id = 0; id < count; id += 1) {
      await notes.create({ id, text: '\u20ac\0\uffff'.repeat(id % 1_000 === 7 ? 10_000 : 1) });
    }
    await arrive(count);
    const warnings = warn.mock.calls.map((call) => call.arguments).join();
    assert.doesNotMatch(warnings, /lost the connection/);
  });
}

for (const [mode, sender] of [['', sync], [' (batch)', batching]]) {
  test(`records are sent even while the caller loops without I/O${mode}`, async (t) => {
    const { notes, heard, arrive } = await pair(t, sender);
    let id = 0;
    const end = Date.now() + DEADLINE_MS;
    for (; heard.length === 0 && Date.now() < end; id += 1) await notes.create({ id });
    assert.notEqual(heard.length, 0);
    await arrive(id);
  });

  test(`teardown waits for the records of a bulk call${mode}`, async (t) => {
    const errors = t.mock.method(console, 'error').mock;
    // A teardown gives up if the agent accepts no event for 2 s.
    await timed(t, { stallMs: 1_000, disk: true }, async (attempt) => {
      const { here, notes, arrive } = await pair(attempt, sender);
      errors.resetCalls();
      await notes.create(Array.from({ length: 3_000 }, (_, id) => ({ id })));
      await here.teardown();
      assert.deepEqual(errors.calls.map((call) => call.arguments.join(' ')), []);
      await neverRetried(() => arrive(3_000));
    });
  });

  test(`if the agent dies in a burst, calls go on, and records arrive once${mode}`, async (t) => {
    const { notes, arrive } = await pair(t, sender);
    for (let id = 0; id < 4_000; id += 1) {
      await notes.create({ id });
      if (id === 2_000) await cluster.kill(1);
    }
    await cluster.startAgent(1);
    await arrive(4_000);
  });
}
