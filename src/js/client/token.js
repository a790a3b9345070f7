// Reads a token file in the format that the commands accept.

import { readFileSync } from 'node:fs';

import { MusterError } from './client.js';

/**
 * @param {string} path
 * @returns {string}
 */
export function readToken(path) {
  try {
    const text = readFileSync(path, 'utf8').trim();
    // A single word is the token, even if it begins with '#'.
    const token = /\s/.test(text) ? text.replace(/(^|\s)#.*/g, '').trim() : text;
    if (/^\S+$/.test(token)) return token;
    throw new Error('it must contain one token and nothing else');
  } catch (cause) {
    throw new MusterError('bad_request', `cannot read the token file ${path}: ${cause.message}`,
      { hint: 'check MUSTER_TOKEN_FILE, or pass the token option', cause });
  }
}
