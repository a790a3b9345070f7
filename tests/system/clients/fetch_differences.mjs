// The rows of the manual's table of differences that the driver protocol cannot express.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';

import { Muster } from '../../../src/js/client/index.js';

const muster = new Muster();
const succeeds = (action) => Promise.resolve().then(action).then(() => true, () => false);
const upload = () => ({ method: 'POST', body: new Blob(['text']).stream(), duplex: 'half' });

async function features(call, url) {
  const sent = async (...request) => (await call(...request)).json();
  const headers = await sent(url, { cache: 'no-store', referrer: url, mode: 'no-cors' });
  const dispatcher = { dispatch() { throw new Error('the dispatcher was used'); } };
  const response = await call(url);
  assert.equal((await sent(url, upload()))['transfer-encoding'], 'chunked');
  return {
    dispatcher: !await succeeds(() => sent(url, { dispatcher })),
    cache: 'cache-control' in headers,
    referrer: 'referer' in headers,
    mode: headers['sec-fetch-mode'] === 'no-cors',
    streamedRequest: 'transfer-encoding' in await sent(new Request(url, upload())),
    immutableHeaders: !await succeeds(() => response.headers.set('a', 'b')),
    byobReader: await succeeds(() => response.body.getReader({ mode: 'byob' })),
  };
}

await once(createServer((request, response) => {
  response.setHeader('connection', 'close');
  request.resume().on('end', () => response.end(JSON.stringify(request.headers)));
}).listen(80), 'listening');
const plain = await features(fetch, 'http://127.0.0.1/');
const own = await features(muster.fetch.bind(muster), 'http://web/');
assert.deepEqual(Object.keys(own).filter((name) => own[name]), []);
assert.deepEqual(Object.keys(plain).filter((name) => !plain[name]), []);
process.exit();
