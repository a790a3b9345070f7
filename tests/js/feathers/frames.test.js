import assert from 'node:assert/strict';
import { test } from 'node:test';

import Frames from '../../../src/js/feathers/frames.cjs';
import ReleasedFrames from './0.9.0/frames.cjs';
import FramesOf11 from './0.11.0/frames.cjs';

const LARGE = '\u20ac'.repeat(60_000); // 3 bytes each

test('messages of any size arrive as they were sent', () => {
  const here = new Frames();
  const there = new Frames();
  for (const message of ['', '{"a":1}', LARGE, Buffer.from([0, 255, 10]), 'x'.repeat(60_000)]) {
    const frames = here.pack(message);
    assert.ok(frames.every((frame) => frame.length <= 64 * 1024));
    const arrived = frames.map((frame) => there.unpack(frame));
    assert.ok(Buffer.from(message).equals(Buffer.from(arrived.at(-1))));
    assert.equal(typeof arrived.pop(), typeof message);
    assert.ok(arrived.every((each) => each === undefined));
  }
});

test('own frames and repeated frames are ignored', () => {
  const here = new Frames();
  const there = new Frames();
  const [frame] = here.pack('a');
  assert.equal(here.unpack(frame), undefined);
  assert.equal(there.unpack(frame), 'a');
  assert.equal(there.unpack(frame), undefined);
});

test('a message that lost a frame is dropped, and the next one arrives', () => {
  const here = new Frames();
  const there = new Frames();
  for (const lost of [[0], [1], [2], [0, 1, 2]]) {
    const frames = here.pack(LARGE).filter((_, index) => !lost.includes(index));
    for (const frame of frames) assert.equal(there.unpack(frame), undefined);
  }
  assert.ok(here.pack(LARGE).map((frame) => there.unpack(frame)).pop() === LARGE);
});

// A reader gets valid UTF-8 as text, and other bytes as they are.
function carried(frame) {
  const bytes = Buffer.from(frame);
  return Buffer.from(bytes.toString()).equals(bytes) ? bytes.toString() : new Uint8Array(bytes);
}

const PAIRS = {
  'this version': [Frames, Frames],
  'a sender of 0.9.0': [ReleasedFrames, Frames],
  'a receiver of 0.9.0': [Frames, ReleasedFrames],
};
for (const [name, [Sender, Receiver]] of Object.entries(PAIRS)) {
  test(`each message arrives once with ${name}`, () => {
    const here = new Sender();
    const there = new Receiver();
    const messages = ['', 'a\nb', '\u20ac'.repeat(20_000), LARGE, `.${LARGE}`, '\u{1f600}',
      Buffer.from('text'), Buffer.from([255, 10]), 'x'.repeat(60_000), 'last'];
    const frames = messages.flatMap((message) => here.pack(message)).map(carried);
    const arrived = [...frames, ...frames].map((frame) => there.unpack(frame));
    assert.deepEqual(arrived.filter((each) => each !== undefined), messages);
  });
}

for (const Receiver of [Frames, FramesOf11, ReleasedFrames]) {
  test('stamps change no message, and only this version reads them', () => {
    const here = new Frames();
    const there = new Receiver();
    const stamp = { time: 7, by: 'a', record: 'b' };
    for (const message of ['a', LARGE, Buffer.from([255]), undefined, 'b']) {
      const frames = message ? here.pack(message, stamp) : here.packStamp(stamp);
      assert.deepEqual(frames.map((frame) => there.unpack(carried(frame))).pop(), message);
      assert.deepEqual(there.stamp, Receiver === Frames ? stamp : undefined);
    }
  });
}

test('a small message is text with a short head, unless the agent would refuse that', () => {
  const here = new Frames();
  assert.match(here.pack('a')[0], /^.{40,50}\na$/);
  assert.equal(typeof here.pack('x'.repeat(60_000))[0], 'string');
  assert.ok(Buffer.isBuffer(here.pack('\ud800')[0]));
});
