'use strict';

const { setImmediate: nextTurn } = require('node:timers/promises');

const MIB = 1024 * 1024;

// A character of a text counts as one byte.
const LIMITS = {
  turnBytes: MIB / 32, // after so many, a caller lets the process do its I/O
  sendingBytes: MIB, // that the client holds: enough for its next batch
  holdBytes: 4 * MIB, // above this, callers wait for the agent
  holdMs: 100, // but none for longer
  awayBytes: 64 * MIB, // above this, events are lost if the agent is away
  bytes: 256 * MIB, // and above this in any case; one bulk call can emit that many at once
  closeMs: 2_000, // without progress
};

// Holds payloads until the agent has them. `send` must keep the order of calls that overlap.
module.exports = class Outbox {
  onUnsaved = () => {}; // called when the agent begins to accept events without storing them
  #send;
  #onError;
  #limits;
  #newer = []; // payloads that wait, oldest first
  #older = []; // those before them, oldest last
  #waitingBytes = 0;
  #sending = 0;
  #sendingBytes = 0;
  #turnBytes = 0;
  #answers = 0;
  #isAgentAway = false;
  #isUnsaved = false;
  #sleepers = new Set();

  constructor(send, onError, limits = {}) {
    this.#send = send;
    this.#onError = onError;
    this.#limits = { ...LIMITS, ...limits };
  }

  push(payloads) {
    for (const payload of payloads) {
      this.#newer.push(payload);
      this.#waitingBytes += payload.length;
      this.#turnBytes += payload.length;
    }
    if (this.#waitingBytes > (this.#isAgentAway ? this.#limits.awayBytes : this.#limits.bytes)) {
      this.#onError(new Error(`${this.#drop()} events were lost while waiting for the agent`));
      this.#newer.push(''); // An empty payload tells the others.
    }
    this.#fill();
  }

  // A caller awaits this after it has pushed. Otherwise, a loop of calls that need no I/O would
  // never let the process talk to the agent.
  pace() {
    if (this.#isFull()) return this.#sleep(this.#limits.holdMs, () => !this.#isFull());
    if (this.#turnBytes < this.#limits.turnBytes) return undefined;
    return nextTurn().then(() => { this.#turnBytes = 0; });
  }

  // It counts as away until it takes an event.
  noteAgentAway() {
    this.#isAgentAway = true;
    this.#wake();
  }

  // Resolves when the agent has all payloads, or takes no more.
  async close() {
    for (let answers; this.#sending > 0 && answers !== this.#answers;) {
      answers = this.#answers;
      await this.#sleep(this.#limits.closeMs, () => this.#sending === 0);
    }
    const left = this.#drop() + this.#sending;
    if (left > 0) this.#onError(new Error(`the application is exiting with ${left} unsent events`));
  }

  #isFull() {
    return this.#waitingBytes > this.#limits.holdBytes && !this.#isAgentAway;
  }

  #drop() {
    const count = this.#older.length + this.#newer.length;
    this.#older = [];
    this.#newer = [];
    this.#waitingBytes = 0;
    return count;
  }

  #fill() {
    while (this.#sendingBytes < this.#limits.sendingBytes) {
      if (this.#older.length === 0) {
        if (this.#newer.length === 0) return;
        [this.#older, this.#newer] = [this.#newer.reverse(), this.#older];
      }
      const payload = this.#older.pop();
      const { length } = payload;
      this.#waitingBytes -= length;
      this.#sending += 1;
      this.#sendingBytes += length;
      this.#send(payload).then((sent) => {
        this.#onAnswer(length);
        if (Boolean(sent?.unsaved) !== this.#isUnsaved) this.#toggleUnsaved();
      }, (error) => {
        this.#onError(error);
        this.#onAnswer(length);
      });
    }
  }

  #toggleUnsaved() {
    this.#isUnsaved = !this.#isUnsaved;
    try {
      if (this.#isUnsaved) this.onUnsaved();
    } catch (error) {
      this.#onError(error);
    }
  }

  #onAnswer(bytes) {
    this.#isAgentAway = false;
    this.#answers += 1;
    this.#sending -= 1;
    this.#sendingBytes -= bytes;
    this.#fill();
    if (!this.#isFull()) this.#wake();
  }

  #sleep(ms, isOver) {
    return new Promise((resolve) => {
      const end = () => {
        clearTimeout(timer);
        this.#sleepers.delete(sleeper);
        resolve();
      };
      const timer = setTimeout(end, ms);
      const sleeper = { isOver, end };
      this.#sleepers.add(sleeper);
    });
  }

  #wake() {
    for (const { isOver, end } of this.#sleepers) if (isOver()) end();
  }
};
