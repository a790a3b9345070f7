// The client for browsers. It reaches the agent through the application's own server.

import { Client, MusterError } from './client.js';

export { MusterError };

export class Muster extends Client {
  constructor(base = '/muster', options) {
    super(base, (path, request) => open(base + path, request), options);
  }
}

async function open(url, options) {
  const response = await fetch(url, { ...options, cache: 'no-store' });
  return {
    status: response.status,
    retryAfter: response.headers.get('retry-after'),
    warning: response.headers.get('muster-warning'),
    filterWarning: response.headers.get('muster-filter-warning'),
    chunks: chunks(response.body.getReader()),
  };
}

// Some browsers cannot iterate over a stream.
async function* chunks(reader) {
  for (;;) {
    const { done, value } = await reader.read();
    if (done) return;
    yield value;
  }
}
