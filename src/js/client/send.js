// Sends one request to an instance of a service. It uses node:http, because the global fetch has
// no option for a connect timeout, and does not report whether a failed request was sent.

import http from 'node:http';
import https from 'node:https';
import { isIP } from 'node:net';
import { pipeline } from 'node:stream';

import { MusterError } from './client.js';
import { toResponse } from './response.js';
import { DIRECT_HOSTS_HINT } from './routing.js';

/** @typedef {import('./fetch.js').Call} Call */

// A request fails if the server closes its idle connection just then, so the client closes first.
const POOL = { keepAlive: true, timeout: 1_000 };
const TRANSPORTS = {
  'http:': { open: http.request, agent: new http.Agent(POOL), connected: 'connect' },
  'https:': { open: https.request, agent: new https.Agent(POOL), connected: 'secureConnect' },
};
const CONNECT_MS = { each: 1_000, last: 10_000 };
const INACTIVITY_MS = 300_000;

/**
 * Tries each instance briefly. Unless the caller has set a timeout, a sole instance, or else the
 * first that timed out, gets enough time for several retransmissions.
 * @param {import('./resolver.js').Resolver} resolver
 * @param {Call} call
 * @returns {Promise<Response>}
 */
export async function sendToAny(resolver, call) {
  await resolver.ready(call.signal);
  const failed = new Map();
  let mayWait = call.connectTimeout === undefined;
  for (;;) {
    call.signal?.throwIfAborted();
    const { addresses } = resolver.list;
    let address = resolver.choose(call.near, failed);
    let timeout = call.connectTimeout ?? CONNECT_MS.each;
    if (mayWait && (!address || addresses.size === 1)) {
      address ??= [...failed.keys()]
        .find((each) => failed.get(each).code === 'ETIMEDOUT' && addresses.has(each));
      timeout = CONNECT_MS.last;
      mayWait = false;
    }
    if (!address) {
      throw failed.size > 0 ? resolver.noConnection(failed)
        : resolver.noInstance(DIRECT_HOSTS_HINT);
    }
    const { message, connectError } = await send(address, timeout, call);
    if (message) {
      resolver.markReachable(address);
      return toResponse(message, call.method, (error) => explain(error, address, call));
    }
    call.signal?.throwIfAborted();
    failed.set(address, connectError);
    resolver.markUnreachable(address, connectError);
  }
}

/**
 * @param {Error} cause A failure after the request was sent.
 * @param {string} address
 * @param {Call} call
 */
function explain(cause, address, { url, signal }) {
  if (signal?.aborted) return signal.reason;
  return cause instanceof MusterError ? cause : new MusterError('lost',
    `the request to '${url.host}' at ${address} was sent, but failed: ${cause.message}`, { cause });
}

/** @param {Call} call */
function requestOptions({ url, method, headers, body }) {
  const fields = { host: url.host, accept: '*/*', ...Object.fromEntries(headers) };
  delete fields['transfer-encoding'];
  if (!body) delete fields['content-length'];
  else if (Buffer.isBuffer(body)) fields['content-length'] = body.length;
  else if (!fields['content-length']) fields['transfer-encoding'] = 'chunked';
  // By default, TLS would verify the Host header. The pool keeps server names apart.
  const servername = isIP(url.hostname) ? '' : url.hostname;
  return { method, path: url.pathname + url.search, headers: fields, servername };
}

/**
 * Writes nothing until it has a connection, and rejects after any later failure.
 * @param {string} address
 * @param {number} timeout
 * @param {Call} call
 * @returns {Promise<{ message?: http.IncomingMessage, connectError?: Error }>}
 */
function send(address, timeout, call) {
  const { url, body, signal } = call;
  const { open, agent, connected } = TRANSPORTS[url.protocol];
  return new Promise((resolve, reject) => {
    const request = open(`${url.protocol}//${address}`, { ...requestOptions(call), agent });
    let isSent = false;
    let message;
    const fail = (error) => {
      // A body without a length would take the end of the connection for its own end.
      if (message && !message.complete) message.destroy(error);
      if (isSent) reject(explain(error, address, call));
      else resolve({ connectError: error });
    };
    const stop = (error) => (message ?? request).destroy(error);
    // After a stall of the event loop, timers run before the event of a completed connection.
    const timer = setTimeout(() => setImmediate(() => {
      if (isSent) return;
      stop(Object.assign(new Error(`no connection within ${timeout} ms`), { code: 'ETIMEDOUT' }));
    }), timeout);
    const write = () => {
      isSent = true;
      clearTimeout(timer);
      request.setTimeout(INACTIVITY_MS, () => stop(new MusterError('timeout',
        `'${url.host}' at ${address} sent nothing for ${INACTIVITY_MS / 1000} s`)));
      if (!body || Buffer.isBuffer(body)) request.end(body);
      else pipeline(body, request, (error) => error && fail(error));
    };
    const cancel = () => stop(new Error('the call was aborted'));
    signal?.addEventListener('abort', cancel);
    request.on('socket', (socket) => (
      socket.connecting ? socket.once(connected, write) : socket.destroyed || write()));
    request.on('error', fail);
    request.on('close', () => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', cancel);
      if (!message) fail(new Error('the connection was closed'));
    });
    request.on('response', (response) => {
      message = response.on('error', () => {}); // The reader of the body gets the error.
      resolve({ message });
    });
  });
}
