// Calls services by name. It uses node:http, because the global fetch has no connect timeout and
// does not report whether a failed request was sent.

import http from 'node:http';
import https from 'node:https';
import { pipeline } from 'node:stream';
import zlib from 'node:zlib';

import { checkDuration } from './background.js';
import { MusterError } from './client.js';
import { Resolver } from './resolver.js';

// A request fails if the server closes its idle connection just then, so the client closes first.
const POOL = { keepAlive: true, timeout: 1_000 };
const TRANSPORTS = {
  'http:': { open: http.request, agent: new http.Agent(POOL), connected: 'connect' },
  'https:': { open: https.request, agent: new https.Agent(POOL), connected: 'secureConnect' },
};
const DECODERS = new Map([
  ['gzip', zlib.createGunzip], ['deflate', zlib.createInflate], ['br', zlib.createBrotliDecompress],
]);
const INACTIVITY_MS = 300_000;
const READ_AHEAD_BYTES = 65_536; // A smaller response frees its connection even if it is not read.
const MAX_REDIRECTS = 20;
const MAX_RESOLVERS = 100; // Each has a connection to the agent.

/**
 * @typedef {object} Call
 * @property {URL} url
 * @property {string} method
 * @property {Headers} headers
 * @property {Buffer | ReadableStream | null} body
 * @property {AbortSignal} [signal]
 * @property {number} connectTimeout
 * @property {boolean} [near]
 */

export class Fetcher {
  #connection;
  #resolvers = new Map(); // the least recently used first

  /** @param {import('./background.js').Connection} connection */
  constructor(connection) {
    this.#connection = connection;
  }

  /**
   * @param {string | URL | Request} input
   * @param {RequestInit & import('./index.js').FetchOptions} options
   * @returns {Promise<Response>}
   */
  async fetch(input, { tag, near, connectTimeout = 1_000, signal = input?.signal, ...init }) {
    checkDuration('connectTimeout', connectTimeout, 1);
    const name = serviceName(String(input?.url ?? input));
    const request = new Request(input, init);
    const isBuffered = request.body && !init.body?.[Symbol.asyncIterator];
    const body = isBuffered ? Buffer.from(await request.arrayBuffer()) : request.body;
    const { method, headers, redirect } = request;
    const call = { url: new URL(request.url), method, headers, body, signal, connectTimeout, near };
    const { origin } = call.url;
    const resolver = this.#resolver(name, tag);
    await resolver.ready(signal);
    for (let redirects = 0; ; redirects += 1) {
      const response = await sendToAny(resolver, call);
      const isRedirect = [301, 302, 303, 307, 308].includes(response.status);
      if (!isRedirect || !response.headers.has('location') || redirect === 'manual') {
        return Object.defineProperties(response,
          { url: { value: call.url.href }, redirected: { value: redirects > 0 } });
      }
      await response.body?.cancel();
      applyRedirect(call, response);
      const isConsumed = call.body && !isBuffered;
      if (redirect === 'error' || redirects === MAX_REDIRECTS || isConsumed) {
        throw new MusterError('bad_request', `cannot follow the redirect to ${call.url}`,
          { hint: "pass { redirect: 'manual' } to get the response" });
      }
      if (call.url.origin !== origin) {
        for (const key of ['authorization', 'proxy-authorization', 'cookie', 'host']) {
          headers.delete(key);
        }
        return fetch(call.url, { method: call.method, headers, body: call.body, signal });
      }
    }
  }

  /**
   * @param {string} name
   * @param {string | string[]} [tag]
   */
  #resolver(name, tag) {
    const key = JSON.stringify([name, tag]);
    let resolver = this.#resolvers.get(key);
    if (!resolver || resolver.isClosed) resolver = new Resolver(this.#connection, name, tag);
    this.#resolvers.delete(key);
    this.#resolvers.set(key, resolver);
    if (this.#resolvers.size > MAX_RESOLVERS) {
      const [[oldestKey, oldest]] = this.#resolvers;
      this.#resolvers.delete(oldestKey);
      const close = () => oldest.close();
      oldest.ready().then(close, close); // A call can still be waiting for its first list.
    }
    return resolver;
  }
}

/**
 * The URL class would convert a numeric name to an IP address.
 * @param {string} url
 */
