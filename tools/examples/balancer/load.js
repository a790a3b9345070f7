// Requests at a steady rate, each on a connection of its own, as from many users. Nothing is tried
// again.

import http from 'node:http';
import { text } from 'node:stream/consumers';

import { DEADLINE_MS } from '../testing/timing.js';

const TICK_MS = 5;
// After a stall, all requests that are due would exceed the connection limit of nginx.
const PENDING_MAX = 100;

export class Load {
  sent = 0;
  failures = []; // what each said
  inARow = 0; // good answers since the last failure
  served = new Set(); // the text of each answer
  #pending = new Set();
  #timer;

  constructor(url, perSecond) {
    const start = performance.now();
    this.#timer = setInterval(() => {
      const due = (performance.now() - start) / 1000 * perSecond;
      while (this.sent < due && this.#pending.size < PENDING_MAX) {
        const request = this.#send(url).then(() => this.#pending.delete(request));
        this.#pending.add(request);
      }
    }, TICK_MS);
  }

  // Resolves when the requests that were sent so far have ended.
  async flush() {
    await Promise.all(this.#pending);
  }

  // Resolves when all requests have ended.
  async stop() {
    clearInterval(this.#timer);
    await this.flush();
  }

  async #send(url) {
    this.sent += 1;
    try {
      this.served.add(await get(url));
      this.inARow += 1;
    } catch (error) {
      this.failures.push(error.message);
      this.inARow = 0;
    }
  }
}

// The text of a good answer; anything else is an error.
export function get(url) {
  return new Promise((resolve, reject) => {
    const request = http.get(url, { agent: false, timeout: DEADLINE_MS }, (response) => {
      if (response.statusCode !== 200) reject(new Error(`status ${response.statusCode}`));
      text(response).then(resolve, reject);
    });
    request.on('timeout', () => request.destroy(new Error('no answer')));
    request.on('error', reject);
  });
}
