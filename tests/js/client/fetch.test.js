// What is specific to `fetch` in Node. tests/system/clients has the rules of all clients.

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import http from 'node:http';
import { after, before, test } from 'node:test';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import zlib from 'node:zlib';

import { Muster } from 'muster-client';

import { Snapshot } from '../../../src/js/client/snapshot.js';
import { Cluster, until } from '../../../tools/examples/testing/cluster.js';

let cluster;
let muster;
let handler;
let plain; // the origin of the service `web` for the global fetch
const server = http.createServer((request, response) => handler(request, response));

before(async () => {
  cluster = await Cluster.start(1);
  muster = new Muster(cluster.address(1), { onRetry() {} });
  await once(server.listen(0, cluster.ip(1)), 'listening');
  plain = `http://${cluster.ip(1)}:${server.address().port}`;
  await muster.register('web', server.address().port);
  await until('web is up', async () => (await muster.services({ status: 'up' })).length === 1);
});

after(() => {
  server.close();
  server.closeAllConnections();
  return cluster.stop();
});

const read = async (...call) => (await muster.fetch(...call)).text();

function redirectTo(location) {
  handler = ({ url }, response) => response.writeHead(url === '/' ? 302 : 200, { location })
    .end(url);
}

test('a redirect may contain unescaped UTF-8 or Latin-1', async () => {
  for (const encoding of ['utf8', 'latin1']) {
    redirectTo(Buffer.from('/caf\u00e9', encoding).toString('latin1'));
    assert.equal(await read('http://web/'), '/caf%C3%A9', encoding);
  }
});

test('each content encoding is decoded, and a truncated one is an error', async () => {
  const respond = (encoding, body) => {
    handler = (_, response) => response.setHeader('content-encoding', encoding).end(body);
    return read('http://web/');
  };
  for (const [encoding, body] of [
    ['x-gzip', zlib.gzipSync('tea')],
    ['deflate', zlib.deflateSync('tea')],
    ['deflate', zlib.deflateRawSync('tea')],
    ['GZIP, br', zlib.brotliCompressSync(zlib.gzipSync('tea'))],
    ['zstd', zlib.zstdCompressSync?.('tea') ?? 'tea'],
    ['unknown, gzip', 'tea'],
  ]) {
    assert.equal(await respond(encoding, body), 'tea', encoding);
    assert.equal(await respond(encoding, ''), '', encoding);
  }
  await assert.rejects(respond('gzip', zlib.gzipSync('tea').subarray(0, 12)), { code: 'lost' });
  await assert.rejects(respond('gzip', 'not gzip'), { code: 'lost' });
});

test('a body without a length fails after an abort or a reset', async () => {
  let socket;
  handler = (request) => {
    ({ socket } = request);
    socket.write('HTTP/1.0 200 OK\r\n\r\nhalf');
  };
  const abort = new AbortController();
  const aborted = await muster.fetch('http://web/', { signal: abort.signal });
  abort.abort();
  await assert.rejects(aborted.text(), { name: 'AbortError' });
  const reset = await muster.fetch('http://web/');
  socket.resetAndDestroy();
  await assert.rejects(reset.text(), { code: 'lost' });
});

test('the strongest hash of `integrity` must match', async () => {
  redirectTo('/tea');
  const hash = (name, text) => `${name}-${createHash(name).update(text).digest('base64')}`;
  const integrity = `${hash('sha256', 'other')} ${hash('sha512', '/tea')}`;
  assert.equal(await read('http://web/', { integrity }), '/tea');
  await assert.rejects(read('http://web/other', { integrity }), TypeError);
  await assert.rejects(read('http://web/',
    { integrity: `${hash('sha256', '/tea')} ${hash('sha512', 'other')}` }), TypeError);
});

test('a response and its clones have the final URL', async () => {
  for (const origin of ['http://web', plain]) {
    redirectTo(`${origin}/new#part`);
    const response = await muster.fetch('http://web/');
    for (const each of [response, response.clone().clone()]) {
      assert.deepEqual([each.url, each.redirected, each.type, await each.text()],
        [`${origin}/new`, true, 'basic', '/new']);
    }
  }
});

test('garbage collection closes the connection of an unread response only', async () => {
  const sockets = {};
  handler = ({ url, socket }, response) => {
    sockets[url] = socket;
    response.write(Buffer.alloc(1e6));
  };
  const reader = await muster.fetch('http://web/kept').then(({ body }) => body.getReader());
  await muster.fetch('http://web/dropped').then(() => {});
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc');
  await until('the connection is closed', () => collect() ?? sockets['/dropped'].destroyed);
  for (let bytes = 0; bytes < 1e6;) bytes += (await reader.read()).value.length;
  assert.equal(sockets['/kept'].destroyed, false);
  await reader.cancel();
});

test('only directHosts makes a redirect to another origin a call to a service', async (t) => {
  t.mock.method(globalThis, 'fetch', async () => new Response('through DNS'));
  for (const host of ['minio', 'web.service.consul', `web:${server.address().port}`]) {
    redirectTo(`http://${host}/new`);
    assert.equal(await read('http://web/'), 'through DNS');
    const strict = read('http://web/', { directHosts: [] });
    if (host !== 'minio') assert.equal(await strict, '/new');
    else await assert.rejects(strict, { code: 'unavailable', hint: /directHosts/ });
  }
});

test('it can replace the global fetch', async (t) => {
  const client = new Muster(cluster.address(1), { directHosts: [cluster.ip(1)], onRetry() {} });
  t.mock.method(globalThis, 'fetch', client.fetch);
  redirectTo('http://web/new');
  assert.equal(await (await fetch(plain)).text(), '/new');
});

test('each instance gets exactly its weight, and a choice examines one of 600', (t) => {
  const instances = Array.from({ length: 600 }, (_, i) => ({ weight: i % 100 ? 1 + i % 3 : 256 }));
  const total = instances.reduce((sum, { weight }) => sum + weight, 0);
  const list = new Snapshot(instances);
  let number = 0;
  t.mock.method(Math, 'random', () => (number + 0.5) / total);
  const counts = new Map();
  const count = (each) => counts.set(each, (counts.get(each) ?? 0) + 1);
  for (; number < total; number += 1) list.pick(true, count);
  assert.deepEqual([...counts], instances.map((each) => [each, each.weight]));
});