function serviceName(url) {
  const name = /^https?:\/\/([\w.-]+)(?:[/?#]|$)/i.exec(url)?.[1];
  if (name) return name;
  throw new MusterError('bad_request', `'${url}' is not the URL of a service`,
    { hint: 'use http://NAME/PATH or https://NAME/PATH, without a port' });
}

/**
 * @param {Call} call
 * @param {Response} response
 */
function applyRedirect(call, { status, headers }) {
  call.url = new URL(headers.get('location'), call.url);
  if (status === 303 ? call.method !== 'HEAD' : status < 303 && call.method === 'POST') {
    Object.assign(call, { method: 'GET', body: null });
    for (const key of [...call.headers.keys()]) {
      if (key.startsWith('content-')) call.headers.delete(key);
    }
  }
}

/**
 * @param {Resolver} resolver
 * @param {Call} call
 */
async function sendToAny(resolver, call) {
  const failed = new Map();
  for (;;) {
    call.signal?.throwIfAborted();
    const { address } = resolver.pick(call.near, failed); // throws when all have failed
    const { response, connectError } = await send(address, call);
    if (response) return response;
    failed.set(address, connectError);
  }
}

/**
 * Writes nothing until it has a connection, and rejects after any later failure.
 * @param {string} address
 * @param {Call} call
 * @returns {Promise<{ response?: Response, connectError?: Error }>}
 */
function send(address, { url, method, headers, body, signal, connectTimeout }) {
  const { open, agent, connected } = TRANSPORTS[url.protocol];
  const fields = { host: url.host, accept: '*/*', ...Object.fromEntries(headers) };
  delete fields['transfer-encoding'];
  if (Buffer.isBuffer(body)) fields['content-length'] = body.length;
  else if (body && !fields['content-length']) fields['transfer-encoding'] = 'chunked';
  const explain = (cause) => {
    if (signal?.aborted) return signal.reason;
    return cause instanceof MusterError ? cause : new MusterError('lost',
      `the request to '${url.host}' at ${address} was sent, but failed: ${cause.message}`,
      { cause });
  };
  return new Promise((resolve, reject) => {
    const request = open(`${url.protocol}//${address}`,
      { method, path: url.pathname + url.search, headers: fields, agent });
    let isSent = false;
    // After a stall of the event loop, timers run before the event of a completed connection.
    const timer = setTimeout(() => setImmediate(() => {
      if (!isSent) request.destroy(new Error(`no connection within ${connectTimeout} ms`));
    }), connectTimeout);
    const write = () => {
      isSent = true;
      clearTimeout(timer);
      request.setTimeout(INACTIVITY_MS, () => request.destroy(new MusterError('timeout',
        `'${url.host}' at ${address} sent nothing for ${INACTIVITY_MS / 1000} s`)));
      if (!body || Buffer.isBuffer(body)) request.end(body);
      else pipeline(body, request, (error) => error && reject(explain(error)));
    };
    const cancel = () => request.destroy(new Error('the call was aborted'));
    signal?.addEventListener('abort', cancel);
    request.on('socket', (socket) => (
      socket.connecting ? socket.once(connected, write) : socket.destroyed || write()));
    const fail = (error) => (isSent ? reject(explain(error)) : resolve({ connectError: error }));
    request.on('error', fail);
    request.on('close', () => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', cancel);
      if (!request.res) fail(new Error('the connection was closed'));
    });
    request.on('response', (message) => {
      try {
        resolve({ response: toResponse(message, method, explain) });
      } catch (error) {
        fail(error);
        request.destroy();
      }
    });
  });
}

/**
 * @param {http.IncomingMessage} message
 * @param {string} method
 * @param {(error: Error) => Error} explain
 */
function toResponse(message, method, explain) {
  const { statusCode: status, statusMessage: statusText, rawHeaders } = message;
  const headers = new Headers();
  for (let i = 0; i < rawHeaders.length; i += 2) headers.append(rawHeaders[i], rawHeaders[i + 1]);
  if (method === 'HEAD' || [204, 205, 304].includes(status)) {
    message.resume();
    return new Response(null, { status, statusText, headers });
  }
  const decoder = DECODERS.get(headers.get('content-encoding')?.toLowerCase());
  // The iterator reports the errors of the pipeline.
  const chunks = (decoder ? pipeline(message, decoder(), () => {}) : message).iterator();
  const body = new ReadableStream({
    async pull(controller) {
      const { done, value } = await chunks.next().catch((error) => { throw explain(error); });
      if (done) controller.close();
      else controller.enqueue(value);
    },
    cancel() {
      message.destroy();
    },
  }, { highWaterMark: READ_AHEAD_BYTES, size: (chunk) => chunk.length });
  return new Response(body, { status, statusText, headers });
}
