'use strict';

// An event of Muster holds at most 64 KiB, so a larger message travels in several frames.
//
// A frame is a line of JSON, `{from, number, first, last, isText}`, and then a part of the message.
// `from` is the process that sends. It counts its frames; `first` to `last` are those of a message.
// A message of one frame leaves these two out. Packages before 0.10.0 read that, too.
//
// With the option `converge`, the line also has a `stamp` (see versions.cjs), which older packages
// ignore. A stamp without a message has the number 0, so they skip its frame as a repeated one.
//
// A batch is one frame with several messages, which are all text or all bytes. Its line has
// `entries`, with `[size in bytes, stamp or 0, repeat or 0]` for each message (see repeats.cjs),
// and ends with BATCH_MARK. The mark is not JSON, so packages before 1.1.0 log an error instead of
// deserializing a batch as one message.

const { randomBytes } = require('node:crypto');

const { restoreRepeat } = require('./repeats.cjs');

const PART_BYTES = 60_000;
const SENDERS_MAX = 10_000;
const BATCH_MARK = ' batch';

const isStamp = (stamp) => Number.isSafeInteger(stamp?.time);

module.exports = class Frames {
  static PART_BYTES = PART_BYTES;

  stamp; // of the frame that was unpacked last, if another process has sent it
  #entries; // of that frame, if it is a batch
  #self = randomBytes(9).toString('base64url');
  #start = `{"from":"${this.#self}",`; // of each own frame
  #latest; // the `from` of the last frame
  #sent = 0;
  #senders = new Map(); // by `from`: its newest frame, and the parts of an unfinished message

  /** @param {string} text */
  static isWellFormed(text) {
    return !/\p{Surrogate}/u.test(text);
  }

  /** @returns {string} the start of each frame of this process, and of no other frame */
  get ownPrefix() {
    return this.#start;
  }

  // `message`: a text or bytes.
  pack(message, stamp) {
    const isText = typeof message === 'string';
    // Text is cheaper than bytes, which need base64. But the agent refuses half a surrogate pair.
    if (isText && Buffer.byteLength(message) <= PART_BYTES && Frames.isWellFormed(message)) {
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

  /** @param {{part: string | Buffer, entry: string}[]} items at most PART_BYTES in total */
  packBatch(items) {
    const parts = items.map(({ part }) => part);
    const isText = typeof parts[0] === 'string';
    this.#sent += 1;
    const head = `${this.#start}"number":${this.#sent},"isText":${Number(isText)},`
      + `"entries":[${items.map(({ entry }) => entry).join()}]}${BATCH_MARK}\n`;
    return [isText ? head + parts.join('') : Buffer.concat([Buffer.from(head), ...parts])];
  }

  packStamp(stamp) {
    return [`${this.#start}"number":0,"stamp":${JSON.stringify(stamp)}}\n`];
  }

  /** @returns {{data?: string | Buffer, stamp?: object}[]} the contents of any kind of frame */
  unpackAll(frame) {
    const data = this.unpack(frame);
    if (data === undefined || !this.#entries) return [{ data, stamp: this.stamp }];
    const bytes = Buffer.from(data);
    let end = 0;
    // Each message is a copy, because a slice that `converge` remembers would retain the batch.
    return this.#entries.map(([size, stamp, repeat]) => {
      const start = end;
      end += size;
      return {
        data: typeof data === 'string'
          ? restoreRepeat(bytes.toString('utf8', start, end), repeat)
          : Buffer.from(bytes.subarray(start, end)),
        stamp: isStamp(stamp) ? stamp : undefined,
      };
    });
  }

  // Returns a message when its last frame arrives. Ignores own frames, and those that come twice.
  unpack(frame) {
    this.stamp = undefined;
    const isString = typeof frame === 'string';
    if (isString && frame.startsWith(this.#start)) return undefined;
    const whole = isString ? frame : Buffer.from(frame);
    const end = whole.indexOf('\n');
    const line = whole.slice(0, end).toString();
    const head = JSON.parse(line.endsWith(BATCH_MARK) ? line.slice(0, -BATCH_MARK.length) : line);
    this.#entries = head.entries;
    const { from, number, first = number, last = number, isText } = head;
    if (from !== this.#self && isStamp(head.stamp)) this.stamp = head.stamp;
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
