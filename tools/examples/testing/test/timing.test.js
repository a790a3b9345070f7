// The retry of timing tests, and the meter that decides on it.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { test } from 'node:test';
import { promisify } from 'node:util';

import { StallMeter } from '../stalls.js';
import { neverRetried, timed } from '../timing.js';

// Runs a body that fails `failures` times, with a meter that reports `stalls` in turn.
async function run(t, stalls, failures, setUp = () => {}) {
  const log = t.mock.method(console, 'log', () => {});
  const Meter = { start: () => ({ take: () => stalls.shift(), stop() {} }) };
  const steps = [];
  let count = 0;
  const result = await timed({ name: 'a test' }, { stallMs: 500, Meter }, async (attempt) => {
    count += 1;
    steps.push('run');
    attempt.after(() => steps.push('clean up'));
    await setUp(attempt);
    if (count <= failures) throw new Error('too late');
    return 'passed';
  }).catch(({ message }) => message);
  return { result, steps, printed: log.mock.calls.map((call) => call.arguments[0]) };
}

const ONCE = ['run', 'clean up'];

test('an attempt that passes is final, even after a stall', async (t) => {
  assert.deepEqual(await run(t, [9_000], 0), { result: 'passed', steps: ONCE, printed: [] });
});

test('a failure without a stall above the limit is final', async (t) => {
  assert.deepEqual(await run(t, [500], 1), { result: 'too late', steps: ONCE, printed: [] });
});

test('a stall during the setup causes no retry', async (t) => {
  assert.deepEqual(await run(t, [9_000, 0], 1, (attempt) => attempt.begin()),
    { result: 'too late', steps: ONCE, printed: [] });
});

test('a failure during a stall is reported, cleaned up and retried', async (t) => {
  assert.deepEqual(await run(t, [2_300], 1), {
    result: 'passed',
    steps: [...ONCE, ...ONCE],
    printed: ['RETRY a test: the machine stalled for 2.3 s (attempt 2 of 3)'],
  });
});

test('the third stall fails the test, and names the machine as the cause', async (t) => {
  const { result, steps, printed } = await run(t, [600, 2_300, 700], 3);
  assert.equal(result, 'the machine stalled during all 3 attempts (longest stall: 2.3 s), '
    + 'so this failure is caused by the machine\ntoo late');
  assert.deepEqual([steps.length, printed.length], [6, 2]);
});

test('the meter reports a time in which its process did not run', async (t) => {
  const meter = await StallMeter.start(true);
  t.after(() => meter.stop());
  // The stop takes effect only when the process next runs, so the script waits for that.
  await promisify(execFile)('sh', ['-c', `kill -STOP $PPID
    for _ in $(seq 1000); do
      grep -h ^State /proc/$PPID/task/*/status | grep -qv stopped || break
      sleep 0.01
    done
    sleep 0.6; kill -CONT $PPID`]);
  assert.ok(await meter.take() > 300);
});

test('a lost event is final despite a stall', async (t) => {
  const lose = () => neverRetried(() => assert.fail('lost'));
  assert.deepEqual(await run(t, [9_000], 0, lose), { result: 'lost', steps: ONCE, printed: [] });
});

// Node stands in for the agent. The script runs in another process, because it must fail.
for (const [name, crash] of Object.entries({
  'a fatal signal': 'process.kill(process.pid, "SIGBUS")',
  'a sanitizer report': 'console.error("==1==ERROR: AddressSanitizer: SEGV"); process.exit(1)',
})) {
  test(`${name} is not retried, and fails a script that ignores it`, async () => {
    const script = `
      import { start } from '${new URL('../cluster.js', import.meta.url)}';
      import { timed } from '${new URL('../timing.js', import.meta.url)}';
      const Meter = { start: () => ({ take: () => 9000, stop() {} }) };
      await timed({}, { stallMs: 1, Meter }, async () => {
        console.log('attempt');
        await start(process.execPath, ['-e', '${crash}'], /never/);
      }).catch(() => {});`;
    const ended = promisify(execFile)(process.execPath, ['--input-type=module', '-e', script],
      { env: { ...process.env, MUSTER_PROGRAM: process.execPath } });
    await assert.rejects(ended, { code: 1, stdout: 'attempt\n', stderr: /has crashed/ });
  });
}
