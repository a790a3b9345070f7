// Two gateways with an agent each, while an application changes its entities.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import http from 'node:http';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import { Muster } from 'muster-client';

import { Cluster, start, until } from '../../testing/cluster.js';
import { timed } from '../../testing/timing.js';

const ORIGIN = fileURLToPath(new URL('../origin.js', import.meta.url));
const GATEWAY = fileURLToPath(new URL('../start.sh', import.meta.url));

// Calls `action` for all items, a few at a time.
async function forEach(items, action) {
  const rest = items.values();
  await Promise.all(Array.from({ length: 16 }, async () => {
    for (const item of rest) await action(item);
  }));
}

class Site {
  gateways = []; // their URLs
  programs = [];

  async open(...options) {
    await promisify(execFile)(GATEWAY, ['unpack']); // a download may take longer than a start
    this.cluster = await Cluster.start(2, ...options);
    this.origin = await this.#run('node', [ORIGIN, '0', this.cluster.address(1)], /^ready/);
    for (const number of [1, 2]) await this.addGateway(this.origin, number);
  }

  // Returns its URL.
  async addGateway(origin, agent) {
    const number = this.gateways.length + 1;
    const address = `${this.cluster.ip(number)}:8080`;
    const folder = `${this.cluster.folder}/gateway${number}`;
    await this.#run(GATEWAY, [folder, address, origin, this.cluster.address(agent)],
      /memory is used/);
    this.gateways.push(`http://${address}`);
    return `http://${address}`;
  }

  // Returns the URL in the program's first line.
  async #run(...command) {
    const program = await start(...command);
    this.programs.push(program);
    return /http:\S+|$/.exec(program.said[0])[0];
  }

  async close() {
    for (const program of this.programs) await program.stop();
    await this.cluster?.stop();
  }

  async change(path, value) {
    // The origin closes an idle connection, which a late request could otherwise reuse.
    const { status } = await fetch(this.origin + path,
      { method: 'PUT', body: value, headers: { connection: 'close' } });
    assert.equal(status, 204);
  }

  // Resolves when both gateways serve these values from memory. A stale one would stay for ever.
  async serveFromMemory(values) {
    for (const gateway of this.gateways) {
      await forEach(Object.entries(values), ([path, value]) => (
        until(`${value} from memory at ${gateway}${path}`, async () => {
          const answer = await fetch(gateway + path);
          return await answer.text() === value && answer.headers.get('x-cache') === 'HIT';
        })));
    }
  }
}

// Starts all programs, for the length of a test or an attempt.
async function open(t, ...options) {
  const site = new Site();
  t.after(() => site.close());
  await site.open(...options);
  return site;
}

test('gateways serve an entity from memory until it changes', async (t) => {
  const site = await open(t);
  await site.change('/one', 'old');
  await site.serveFromMemory({ '/one': 'old' });
  await site.change('/one', 'new');
  await site.serveFromMemory({ '/one': 'new' });
});

test('an answer that was on its way during a change is not kept', async (t) => {
  const site = await open(t);
  const asked = [];
  let late;
  const origin = http.createServer(({ url }, response) => {
    asked.push(url);
    if (url === '/late') late = response;
    else response.end();
  }).listen(0, '127.0.0.1');
  await once(origin, 'listening');
  const gateway = await site.addGateway(`http://127.0.0.1:${origin.address().port}`, 1);
  const requests = (path) => asked.filter((each) => each === path).length;

  await fetch(`${gateway}/marker`);
  const answer = fetch(`${gateway}/late`);
  await until('a request for /late', () => late);
  const muster = new Muster(site.cluster.address(1));
  for (const path of ['/late', '/marker']) await muster.send('entity.changed', path);
  await until('a new request for /marker', async () => {
    await fetch(`${gateway}/marker`);
    return requests('/marker') === 2;
  });
  late.end('old');
  assert.equal(await (await answer).text(), 'old');
  const next = fetch(`${gateway}/late`);
  await until('a new request for /late', () => requests('/late') === 2);
  late.end('new');
  assert.equal(await (await next).text(), 'new');
  origin.close();
});

test('a gateway logs the warnings of its agent', async (t) => {
  const site = await open(t);
  const agent = http.createServer(({ url }, response) => {
    response.setHeader('Muster-Warning', 'in the header');
    if (url === '/v1/health/ready') response.end('{"warnings": ["of readiness"]}');
    else response.write('{"type": "hello", "warning": "in the stream"}\n');
  }).listen(`${site.cluster.folder}/warning.sock`);
  t.after(() => {
    agent.close();
    agent.closeAllConnections();
  });
  await once(agent, 'listening');
  const { said, stop } = await start(GATEWAY, [`${site.cluster.folder}/gateway3`,
    `${site.cluster.ip(3)}:8080`, site.origin, `unix:${agent.address()}`], /memory is used/);
  agent.closeAllConnections();
  await stop();
  for (const where of ['in the header', 'of readiness', 'in the stream']) {
    assert.match(said.join('\n'), new RegExp(`\\[warn\\].*muster: ${where}`));
  }
});

test('no entity is stale after agents were killed amid 1,000 changes', async (t) => {
  const site = await open(t);
  const paths = Array.from({ length: 1000 }, (_, count) => `/entities/${count}`);
  const all = (value) => Object.fromEntries(paths.map((path) => [path, value]));
  await forEach(paths, (path) => site.change(path, 'old'));
  await site.serveFromMemory(all('old'));
  const starts = [];
  for (const [count, path] of paths.entries()) {
    if (count === 300) await site.cluster.kill(2);
    if (count === 500) starts.push(site.cluster.startAgent(2));
    if (count === 700) {
      // The application waits until its agent is back.
      await site.cluster.kill(1);
      starts.push(site.cluster.startAgent(1));
    }
    await site.change(path, 'new');
  }
  await Promise.all(starts);
  await site.serveFromMemory(all('new'));
});

// Agent 1 drops the event after about 10 s. A gateway waits for its agent only for 25 s, and then
// begins a new stream, which has no gap.
test('after lost events, a gateway drops everything', (t) => (
  timed(t, { stallMs: 1_000, disk: true }, async (attempt) => {
    const site = await open(attempt, '--event-history-bytes=1MiB', '--tolerance=4s');
    // A short event would wait in the socket of agent 2. A long one is only offered to it.
    const path = `/${'long'.repeat(250)}`;
    await site.change(path, 'old');
    await site.serveFromMemory({ [path]: 'old' });
    await attempt.begin();
    // Agent 2 stands still until agent 1 no longer has the event of this change.
    site.cluster.agent(2).pause();
    await site.change(path, 'new');
    const muster = new Muster(site.cluster.address(1), { onRetry() {} });
    for (let count = 0; count < 6; count += 1) {
      await muster.send('large', 'x'.repeat(60_000), { retry: true });
    }
    site.cluster.agent(2).resume();
    const { said } = site.programs.at(-1);
    const logs = () => [said, ...[1, 2].map((number) => site.cluster.agent(number).said)]
      .map((lines) => lines.join('\n')).join('\n\n');
    await until('a gap at gateway 2', () => said.some((line) => line.includes('the event gap')))
      .catch((error) => assert.fail(`${error.message}; it and the agents said:\n${logs()}`));
    await site.serveFromMemory({ [path]: 'new' });
  })));
