// What registrations and resolvers share: their access to the agent, and their retry loop.

import { setTimeout as sleep } from 'node:timers/promises';

import { MusterError, PASSING } from './client.js';

const RETRY_MS = { transient: 200, rejected: 1_000 };
const MAX_DURATION_MS = 3_600_000;

/**
 * The private methods of a client.
 * @typedef {object} Connection
 * @property {(method: string, path: string, options: object) => Promise<object>} call
 * @property {(method: string, path: string, options: object) => AsyncIterable<string>} read
 * @property {(kind: string, warning?: string) => void} warn
 * @property {(error: MusterError, attempt: number) => void} onRetry
 */

/** @param {MusterError} error */
export function isTransient(error) {
  return PASSING.has(error.code) || error.cause === 'service_held';
}

/**
 * Repeats `attempt` until `signal` aborts. It never rejects, and does not keep the process alive.
 * @param {Connection} connection
 * @param {AbortSignal} signal
 * @param {(onSuccess: () => void) => Promise<void>} attempt
 * @param {(error: MusterError) => void} onError
 */
export async function repeat(connection, signal, attempt, onError) {
  let failures = 0;
  let lastRejection;
  while (!signal.aborted) {
    try {
      await attempt(() => { failures = 0; });
    } catch (error) {
      if (!signal.aborted) onError(error);
      if (signal.aborted) return;
      // Only the first failure is printed by default, and an outage must not hide a rejection.
      const rejection = PASSING.has(error.code) ? undefined : error.code;
      failures = rejection === lastRejection ? failures + 1 : 1;
      lastRejection = rejection;
      try {
        connection.onRetry(error, failures);
      } catch (thrown) {
        console.error('muster: onRetry failed:', thrown);
      }
      const delay = isTransient(error) ? RETRY_MS.transient : RETRY_MS.rejected;
      await sleep(error.retryAfter || delay, undefined, { ref: false });
    }
  }
}

/**
 * Waits up to `ms` for background work, and keeps the process alive in the meantime.
 * @param {Promise<void>} work
 * @param {number} ms
 * @param {AbortSignal} [signal]
 */
export async function waitFor(work, ms, signal) {
  let stop;
  const stopped = new Promise((resolve) => { stop = resolve; });
  const timer = setTimeout(stop, signal?.aborted ? 0 : ms);
  signal?.addEventListener('abort', stop);
  await Promise.race([work, stopped]);
  clearTimeout(timer);
  signal?.removeEventListener('abort', stop);
  signal?.throwIfAborted();
}

/** @param {string} name */
export function checkName(name) {
  if (typeof name === 'string' && /^[\w.-]+$/.test(name)) return;
  throw new MusterError('bad_request', `'${name}' is not a service name`,
    { hint: "use only letters, digits, '-', '.' and '_'" });
}

/**
 * @param {string} option
 * @param {number} ms
 * @param {number} min
 */
export function checkDuration(option, ms, min) {
  if (typeof ms === 'number' && ms >= min && ms <= MAX_DURATION_MS) return;
  throw new MusterError('bad_request', `'${ms}' is not a valid value for ${option}`,
    { hint: `pass a number of milliseconds from ${min} to ${MAX_DURATION_MS}` });
}
