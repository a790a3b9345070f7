'use strict';

const BYTES_MAX = 64 * 1024 * 1024;

// Sends payloads one after the other. They wait while `send` waits for the agent.
module.exports = class Outbox {
  #send;
  #onError;
  #bytesMax;
  #waiting = [];
  #bytes = 0;
  #work = null;

  constructor(send, onError, bytesMax = BYTES_MAX) {
    this.#send = send;
    this.#onError = onError;
    this.#bytesMax = bytesMax;
  }

  push(payloads) {
    for (const payload of payloads) {
      this.#waiting.push(payload);
      this.#bytes += payload.length;
    }
    if (this.#bytes > this.#bytesMax) {
      this.#onError(new Error(`${this.#waiting.length} events waited for the agent, and are lost`));
      // An empty payload tells the others.
      this.#waiting = [Buffer.alloc(0)];
      this.#bytes = 0;
    }
    this.#work ??= this.#run();
  }

  // Resolves when nothing waits.
  async flush() {
    await this.#work;
  }

  async #run() {
    while (this.#waiting.length > 0) {
      const payload = this.#waiting.shift();
      this.#bytes -= payload.length;
      try {
        await this.#send(payload);
      } catch (error) {
        this.#onError(error);
      }
    }
    this.#work = null;
  }
};
