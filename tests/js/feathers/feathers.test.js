// Two Feathers applications in two processes, with an agent each, and real socket.io clients.

import assert from 'node:assert/strict';
import { after, before, beforeEach, test } from 'node:test';
import { fileURLToPath } from 'node:url';

import { feathers } from '@feathersjs/feathers';
import sync from 'feathers-sync-muster';
import { Muster } from 'muster-client';
import { io } from 'socket.io-client';

import { Cluster, start, until } from '../../../tools/examples/testing/cluster.js';

const PROGRAM = fileURLToPath(new URL('../../../src/js/feathers/example/app.js', import.meta.url));

// An application, and a browser that is connected to it.
class Site {
  texts = []; // of the messages that the browser was told of

  static async open(agent) {
    const site = new Site();
    site.application = await start('node', [PROGRAM, '0', agent], /events of other hosts/);
    const [port] = /\d+$/.exec(site.application.said[0]);
    site.browser = io(`http://127.0.0.1:${port}`,
      { transports: ['websocket'], extraHeaders: { cookie: 'session=secret' } });
    site.browser.on('messages created', ({ text }) => site.texts.push(text));
    await site.call('find', 'messages', {});
    return site;
  }

  call(...request) {
    return new Promise((resolve, reject) => {
      this.browser.emit(...request, (error, result) => (error ? reject(error) : resolve(result)));
    });
  }

  // Resolves when the application has answered.
  async create(...texts) {
    for (const text of texts) await this.call('create', 'messages', { text });
  }

  async sees(...texts) {
    const last = texts.at(-1);
    await until(`'${last.slice(0, 20)}' in the browser`, () => this.texts.includes(last));
    assert.ok(JSON.stringify(this.texts) === JSON.stringify(texts),
      `saw ${this.texts.map((text) => text.slice(0, 20))}`);
  }

  async close() {
    this.browser.close();
    await this.application.stop();
  }
}

let cluster;
let here;
let there;

before(async () => {
  cluster = await Cluster.start(2);
  here = await Site.open(cluster.address(1));
  there = await Site.open(cluster.address(2));
});

after(async () => {
  await here?.close();
  await there?.close();
  await cluster?.stop();
});

beforeEach(() => {
  here.texts = [];
  there.texts = [];
});

test('a record that is created at one host reaches browsers at both', async () => {
  await here.create('one', 'two');
  await there.sees('one', 'two');
  await there.create('three');
  await here.sees('one', 'two', 'three');
});

test('an event with SYNC set to false stays at its host', async () => {
  await here.call('create', 'messages', { text: 'local', isLocal: true });
  await here.create('for all');
  await there.sees('for all');
  await here.sees('local', 'for all');
});

test('cookies do not leave the process', async () => {
  const events = await new Muster(cluster.address(2)).subscribe({ name: 'feathers-sync' });
  await here.create('hello');
  const { value } = await events.next();
  assert.match(value.payload, /hello/);
  assert.doesNotMatch(value.payload, /secret/);
  await events.return();
  await there.sees('hello');
});

test('a record larger than an event arrives', async () => {
  const large = '\u20ac'.repeat(100_000);
  await here.create(large);
  await there.sees(large);
});

for (const [number, whose] of [[1, 'sender'], [2, 'receiver']]) {
  test(`while the agent of the ${whose} is dead, nothing is lost`, async () => {
    await here.create('before');
    await there.sees('before');
    await cluster.kill(number);
    await here.create('a', 'b', 'c');
    // Browsers at the same host do not depend on the agent.
    await here.sees('before', 'a', 'b', 'c');
    await cluster.startAgent(number);
    await here.create('after');
    await there.sees('before', 'a', 'b', 'c', 'after');
  });
}

test('it works again after a teardown', async (t) => {
  const app = feathers().configure(sync({ agent: cluster.address(1) }));
  app.use('messages', { create: async (data) => data });
  const texts = [];
  app.service('messages').on('created', ({ text }) => texts.push(text));
  t.after(() => app.teardown());
  await app.setup();
  await app.teardown();
  await app.setup();
  await app.sync.ready;
  await app.service('messages').create({ text: 'out' });
  await there.sees('out');
  await there.create('in');
  await until('the answer', () => texts.join() === 'out,in');
});

test('it says that it needs Feathers 5', () => {
  assert.throws(() => sync()({ version: '4.5.17' }), /needs Feathers 5/);
});
