// The measurements. `run` starts this in a copy of tools/examples. README.md has the method.

import { fork } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, readdirSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

import { until } from '../testing/cluster.js';
import { startJetStream, startMuster, startPubSub, startStreams } from './servers.mjs';

const APP = fileURLToPath(new URL('app.mjs', import.meta.url));
const SMALL_BYTES = 100;
const MOST = { ofRedis: 3, ofShortRun: 12 };

const settings = JSON.parse(process.argv[2]);

const agents = () => startMuster(settings.binary);
const KINDS = {
  muster: { start: agents },
  batch: { start: agents },
  streams: { start: () => startStreams(settings.redis) },
  trimmed: { start: () => startStreams(settings.redis) },
  jetstream: { start: () => startJetStream(settings.nats) },
  pubsub: { start: () => startPubSub(settings.redis), onlySmall: true },
  long: { start: agents, adapter: 'muster', times: 10, onlySmall: true },
  baseline: { start: () => startMuster(settings.baseline), adapter: 'muster', onlySmall: true },
};

class App {
  said = {};

  constructor(name, ...args) {
    this.child = fork(APP, [name, ...args]);
    this.child.on('message', (message) => Object.assign(this.said, message));
    this.ended = once(this.child, 'exit');
    this.ended.then(() => { this.said.fault ??= 'it has ended'; });
    this.name = name;
  }

  check() {
    if (this.said.fault) throw new Error(`the ${this.name}: ${this.said.fault}`);
  }

  // Waits for this part of a message, as long as records arrive.
  async says(field) {
    const hasSaid = () => this.said[field] || this.said.fault;
    for (let before = -1; ;) {
      if (await until(field, hasSaid).catch(() => false)) break;
      delete this.said.count;
      this.child.send('count');
      await until(`an answer of the ${this.name}`, () => this.said.count !== undefined);
      if (this.said.count === before) this.said.fault = `nothing came after ${before} records`;
      before = this.said.count;
    }
    this.check();
    return this.said[field];
  }

  async stop() {
    if (this.child.connected) this.child.disconnect();
    await this.ended;
  }
}

// Of all threads, in user space and kernel.
function cpuSeconds(pid) {
  const ns = (task) => parseInt(readFileSync(`/proc/${pid}/task/${task}/schedstat`, 'ascii'), 10);
  return readdirSync(`/proc/${pid}/task`).reduce((total, task) => total + ns(task), 0) / 1e9;
}

function peakMib(pid) {
  return /VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'ascii'))[1] / 1024;
}

const sum = (values) => values.reduce((total, value) => total + value, 0);

async function measure({ start, adapter, records, bytes }) {
  const { addresses, pids, stop } = await start();
  const apps = ['producer', 'follower'].map(
    (name, at) => new App(name, adapter, addresses[at] ?? addresses[0], records, bytes));
  const [producer, follower] = apps;
  try {
    for (const app of apps) await app.says('isReady');
    const groups = [[producer.child.pid], [follower.child.pid], pids];
    const before = groups.map((group) => sum(group.map(cpuSeconds)));
    producer.child.send('create');
    const end = await follower.says('end');
    const usage = groups.map((group, at) => ({
      us: (sum(group.map(cpuSeconds)) - before[at]) / records * 1e6,
      mib: sum(group.map(peakMib)),
    }));
    const begin = await producer.says('start');
    await producer.says('end'); // over Redis, it can get its own records after the follower
    follower.check();
    return { seconds: end - begin, usage };
  } finally {
    for (const app of apps) await app.stop();
    await stop();
  }
}

function median(values) {
  const sorted = [...values].sort((a, b) => a - b);
  return (sorted[(sorted.length - 1) >> 1] + sorted[sorted.length >> 1]) / 2;
}

function printTable(head, rows) {
  const line = (cells) => `| ${cells.join(' | ')} |`;
  console.log(['', line(head), `|${'---|'.repeat(head.length)}`, ...rows.map(line)].join('\n'));
}

function printRuns(cases) {
  const spread = (values) => [Math.min(...values), median(values), Math.max(...values)]
    .map((value) => value.toFixed(2)).join(' / ');
  printTable(['records', 'run', 'seconds', 'producer', 'follower', 'all servers'],
    cases.map(({ load, kind, runs }) => [load, kind, spread(runs.map(({ seconds }) => seconds)),
      ...[0, 1, 2].map((at) => {
        const of = (field) => median(runs.map(({ usage }) => usage[at][field])).toFixed(0);
        return `${of('us')} us; ${of('mib')} MiB`;
      })]));
}

// Returns whether the ratios are within their limits.
function printRatios(cases) {
  const time = (kind, bytes) => median(cases
    .filter((each) => each.kind === kind && each.bytes === bytes)
    .flatMap(({ runs }) => runs.map(({ seconds }) => seconds))); // NaN if it did not run
  const ratio = ([own, other], bytes = SMALL_BYTES) => time(own, bytes) / time(other, bytes);
  const pairs = ['streams', 'trimmed', 'jetstream', 'pubsub', 'baseline']
    .flatMap((other) => [['muster', other], ['batch', other]])
    .filter((pair) => settings.sizes.some((bytes) => ratio(pair, bytes)));
  printTable(['ratio of the times', ...settings.sizes.map((bytes) => `${bytes} B`)],
    pairs.map((pair) => [pair.join(' / '), ...settings.sizes
      .map((bytes) => (ratio(pair, bytes) ? ratio(pair, bytes).toFixed(2) : ''))]));

  const limits = [[['muster', 'pubsub'], MOST.ofRedis], [['long', 'muster'], MOST.ofShortRun]]
    .filter(([pair]) => ratio(pair));
  console.log();
  for (const [pair, most] of limits) {
    const verdict = settings.short ? 'not judged' : `${ratio(pair) <= most ? 'ok' : 'FAILED'}`;
    console.log(`${pair.join(' / ')}: ${ratio(pair).toFixed(2)}; at most ${most}: ${verdict}`);
  }
  return settings.short || limits.every(([pair, most]) => ratio(pair) <= most);
}

const cases = settings.sizes.flatMap((bytes) => settings.runs.flatMap((kind) => {
  const { start, adapter = kind, times = 1, onlySmall } = KINDS[kind];
  if (onlySmall && bytes !== SMALL_BYTES) return [];
  const records = Math.ceil(settings.records * times / (bytes > SMALL_BYTES ? 10 : 1));
  const load = `${records.toLocaleString('en')} of ${bytes} B`;
  return [{ kind, load, start, adapter, records, bytes, runs: [] }];
}));
let isPassed = false;
try {
  if (cases.length === 0) throw new Error(`these runs need --sizes ${SMALL_BYTES}`);
  for (let round = 0; round < settings.rounds; round += 1) {
    for (const each of round % 2 ? [...cases].reverse() : cases) {
      process.stderr.write(`round ${round + 1}: ${each.kind}, ${each.load}: `);
      each.runs.push(await measure(each));
      process.stderr.write(`${each.runs.at(-1).seconds.toFixed(2)} s\n`);
    }
  }
  printRuns(cases);
  isPassed = printRatios(cases);
} catch (error) {
  console.error(`FAILED: ${error.message}`);
}
console.log(isPassed ? '1 passed, 0 failed' : '0 passed, 1 failed');
process.exit(isPassed ? 0 : 1);
