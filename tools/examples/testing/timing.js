// What keeps a test from failing on a busy machine: one deadline for all waits, and a retry for the
// few tests that are about timing.

import { StallMeter } from './stalls.js';

// It only ends a test that hangs. Use it for each wait, and for each timeout that must not expire.
export const DEADLINE_MS = 120_000;

const ATTEMPTS = 3;

const seconds = (ms) => `${(ms / 1000).toFixed(1)} s`;

// A crash, or a loss or duplicate that the guarantees forbid. No stall excuses it.
export class SafetyError extends Error {}

// Runs assertions about lost or duplicated data, so that `timed` does not retry their failure.
export async function neverRetried(check) {
  try {
    return await check();
  } catch (error) {
    throw new SafetyError(error.message, { cause: error });
  }
}

const crashes = [];

// Fails the test file, even if none of its tests notices the crash.
export function reportCrash(text) {
  crashes.push(text);
  console.error(text);
  if (crashes.length === 1) process.on('exit', () => { process.exitCode = 1; });
}

// Runs the part of the test `t` that depends on real time. If `body` fails, and the machine stalled
// for more than `stallMs` meanwhile, it runs again. With `disk`, a slow disk is a stall, too.
//
// `body` gets an attempt. `attempt.after(action)` registers a cleanup for its end, and
// `await attempt.begin()` discards the stalls of a setup that does not depend on time.
export async function timed(t, { stallMs, disk = false, Meter = StallMeter }, body) {
  let longest = 0;
  for (let number = 1; ; number += 1) {
    const meter = await Meter.start(disk);
    const cleanups = [];
    const earlierCrashes = crashes.length;
    try {
      return await body({ after: (action) => cleanups.unshift(action), begin: () => meter.take() });
    } catch (error) {
      const stall = await meter.take();
      if (crashes.length > earlierCrashes) throw new SafetyError(crashes.at(-1), { cause: error });
      if (stall <= stallMs || error instanceof SafetyError) throw error;
      longest = Math.max(longest, stall);
      if (number === ATTEMPTS) {
        throw new Error(`the machine stalled during all ${ATTEMPTS} attempts (longest stall: `
          + `${seconds(longest)}), so this failure is caused by the machine\n${error.message}`,
        { cause: error });
      }
      console.log(`RETRY ${t.name}: the machine stalled for ${seconds(stall)} `
        + `(attempt ${number + 1} of ${ATTEMPTS})`);
    } finally {
      await meter.stop();
      for (const action of cleanups) await action();
    }
  }
}
