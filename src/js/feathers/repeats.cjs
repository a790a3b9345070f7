'use strict';

// A message holds its record twice, as `data` and as `context.result`. A batch omits the second
// copy. This is lossless for the text of any serializer, because only an exact copy is omitted.

const [DATA, CONTEXT, RESULT] = ['"data":', ',"context":{"path":', '"result":'];

/** @typedef {[start: number, end: number, at: number]} Repeat positions in UTF-16 code units */

/** @type {(text: string) => [rest: string, repeat?: Repeat]} */
exports.omitRepeat = (text) => {
  const data = text.indexOf(DATA);
  const end = text.indexOf(CONTEXT, data);
  const result = text.indexOf(RESULT, end);
  if (data < 0 || end < 0 || result < 0) return [text];
  const [start, at] = [data + DATA.length, result + RESULT.length];
  const after = at + end - start;
  if (text.slice(start, end) !== text.slice(at, after)) return [text];
  return [text.slice(0, at) + text.slice(after), [start, end, at]];
};

/** @type {(rest: string, repeat?: Repeat) => string} */
exports.restoreRepeat = (rest, repeat) => {
  if (!repeat) return rest;
  const [start, end, at] = repeat;
  return rest.slice(0, at) + rest.slice(start, end) + rest.slice(at);
};
