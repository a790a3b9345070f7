'use strict';

// An event of Muster holds at most 64 KiB, so a larger message travels in several frames.
//
// A frame is a line of JSON, `{from, number, first, last, isText}`, and then a part of the message.
// `from` is the process that sends. It counts its frames; `first` to `last` are those of a message.
// A message of one frame leaves these two out. Packages before 0.10.0 read that, too.
//
// With the option `converge`, the line also has a `stamp` (see versions.cjs), which older packages
// ignore. A stamp without a message has the number 0, so they skip its frame as a repeated one.

const { randomBytes } = require('node:crypto');

const PART_BYTES = 60_000;
const SENDERS_MAX = 10_000;

module.exports = class Frames {
  stamp; // of the frame that was unpacked last, if another process has sent it
  #self = randomBytes(9).toString('base64url');
  #start = `{"from":"${this.#self}",`; // of each own frame
  #latest; // the `from` of the last frame
  #sent = 0;
  #senders = new Map(); // by `from`: its newest frame, and the parts of an unfinished message

  /** @returns {string} the start of each frame of this process, and of no other frame */
  get ownPrefix() {
    return this.#start;
  }

  // `message`: a text or bytes.
  pack(message, stamp) {
    const isText = typeof message === 'string';
    // Text is cheaper than bytes, which need base64. But the agent refuses half a surrogate pair.
    if (isText && message.length * 3 <= PART_BYTES && !/\p{Surrogate}/u.test(message)) {
      this.#sent += 1;
      const more = stamp ? `,"stamp":${JSON.stringify(stamp)}` : '';
      return [`${this.#start}"number":${this.#sent},"isText":1${more}}\n${message}`];
    }
    const bytes = Buffer.from(message);
    const first = this.#sent + 1;
    const last = this.#sent + Math.max(Math.ceil(bytes.length / PART_BYTES), 1);
    const frames = [];
    while (this.#sent < last) {
      const start = frames.length * PART_BYTES;
      this.#sent += 1;
      const head = JSON.stringify(
        { from: this.#self, number: this.#sent, first, last, isText, stamp });
      const part = bytes.subarray(start, start + PART_BYTES);
      frames.push(Buffer.concat([Buffer.from(`${head}\n`), part]));
    }
    return frames;
  }

  packStamp(stamp) {
    return [`${this.#start}"number":0,"stamp":${JSON.stringify(stamp)}}\n`];
  }

  // Returns a message when its last frame arrives. Ignores own frames, and those that come twice.
  unpack(frame) {
    this.stamp = undefined;
    const isString = typeof frame === 'string';
    if (isString && frame.startsWith(this.#start)) return undefined;
    const whole = isString ? frame : Buffer.from(frame);
    const end = whole.indexOf('\n');
    const head = JSON.parse(whole.slice(0, end));
    const { from, number, first = number, last = number, isText } = head;
    if (from !== this.#self && Number.isSafeInteger(head.stamp?.time)) this.stamp = head.stamp;
    const sender = this.#senders.get(from) ?? { number: 0, parts: [] };
    if (from === this.#self || number <= sender.number) return undefined;
    const part = whole.slice(end + 1);
    const continues = number > first && number === sender.number + 1;
    const parts = continues ? [...sender.parts, part] : [part];
    this.#remember(from, { number, parts: number < last ? parts : [] });
    // If its first frames were lost, a message is incomplete.
    if (number < last || parts.length <= last - first) return undefined;
    if (isText && isString && first === last) return part;
    const message = Buffer.concat(parts.map((each) => Buffer.from(each)));
    return isText ? message.toString() : message;
  }

  // Keeps the senders in the order of their last use, and forgets the oldest.
  #remember(from, sender) {
    if (from !== this.#latest) this.#senders.delete(from);
    this.#latest = from;
    this.#senders.set(from, sender);
    if (this.#senders.size > SENDERS_MAX) this.#senders.delete(this.#senders.keys().next().value);
  }
};
