'use strict';

// An event of Muster holds at most 64 KiB, so a larger message travels in several frames.
//
// A frame is a line of JSON, `{from, number, first, last, isText}`, and then a part of the message.
// `from` is the process that sends. It counts its frames; `first` to `last` are those of a message.

const { randomUUID } = require('node:crypto');

const PART_BYTES = 60_000;
const SENDERS_MAX = 10_000;

module.exports = class Frames {
  #self = randomUUID();
  #sent = 0;
  #senders = new Map(); // by `from`: its newest frame, and the parts of an unfinished message

  // `message`: a text or bytes.
  pack(message) {
    const bytes = Buffer.from(message);
    const isText = typeof message === 'string';
    const first = this.#sent + 1;
    const last = this.#sent + Math.max(Math.ceil(bytes.length / PART_BYTES), 1);
    const frames = [];
    while (this.#sent < last) {
      const start = frames.length * PART_BYTES;
      this.#sent += 1;
      const head = JSON.stringify({ from: this.#self, number: this.#sent, first, last, isText });
      const part = bytes.subarray(start, start + PART_BYTES);
      frames.push(Buffer.concat([Buffer.from(`${head}\n`), part]));
    }
    return frames;
  }

  // Returns a message when its last frame arrives. Ignores own frames, and those that come twice.
  unpack(frame) {
    const bytes = Buffer.from(frame);
    const end = bytes.indexOf('\n');
    const { from, number, first, last, isText } = JSON.parse(bytes.subarray(0, end));
    const sender = this.#senders.get(from) ?? { number: 0, parts: [] };
    if (from === this.#self || number <= sender.number) return undefined;
    const continues = number > first && number === sender.number + 1;
    const parts = [...(continues ? sender.parts : []), bytes.subarray(end + 1)];
    this.#remember(from, { number, parts: number < last ? parts : [] });
    // If its first frames were lost, a message is incomplete.
    if (number < last || parts.length <= last - first) return undefined;
    const message = Buffer.concat(parts);
    return isText ? message.toString() : message;
  }

  // Keeps the senders in the order of their last use, and forgets the oldest.
  #remember(from, sender) {
    this.#senders.delete(from);
    this.#senders.set(from, sender);
    if (this.#senders.size > SENDERS_MAX) this.#senders.delete(this.#senders.keys().next().value);
  }
};
