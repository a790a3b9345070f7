// The measurements. `run` starts this in a copy of tools/examples. README.md has the method.

import { fork } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, readdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { fileURLToPath } from 'node:url';

import { Cluster, start, until } from '../testing/cluster.js';

const APP = fileURLToPath(new URL('app.mjs', import.meta.url));
const AGENTS = ["the producer's agent", "the follower's agent", 'the third agent'];
const MOST = { ofRedis: 3, ofShortRun: 12 };

const settings = JSON.parse(process.argv[2]);

class App {
  said = {};

  constructor(name, address, records) {
    this.child = fork(APP, [address, records]);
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
  return readdirSync(`/proc/${pid}/task`).reduce((sum, task) => sum + ns(task), 0) / 1e9;
}

function peakMib(pid) {
  return /VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'ascii'))[1] / 1024;
}

// `servers`: process ids by name.
async function measure(addresses, servers, records) {
  const apps = ['producer', 'follower'].map((name, at) => new App(name, addresses[at], records));
  const [producer, follower] = apps;
  try {
    for (const app of apps) await app.says('isReady');
    const pids = Object.entries(
      { producer: producer.child.pid, follower: follower.child.pid, ...servers });
    const before = pids.map(([, pid]) => cpuSeconds(pid));
    producer.child.send('create');
    const end = await follower.says('end');
    const usage = Object.fromEntries(pids.map(([name, pid], at) => (
      [name, { us: (cpuSeconds(pid) - before[at]) / records * 1e6, mib: peakMib(pid) }])));
    const begin = await producer.says('start');
    await producer.says('end'); // over Redis, it can get its own records after the follower
    follower.check();
    return { seconds: end - begin, loop: producer.said.created - begin, usage };
  } finally {
    for (const app of apps) await app.stop();
  }
}

async function overRedis(records) {
  const server = await start(settings.redis,
    ['--bind', '127.0.0.1', '--save', '', '--dir', tmpdir()], /Ready to accept/);
  try {
    const address = 'redis://127.0.0.1:6379';
    return await measure([address, address], { Redis: server.pid }, records);
  } finally {
    await server.stop();
  }
}

async function overMuster(program, records) {
  Cluster.program = program;
  const cluster = await Cluster.start(3);
  try {
    const addresses = [1, 2, 3].map((number) => cluster.address(number));
    const agents = Object.fromEntries(AGENTS.map((name, at) => [name, cluster.agent(at + 1).pid]));
    return await measure(addresses, agents, records);
  } finally {
    await cluster.stop();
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

function report(kinds) {
  const spread = (values) => [Math.min(...values), median(values), Math.max(...values)]
    .map((value) => value.toFixed(2)).join(' / ');
  printTable(['run', 'until the follower has all', "the producer's loop"],
    kinds.map(({ name, runs }) => [name,
      `${spread(runs.map(({ seconds }) => seconds))} s`,
      `${median(runs.map(({ loop }) => loop)).toFixed(2)} s`]));
  const processes = new Set(kinds.flatMap(({ runs }) => Object.keys(runs[0].usage)));
  printTable(['CPU for a record; peak memory', ...kinds.map(({ name }) => name)],
    [...processes].map((name) => [name, ...kinds.map(({ runs }) => {
      const of = (field) => median(runs.map(({ usage }) => usage[name][field])).toFixed(0);
      return name in runs[0].usage ? `${of('us')} us; ${of('mib')} MiB` : '';
    })]));

  const [redis, short, long] = kinds.map(({ runs }) => median(runs.map(({ seconds }) => seconds)));
  const ratios = [['Muster / Redis', short / redis, MOST.ofRedis],
    ['ten times the records', long / short, MOST.ofShortRun]];
  console.log();
  for (const [name, ratio, most] of ratios) {
    const verdict = settings.short ? 'not judged' : `${ratio <= most ? 'ok' : 'FAILED'}`;
    console.log(`${name}: ${ratio.toFixed(2)} times as long; at most ${most}: ${verdict}`);
  }
  if (settings.baseline) {
    const cpuOf = ({ usage }) => AGENTS.reduce((sum, name) => sum + usage[name].us, 0);
    const [own, other] = [kinds[1], kinds[3]].map(({ runs }) => median(runs.map(cpuOf)));
    console.log(`CPU of the three agents: ${own.toFixed(1)} us for a record; `
      + `${(own / other).toFixed(2)} times that of the baseline`);
  }
  return settings.short || ratios.every(([, ratio, most]) => ratio <= most);
}

const kinds = [
  ['Redis', overRedis, 1],
  ['Muster', (records) => overMuster(settings.binary, records), 1],
  ['Muster', (records) => overMuster(settings.binary, records), 10],
  settings.baseline && ['baseline', (records) => overMuster(settings.baseline, records), 1],
].filter(Boolean).map(([name, run, times]) => ({
  name: `${name}, ${(settings.records * times).toLocaleString('en')}`,
  run: () => run(settings.records * times),
  runs: [],
}));
let isPassed = false;
try {
  for (let round = 0; round < settings.rounds; round += 1) {
    for (const { name, run, runs } of round % 2 ? [...kinds].reverse() : kinds) {
      process.stderr.write(`round ${round + 1}: ${name}: `);
      runs.push(await run());
      process.stderr.write(`${runs.at(-1).seconds.toFixed(2)} s\n`);
    }
  }
  isPassed = report(kinds);
} catch (error) {
  console.error(`FAILED: ${error.message}`);
}
console.log(isPassed ? '1 passed, 0 failed' : '0 passed, 1 failed');
process.exit(isPassed ? 0 : 1);
