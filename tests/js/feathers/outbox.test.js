import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';

import Outbox from '../../../src/js/feathers/outbox.cjs';

const HOUR = 3_600_000;

// An outbox whose agent takes a payload only when the test says so.
function open(limits) {
  const [sent, answers, errors] = [[], [], []];
  const outbox = new Outbox((payload) => new Promise((resolve, reject) => {
    sent.push(payload);
    answers.push({ resolve, reject });
  }), (error) => errors.push(error.message), { sendingBytes: 1, ...limits });
  const take = async (count) => {
    for (let done = 0; done < count; done += 1) {
      answers.shift().resolve();
      await nextTurn();
    }
  };
  return { outbox, sent, answers, errors, take };
}

test('payloads are sent concurrently up to a limit, in order, even after an error', async () => {
  const { outbox, sent, answers, errors, take } = open({ sendingBytes: 3 });
  outbox.push([...'abcde']);
  assert.equal(sent.join(''), 'abc');
  answers.shift().reject(new Error('refused'));
  await nextTurn();
  outbox.push([...'fg']);
  await take(3);
  assert.deepEqual([sent.join(''), errors], ['abcdefg', ['refused']]);
});

for (const [name, limits] of [['away', { awayBytes: 10 }], ['slow', { awayBytes: 1, bytes: 10 }]]) {
  test(`if too much waits for an agent that is ${name}, the others are told`, async () => {
    const { outbox, sent, errors, take } = open(limits);
    if (name === 'away') outbox.noteAgentAway();
    for (const payload of ['first', 'second', 'third', 'fourth']) outbox.push([payload]);
    await take(3);
    assert.deepEqual(sent, ['first', '', 'fourth']);
    assert.deepEqual(errors, ['2 events were lost while waiting for the agent']);
  });
}

test('pace() yields to the event loop after enough bytes were pushed', async () => {
  const { outbox } = open({ turnBytes: 3 });
  outbox.push(['ab']);
  assert.equal(outbox.pace(), undefined);
  outbox.push(['c']);
  let hasTurned = false;
  setImmediate(() => { hasTurned = true; });
  await outbox.pace();
  assert.ok(hasTurned);
  assert.equal(outbox.pace(), undefined);
});

test('pace() blocks while the backlog is large, unless the agent is unreachable', async () => {
  const { outbox, take } = open({ holdBytes: 1, holdMs: HOUR });
  outbox.push([...'abcd']);
  let isHeld = true;
  outbox.pace().then(() => { isHeld = false; });
  await take(1);
  assert.ok(isHeld);
  await take(1);
  assert.ok(!isHeld);

  outbox.push([...'efg']);
  const held = outbox.pace();
  outbox.noteAgentAway();
  await held;
  assert.equal(outbox.pace(), undefined);
  await take(1);
  const heldAgain = outbox.pace();
  assert.ok(heldAgain);
  await take(2);
  await heldAgain;
});

test('an unresponsive agent blocks pace() and close() only until their timeouts', async () => {
  const { outbox, errors } = open({ holdBytes: 1, holdMs: 1, closeMs: 1 });
  outbox.push([...'abc']);
  await outbox.pace();
  await outbox.close();
  assert.deepEqual(errors, ['the application is exiting with 3 unsent events']);
});

test('close() waits until the agent has accepted all payloads', async () => {
  const { outbox, sent, errors, take } = open({ closeMs: HOUR });
  outbox.push([...'abc']);
  await Promise.all([outbox.close(), take(3)]);
  assert.deepEqual([sent.join(''), errors], ['abc', []]);
});
