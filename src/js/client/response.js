// Builds a Response that behaves like one from the global fetch.

import { createHash } from 'node:crypto';
import { Readable, pipeline } from 'node:stream';
import zlib from 'node:zlib';

// Each gets the first byte of the body, because some servers send deflate without its header.
const DECODERS = new Map([
  ['gzip', () => zlib.createGunzip()],
  ['x-gzip', () => zlib.createGunzip()],
  ['deflate', (byte) => (byte % 16 === 8 ? zlib.createInflate() : zlib.createInflateRaw())],
  ['br', () => zlib.createBrotliDecompress()],
  ['zstd', zlib.createZstdDecompress && (() => zlib.createZstdDecompress())],
]);
const MAX_ENCODINGS = 5;
const READ_AHEAD_BYTES = 65_536; // A smaller response frees its connection even if it is not read.

const abandoned = new FinalizationRegistry((message) => message.destroy());

/**
 * @param {import('node:http').IncomingMessage} message
 * @param {string} method
 * @param {(error: Error) => Error} explain
 * @returns {Response}
 */
export function toResponse(message, method, explain) {
  const { statusCode: status, statusMessage: statusText, rawHeaders } = message;
  try {
    const headers = new Headers();
    for (let i = 0; i < rawHeaders.length; i += 2) headers.append(rawHeaders[i], rawHeaders[i + 1]);
    const hasBody = method !== 'HEAD' && ![204, 205, 304].includes(status);
    if (!hasBody) message.resume();
    return new Response(hasBody ? toBody(message, explain) : null, { status, statusText, headers });
  } catch (error) {
    message.destroy();
    throw explain(error);
  }
}

/**
 * @param {import('node:http').IncomingMessage} message
 * @param {(error: Error) => Error} explain
 */
function toBody(message, explain) {
  const encodings = message.headers['content-encoding']?.toLowerCase().split(',') ?? [];
  if (encodings.length > MAX_ENCODINGS) {
    throw new Error(`the response has more than ${MAX_ENCODINGS} content encodings`);
  }
  const decoders = encodings.map((name) => DECODERS.get(name.trim()));
  const chunks = (decoders.every(Boolean) ? decoders : []).reduceRight(decode, message.iterator());
  const body = new ReadableStream({
    async pull(controller) {
      const { done, value } = await chunks.next().catch((error) => {
        message.destroy();
        throw explain(error);
      });
      if (done) controller.close();
      else controller.enqueue(value);
    },
    cancel() {
      message.destroy();
    },
  }, { highWaterMark: READ_AHEAD_BYTES, size: (chunk) => chunk.length });
  abandoned.register(body, message);
  return body;
}

/**
 * @param {AsyncIterableIterator<Buffer>} chunks
 * @param {(byte: number) => import('node:stream').Transform} createDecoder
 */
async function* decode(chunks, createDecoder) {
  const { done, value } = await chunks.next();
  if (done) return;
  const decoder = createDecoder(value[0]);
  decoder.write(value);
  yield* pipeline(Readable.from(chunks), decoder, () => {}); // The iterator reports the errors.
}

/**
 * Sets the properties that the constructor of Response cannot set, also on its clones.
 * @param {Response} response
 * @param {string} url
 * @param {boolean} redirected
 * @returns {Response}
 */
export function withUrl(response, url, redirected) {
  const clone = response.clone.bind(response);
  const property = (value) => ({ value, configurable: true, writable: true });
  return Object.defineProperties(response, {
    url: property(url),
    redirected: property(redirected),
    type: property('basic'),
    clone: property(() => withUrl(clone(), url, redirected)),
  });
}

/**
 * Implements Subresource Integrity, in which only the strongest algorithm counts.
 * @param {Response} response
 * @param {string} integrity
 */
export async function checkIntegrity(response, integrity) {
  const hashes = [...integrity.matchAll(/(?:^|\s)sha(256|384|512)-([^\s?]*)/gi)];
  if (hashes.length === 0) return;
  const strongest = hashes.map(([, bits]) => bits).sort().at(-1);
  const actual = createHash(`sha${strongest}`)
    .update(Buffer.from(await response.clone().arrayBuffer())).digest();
  if (hashes.some(([, , digest]) => actual.equals(Buffer.from(digest, 'base64')))) return;
  throw new TypeError(`the response from ${response.url} does not match the integrity `
    + `'${integrity}'; its hash is sha${strongest}-${actual.toString('base64')}`);
}
