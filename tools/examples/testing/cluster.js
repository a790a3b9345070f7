// Real agents on loopback addresses, for the tests of the examples.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readFile, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';

import { Muster } from '../client/index.js';
import { DEADLINE_MS, reportCrash } from './timing.js';

export const PROGRAM = process.env.MUSTER_PROGRAM;
// The flag for an agent that must be reported as failed soon after it is killed.
export const FAILS_AT_ONCE = '--restart-grace=0s';

const CRASH_SIGNAL = /^SIG(ABRT|BUS|FPE|ILL|SEGV|SYS|TRAP)$/;
const CRASH_REPORT = /(ERROR|WARNING): \w+Sanitizer|:\d+: runtime error: |event\W+agent\.crashed/;

const children = new Set(); // end with us
process.on('exit', () => children.forEach((child) => child.kill()));

// Starts a program, and resolves when it has printed a line that matches `isReady`.
export async function start(command, args, isReady, environment = {}) {
  const child = spawn(command, args, { env: { ...process.env, ...environment } });
  children.add(child);
  const said = [];
  const ready = new Promise((resolve, reject) => {
    for (const stream of [child.stdout, child.stderr]) {
      createInterface(stream).on('line', (line) => {
        said.push(line);
        if (CRASH_REPORT.test(line)) reportCrash(`${command} has crashed: ${line}`);
        if (isReady.test(line)) resolve();
      });
    }
    child.on('error', reject);
    child.on('exit', (code, signal) => {
      children.delete(child);
      // Other programs can abort because of a stall, as HAProxy's watchdog does.
      if ([PROGRAM, Cluster.program].includes(command) && CRASH_SIGNAL.test(signal)) {
        reportCrash(`${command} has crashed with ${signal}:\n${said.slice(-20).join('\n')}`);
      }
      reject(new Error(`${command} ended with ${code}:\n${said.slice(-20).join('\n')}`));
    });
  });
  await inTime(ready, () => `${command} is ready; it said:\n${said.slice(-20).join('\n')}`);
  return {
    said,
    pid: child.pid,
    async stop(signal = 'SIGTERM') {
      if (child.exitCode !== null || child.signalCode !== null) return;
      const ended = once(child, 'exit');
      child.kill(signal);
      await ended;
    },
    pause: () => child.kill('SIGSTOP'),
    resume: () => child.kill('SIGCONT'),
  };
}

// On a loaded machine, any application can start so slowly that this warning is true.
const SLOW_START = /is not up yet: .* reports 'connection refused'/;

// The warnings that Muster's commands have printed. `programs` are results of start().
export function warningsOf(...programs) {
  return programs.flatMap(({ said }) => said)
    .filter((line) => line.startsWith('warning: ') && !SLOW_START.test(line));
}

async function inTime(promise, expected) {
  let timer;
  const late = new Promise((_, reject) => {
    timer = setTimeout(() => reject(new Error(`expected: ${expected()}`)), DEADLINE_MS);
  });
  try {
    return await Promise.race([promise, late]);
  } finally {
    clearTimeout(timer);
  }
}

// Waits until `check` returns something true, and returns that.
export async function until(expected, check, deadlineMs = DEADLINE_MS) {
  const end = Date.now() + deadlineMs;
  for (;;) {
    const result = await check();
    if (result) return result;
    if (Date.now() > end) throw new Error(`expected: ${expected}`);
    await new Promise((resolve) => { setTimeout(resolve, 10); });
  }
}

export class Cluster {
  static program = PROGRAM;
  folder;
  #options; // of all agents
  #running = new Map(); // agents by number

  // Their tolerance is so long that load cannot make a member fail.
  static async start(count, ...options) {
    const cluster = new Cluster();
    cluster.#options = [`--tolerance=${DEADLINE_MS}ms`, ...options];
    cluster.folder = await mkdtemp(join(tmpdir(), 'muster-examples-'));
    for (let number = 1; number <= count; number += 1) await cluster.startAgent(number);
    await cluster.untilJoined();
    return cluster;
  }

  // Resolves when each agent lists all agents as alive.
  async untilJoined() {
    for (const number of this.#running.keys()) {
      const muster = new Muster(this.address(number), { onWarning() {} });
      await until(`n${number} lists all members as alive`, async () => (
        (await muster.members({ status: 'alive' })).length === this.#running.size));
    }
  }

  // All files of an agent, as one text. The agent may rename one meanwhile.
  async stored(number) {
    const folder = `${this.folder}/n${number}`;
    const files = (await readdir(folder, { withFileTypes: true })).filter((file) => file.isFile());
    const read = ({ name }) => readFile(join(folder, name), 'latin1').catch((error) => {
      if (error.code !== 'ENOENT') throw error;
    });
    return (await Promise.all(files.map(read))).join('\n');
  }

  // An address of this machine. Each test process has its own.
  ip(number) {
    return `127.${process.pid >> 8 & 127}.${process.pid & 255}.${number}`;
  }

  // What a client takes as its agent.
  address(number) {
    return `unix:${this.folder}/n${number}/agent.sock`;
  }

  async startAgent(number, ...options) {
    const ip = this.ip(number);
    const join = number > 1 ? [`--join=${this.ip(1)}`] : [];
    const agent = await start(Cluster.program, ['agent', `--name=n${number}`, `--bind=${ip}`,
      `--advertise=${ip}`, `--data-dir=${this.folder}/n${number}`, ...join,
      ...this.#options, ...options], / listening: /);
    this.#running.set(number, agent);
    return agent;
  }

  async kill(number) {
    await this.#running.get(number).stop('SIGKILL');
  }

  agent(number) {
    return this.#running.get(number);
  }

  async stop() {
    for (const agent of this.#running.values()) await agent.stop('SIGKILL');
    await rm(this.folder, { recursive: true });
  }
}
