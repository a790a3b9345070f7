// nginx and HAProxy in front of ten backends, at 100 requests a second each.

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { until } from '../../testing/cluster.js';
import { neverRetried, timed } from '../../testing/timing.js';
import { Load } from '../load.js';
import { Site } from '../site.js';

const PER_SECOND = 100;
const NGINX_WORKERS = 2;
// `muster run` warns if its registration takes a second, so each test depends on time.
const STALL = { stallMs: 500, disk: true };

// Starts all programs and the requests, for the length of an attempt.
async function open(t) {
  const site = await Site.start();
  const loads = [];
  t.after(async () => {
    await Promise.all(loads.map((load) => load.stop()));
    await site.close();
  });
  for (const kind of ['nginx', 'haproxy']) await site.addBalancer(kind);
  loads.push(...site.balancers.map(({ url }) => new Load(url, PER_SECOND)));
  await until('all backends answer through both balancers', () => (
    loads.every(({ served }) => served.size === Site.BACKENDS)));
  assert.deepEqual(site.warnings, []);
  return { site, loads };
}

function expectNoFailure(loads) {
  return neverRetried(() => assert.deepEqual(loads.flatMap(({ failures }) => failures), []));
}

// Whether the backend gets one of the next requests. They are so many that at least one worker of
// the balancer goes through its whole list, even while old and new workers run.
async function isUsed(load, backend) {
  const end = load.sent + 3 * NGINX_WORKERS * Site.BACKENDS;
  load.served.clear();
  await until('more requests', () => load.sent >= end);
  await load.flush();
  return load.served.has(`${backend}\n`);
}

test('a killed backend leaves both balancers', (t) => (
  timed(t, STALL, async (attempt) => {
    const { site, loads } = await open(attempt);
    await attempt.begin();
    site.killBackend(3);
    for (const [index, { kind, knows }] of site.balancers.entries()) {
      await until(`${kind} no longer has the backend`, async () => !await knows(3));
      await until('20 requests to each of the others', () => loads[index].inARow > 200);
      // HAProxy alone would need five seconds, in which 50 requests fail.
      assert.ok(loads[index].failures.length < 20, `${kind}: ${loads[index].failures}`);
    }
  })));

test('a restart of all backends in turn loses no request', (t) => (
  timed(t, STALL, async (attempt) => {
    const { site, loads } = await open(attempt);
    for (let number = 1; number <= Site.BACKENDS; number += 1) {
      await site.restartBackend(number, async () => {
        await Promise.all(loads.map((load) => until('the draining backend gets no request',
          async () => !await isUsed(load, site.backend(number)))));
        await until('the old workers of nginx have ended',
          async () => await site.countNginxWorkers() === NGINX_WORKERS);
      });
    }
    await expectNoFailure(loads);
    assert.deepEqual(site.warnings, []);
  })));

test('an agent that restarts takes no backend away', (t) => (
  timed(t, STALL, async (attempt) => {
    const { site, loads } = await open(attempt);
    await site.cluster.kill(site.balancerHost);
    await site.cluster.startAgent(site.balancerHost);
    await site.untilUp(Site.BACKENDS);
    await expectNoFailure(loads);
    site.killBackend(3);
    for (const { kind, knows, program } of site.balancers) {
      await until(`${kind} no longer has the backend`, async () => !await knows(3));
      const counts = () => (
        program.said.flatMap((line) => /(\d+) instances are up(?:;|$)/.exec(line)?.[1] ?? []));
      await until(`the feed of ${kind} says so`, () => counts().length > 1);
      assert.deepEqual(counts(), ['10', '9'], 'each list that was in use');
    }
  })));
