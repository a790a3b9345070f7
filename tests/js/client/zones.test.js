// `near`, `nearMin` and `owner` with real agents: n1 and n2 are in the east, n3 is in the west.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import { after, before, test } from 'node:test';

import { Muster } from 'muster-client';

import { Cluster, until } from '../../../tools/examples/testing/cluster.js';
import { DEADLINE_MS } from '../../../tools/examples/testing/timing.js';

const KEYS = Array.from({ length: 60 }, (_, at) => `jobs/${at} ?#`);

let cluster;
let east;
let west;

async function put(number, path, body) {
  const socketPath = cluster.address(number).slice('unix:'.length);
  const request = http.request({ socketPath, path, method: 'PUT', agent: false });
  const [response] = await once(request.end(JSON.stringify(body)), 'response');
  assert.ok(response.resume().statusCode < 300, `${path}: ${response.statusCode}`);
}

const move = (number, zone) => put(number, '/v1/self/tags', { tags: { zone } });
const hosts = (list) => [...new Set(list.map(({ member }) => member.name))].sort().join();
const owners = (muster, filter) => Promise.all(KEYS.map((key) => muster.owner(key, filter)));

before(async () => {
  cluster = await Cluster.start(3);
  [east, west] = [1, 3].map((number) => new Muster(cluster.address(number)));
  for (const number of [1, 2, 3]) {
    await move(number, number < 3 ? 'east' : 'west');
    await put(number, '/v1/services/web:8080', { status: 'up' });
  }
  for (const muster of [east, west]) {
    await until('all services, with their zones', async () => (
      (await muster.services({ status: 'up' })).filter(({ zone }) => zone).length === 3));
  }
});

after(() => cluster?.stop());

test('tags can be negated, and a filter warning does not mark the list as stale', async () => {
  const warnings = [];
  const muster = new Muster(cluster.address(1), { onWarning: (text) => warnings.push(text) });
  const others = await muster.members({ tag: ['zone!=east', '!canary'] });
  assert.deepEqual(others.map(({ name }) => name), ['n3']);
  for (let round = 0; round < 2; round += 1) {
    const list = await muster.members({ tag: 'zone:east' });
    assert.deepEqual([list.length, list.warning], [0, undefined]);
  }
  assert.equal(warnings.length, 1);
  assert.match(warnings[0], /'zone:east' can never match/);
});

test('`near` gives the services of the own zone, and `nearMin` only if enough are up', async () => {
  assert.equal(hosts(await east.services({ near: true })), 'n1,n2');
  assert.equal(hosts(await west.services({ near: true })), 'n3');
  assert.equal(hosts(await west.services({ near: false })), 'n1,n2,n3');
  assert.equal(hosts(await east.services({ nearMin: 2 })), 'n1,n2');
  assert.equal(hosts(await west.services({ nearMin: 2 })), 'n1,n2,n3');
  await assert.rejects(east.services({ nearMin: 0 }), { code: 'bad_request' });
});

test('all agents name the same owner of a key', async () => {
  const [ours, theirs] = [await owners(east), await owners(west)];
  assert.deepEqual(ours.map(({ key }) => key), KEYS);
  assert.deepEqual(ours.map(({ member }) => member), theirs.map(({ member }) => member));
  assert.equal(hosts(ours), 'n1,n2,n3');
  assert.equal(hosts(await owners(east, { tag: 'zone=west' })), 'n3');
  assert.match((await east.owner('a', { service: 'web' })).address, /:8080$/);
  assert.equal((await east.owner('a', { service: 'none' })).member, null);
});

test('all agents name the same replicas, in different zones', async () => {
  for (const key of KEYS) {
    const replicas = await east.owners(key, { count: 2, service: 'web' });
    assert.deepEqual(await west.owners(key, { count: 2, service: 'web' }), replicas);
    assert.equal(new Set(replicas.map(({ zone }) => zone)).size, 2);
  }
});

test('with `near`, each zone has its own owner', async () => {
  assert.equal(hosts(await owners(east, { near: true })), 'n1,n2');
  const seen = async (filter) => {
    const { near, candidates } = await west.owner('a', { service: 'web', ...filter });
    return [near, candidates];
  };
  assert.deepEqual([await seen({ near: true }), await seen({ nearMin: 2 })],
    [[true, 1], [false, 3]]);
});

const WATCHES = [[{ near: true }, 'n3'], [{ nearMin: 2 }, 'n1,n2,n3']];
for (const [filter, atFirst] of WATCHES) {
  test(`a watch with ${JSON.stringify(filter)} follows a member to another zone`, async () => {
    const lists = west.watchServices({ ...filter, signal: AbortSignal.timeout(DEADLINE_MS) });
    assert.equal(hosts((await lists.next()).value), atFirst);
    for (const [zone, expected] of [['west', 'n2,n3'], ['east', atFirst]]) {
      await move(2, zone);
      while (hosts((await lists.next()).value) !== expected);
    }
    await lists.return();
  });
}
