'use strict';

// The option `batch`: collects the messages of one turn of the event loop in shared frames.

const { PART_BYTES, isWellFormed } = require('./frames.cjs');
const { omitRepeat } = require('./repeats.cjs');

const FULL_BYTES = 50_000; // a batch of this size is sent before the turn ends

module.exports = class Batcher {
  #frames;
  #outbox;
  #isEnabled;
  #items = [];
  #bytes = 0; // of the messages and their entries in the header
  #immediate;

  /**
   * @param {import('./frames.cjs')} frames
   * @param {import('./outbox.cjs')} outbox
   * @param {boolean} isEnabled if false, each message goes to the outbox immediately
   */
  constructor(frames, outbox, isEnabled = false) {
    if (typeof isEnabled !== 'boolean') {
      throw new TypeError("feathers-sync-muster: the option 'batch' is "
        + `${JSON.stringify(isEnabled)}; use true or false`);
    }
    this.#frames = frames;
    this.#outbox = outbox;
    this.#isEnabled = isEnabled;
  }

  /**
   * @param {string | Uint8Array} message
   * @param {import('./versions.cjs').Stamp} [stamp]
   */
  add(message, stamp) {
    const isText = typeof message === 'string';
    if (!this.#isEnabled || (isText && !isWellFormed(message))) {
      this.#flush();
      this.#outbox.push(this.#frames.pack(message, stamp));
      return;
    }
    const data = isText ? message : Buffer.from(message); // A serializer may reuse its buffer.
    const [part, repeat] = isText ? omitRepeat(data) : [data];
    const size = Buffer.byteLength(part);
    const entry = JSON.stringify([size, stamp ?? 0, repeat ?? 0]);
    const bytes = size + entry.length + 1;
    const fits = this.#bytes + bytes <= PART_BYTES && typeof data === typeof this.#items[0]?.data;
    if (!fits) this.#flush();
    this.#items.push({ data, stamp, part, entry });
    this.#bytes += bytes;
    if (this.#bytes >= FULL_BYTES) this.#flush();
    else this.#immediate ??= setImmediate(() => this.#flush());
  }

  /** Stops batching, so that the outbox also waits for messages that are added while it closes. */
  close() {
    this.#isEnabled = false;
    this.#flush();
  }

  #flush() {
    const items = this.#items;
    if (items.length === 0) return;
    clearImmediate(this.#immediate);
    [this.#items, this.#bytes, this.#immediate] = [[], 0, undefined];
    const [{ data, stamp }] = items;
    this.#outbox.push(
      items.length === 1 ? this.#frames.pack(data, stamp) : this.#frames.packBatch(items));
  }
};
