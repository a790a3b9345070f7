// Two balancers of a kind, one with Muster and one without, in front of the same backends.

import { setTimeout as pause } from 'node:timers/promises';

import { Load } from '../../tools/examples/balancer/load.js';
import { Site } from '../../tools/examples/balancer/site.js';
import { until } from '../../tools/examples/testing/cluster.js';

// Longer than nginx's fail_timeout of 10 s, so that nginx alone tries the dead backend again.
const DEAD_MS = 12_000;
const CHECK_PERIOD_MS = 2_000; // of HAProxy

const KINDS = [
  { kind: 'haproxy', title: 'HAProxy, its own checks' },
  { kind: 'nginx', title: 'nginx, max_fails=1' },
];

// The failed requests of each kill, without Muster and with it.
async function measure(site, kind, kills, perSecond) {
  const balancers = [await site.addBalancer(kind, 'alone'), await site.addBalancer(kind)];
  const loads = balancers.map(({ url }) => new Load(url, perSecond));
  const allAnswer = () => {
    loads.forEach(({ served }) => served.clear());
    return until('all backends answer', () => (
      loads.every(({ served }) => served.size === Site.BACKENDS)));
  };
  const failures = [[], []];
  await allAnswer();
  await pause(4 * CHECK_PERIOD_MS); // a new server is down after one failed check, later after three
  for (let kill = 0; kill < kills; kill += 1) {
    await pause(CHECK_PERIOD_MS * kill / kills); // HAProxy can be at any point of its period
    const before = loads.map((load) => load.failures.length);
    const victim = kill % Site.BACKENDS + 1;
    site.killBackend(victim);
    await pause(DEAD_MS);
    await site.startBackend(victim);
    await allAnswer();
    loads.forEach((load, index) => failures[index].push(load.failures.length - before[index]));
  }
  await Promise.all(loads.map((load) => load.stop()));
  await Promise.all(balancers.map(({ program }) => program.stop()));
  return failures;
}

const median = (counts) => [...counts].sort((a, b) => a - b)[counts.length >> 1];
const summary = (counts) => [Math.min(...counts), median(counts), Math.max(...counts)].join(' / ');

const [kills, perSecond] = [process.argv[2] ?? 10, process.argv[3] ?? 1000].map(Number);
if (!(kills >= 1 && perSecond >= 1)) {
  console.error('usage: bench/balancer/run [KILLS [REQUESTS-PER-SECOND]]');
  process.exit(2);
}
console.log(`failed requests a kill, least / median / most of ${kills}, at ${perSecond} a second\n`);
console.log('balancer                   alone              with Muster');
const site = await Site.start();
try {
  for (const { kind, title } of KINDS) {
    const [alone, fed] = await measure(site, kind, kills, perSecond);
    console.log([title.padEnd(25), summary(alone).padEnd(17), summary(fed)].join('  '));
  }
} finally {
  await site.close();
}
