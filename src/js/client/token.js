// Reads a token file in the format that the commands accept.

import { readFileSync } from 'node:fs';

import { MusterError } from './client.js';

/** @param {{ status: number }} response */
const isDenied = ({ status }) => status === 401 || status === 403;

/**
 * Uses the file only after the agent has denied a request, which then had no effect. The file may
 * be meant for another user or agent, and that must not fail requests that need no token.
 * @param {(path: string, options: object, ...rest: unknown[]) => Promise<object>} open
 * @param {string} file
 */
export function withTokenFile(open, file) {
  let accepted;
  return async (path, options, ...rest) => {
    const send = (credentials) => (
      open(path, { ...options, headers: { ...options.headers, ...credentials } }, ...rest));
    const first = await send(accepted);
    if (!isDenied(first)) return first;
    first.chunks.destroy();
    accepted = undefined;
    const credentials = { authorization: `Bearer ${readToken(file)}` };
    const second = await send(credentials);
    if (!isDenied(second)) accepted = credentials;
    return second;
  };
}

/**
 * @param {string} path
 * @returns {string}
 */
export function readToken(path) {
  try {
    const text = readFileSync(path, 'utf8').trim();
    // A single word is the token, even if it begins with '#'.
    const token = /\s/.test(text) ? text.replace(/(^|\s)#.*/g, '').trim() : text;
    if (/^[!-~]+$/.test(token)) return token;
    throw new Error('it must contain one token and nothing else');
  } catch (cause) {
    throw new MusterError('forbidden', `cannot read the token file ${path}: ${cause.message}`,
      { hint: 'check MUSTER_TOKEN_FILE, or pass the token option', cause });
  }
}
