// Each call passes on each warning, wherever the response has it.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import { buffer } from 'node:stream/consumers';
import { test } from 'node:test';

import { Muster } from 'muster-client';

import { Muster as BrowserMuster } from '../../../src/js/client/browser.js';

const WARNING = 'the disk of k\u00f6ln-1 has stalled';
const LISTS = { members: [], services: [], owners: [], events: [], version: '1' };

// An agent that adds `header` and `fields` to each response. `status` is that of its batches.
async function open(t, Client, agent, onWarning) {
  const server = http.createServer(async (request, response) => {
    const { url, method } = request;
    const { events } = JSON.parse((await buffer(request)).toString() || '{}');
    const { header, fields, status = 200 } = agent;
    if (header) response.setHeader('muster-warning', Buffer.from(header).toString('latin1'));
    // With a string, Node would encode the header once more.
    const line = (value) => Buffer.from(`${JSON.stringify({ ...value, ...fields })}\n`);
    const error = { code: 'conflict', message: 'no' };
    if (url.includes('wrong')) response.writeHead(409).end(line({ error }));
    else if (events && status !== 200) response.writeHead(status).end(line({ error, ids: ['1'] }));
    else if (events) response.end(line({ ids: events.map(() => '1') }));
    else if (method === 'GET' && /^\/v1\/(events|queries)/.test(url)) {
      response.write(line({ type: 'hello', id: '1-1' }));
    } else response.end(line({ ...LISTS, id: '1', asked: 0 }));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.after(() => {
    server.close();
    server.closeAllConnections();
  });
  const warnings = [];
  const muster = new Client(`http://127.0.0.1:${server.address().port}`,
    { onWarning: onWarning ?? ((warning) => warnings.push(warning)) });
  return { muster, warnings };
}

async function first(lists) {
  const { value } = await lists.next();
  await lists.return();
  return value;
}

const sendThree = (muster) => ['a', 'b', 'c'].map((name) => muster.send(name));

// A call that has no result with a warning returns nothing.
const CALLS = {
  status: (muster) => muster.status(),
  member: (muster) => muster.member('a'),
  members: (muster) => muster.members(),
  services: (muster) => muster.services(),
  owner: (muster) => muster.owner('a'),
  owners: (muster) => muster.owners('a'),
  watch: (muster) => first(muster.watch()),
  watchServices: (muster) => first(muster.watchServices()),
  send: (muster) => muster.send('a'),
  retained: (muster) => muster.retained(),
  query: (muster) => muster.query('a'),
  confirm: (muster) => muster.confirm('a', '1-1'),
  subscribe: async (muster) => { await (await muster.subscribe()).return(); },
  answer: async (muster) => (await muster.answer('a', () => {})).stop(),
};

test('these tests cover each method of the client', () => {
  const methods = Object.getOwnPropertyNames(Object.getPrototypeOf(Muster.prototype));
  assert.deepEqual(methods.sort(), ['constructor', ...Object.keys(CALLS)].sort());
});

const PLACES = {
  'the header': { header: WARNING },
  'the body': { fields: { warning: WARNING } },
  'both places': { header: WARNING, fields: { warning: WARNING } },
};

for (const [where, Client] of [['Node', Muster], ['a browser', BrowserMuster]]) {
  for (const [place, agent] of Object.entries(PLACES)) {
    test(`in ${where}, each call reports a warning in ${place} once`, async (t) => {
      for (const [name, call] of Object.entries(CALLS)) {
        const { muster, warnings } = await open(t, Client, agent);
        for (const result of [await call(muster), await call(muster)]) {
          if (result) assert.equal(result.warning, WARNING, name);
        }
        assert.deepEqual(warnings, [WARNING], name);
      }
    });
  }

  test(`in ${where}, an error has the warning of its response`, async (t) => {
    const { muster, warnings } = await open(t, Client, { header: WARNING });
    await assert.rejects(muster.member('wrong'), { code: 'conflict', warning: WARNING });
    assert.deepEqual(warnings, [WARNING]);
  });

  test(`in ${where}, each unsaved event says so, alone and in a batch`, async (t) => {
    const agent = { header: WARNING, fields: { unsaved: true } };
    const { muster } = await open(t, Client, agent);
    for (agent.status of [200, 409]) {
      const results = await Promise.allSettled(sendThree(muster));
      const sent = results.flatMap(({ value }) => value ?? []);
      assert.ok(sent.length >= 2);
      for (const each of sent) assert.deepEqual([each.unsaved, each.warning], [true, WARNING]);
    }
    Object.assign(agent, { header: undefined, fields: undefined, status: 200 });
    assert.deepEqual((await Promise.all(sendThree(muster))).at(-1), { id: '1' });
  });
}

test('different warnings of one response are both reported, and again after a pause', async (t) => {
  const agent = {};
  const { muster, warnings } = await open(t, Muster, agent);
  for (const isWarning of [true, true, false, true]) {
    Object.assign(agent, { header: isWarning && 'a', fields: isWarning && { warning: 'b' } });
    await muster.owner('key');
  }
  assert.deepEqual(warnings, ['a', 'b', 'a', 'b']);
});

test('an exception of onWarning fails a list, but not an event that was sent', async (t) => {
  const errors = t.mock.method(console, 'error', () => {}).mock;
  const { muster } = await open(t, Muster, { header: WARNING }, (warning) => {
    throw new Error(warning);
  });
  await Promise.all(sendThree(muster));
  assert.equal(errors.callCount(), 1);
  await assert.rejects(muster.members(), { message: WARNING });
});
