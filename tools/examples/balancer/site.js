// All of the example on this machine, for its tests and for bench/balancer: ten backends on three
// hosts, and balancers on one of them.

import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import { Cluster, PROGRAM, start, until, warningsOf } from '../testing/cluster.js';
import { DEADLINE_MS } from '../testing/timing.js';
import { get } from './load.js';

const BACKEND = fileURLToPath(new URL('backend.js', import.meta.url));
const START = fileURLToPath(new URL('start.sh', import.meta.url));

const HOSTS = 3;
const FOREVER = `${DEADLINE_MS}ms`;

export class Site {
  static BACKENDS = 10;

  cluster;
  balancerHost = HOSTS; // the number of its agent
  balancers = [];
  #backends = new Map(); // by number, from 1

  static async start() {
    await promisify(execFile)(START, ['unpack']); // a download may take longer than a start
    const site = new Site();
    site.cluster = await Cluster.start(HOSTS);
    const numbers = Array.from({ length: Site.BACKENDS }, (_, index) => index + 1);
    await Promise.all(numbers.map((number) => site.startBackend(number)));
    await site.untilUp(Site.BACKENDS);
    return site;
  }

  async close() {
    for (const { program } of this.balancers) await program.stop();
    await Promise.all([...this.#backends.values()].map((program) => program.stop('SIGKILL')));
    await this.cluster.stop();
  }

  // What the feeds and the current `muster run` processes have warned about.
  get warnings() {
    return warningsOf(...this.balancers.map(({ program }) => program), ...this.#backends.values());
  }

  // The number of its agent.
  hostOf(backend) {
    return backend % HOSTS + 1;
  }

  // IP:PORT
  backend(number) {
    return `${this.cluster.ip(this.hostOf(number))}:${3000 + number}`;
  }

  async startBackend(number) {
    const [ip, port] = this.backend(number).split(':');
    const program = await start(PROGRAM,
      ['run', `--service=web:${port}`, `--drain=${FOREVER}`, '--', 'node', BACKEND, ip, port],
      /^ready: /, { MUSTER_AGENT: this.cluster.address(this.hostOf(number)) });
    this.#backends.set(number, program);
  }

  // As a deployment does it, except that the drain does not last for a fixed time: a second signal
  // ends it when `untilUnused` has resolved.
  async restartBackend(number, untilUnused) {
    const backend = this.#backends.get(number);
    process.kill(backend.pid, 'SIGTERM');
    await untilUnused();
    await backend.stop();
    await this.startBackend(number);
  }

  // After a reload, the old workers run until they have finished their requests.
  async countNginxWorkers() {
    const { folder } = this.balancers.find(({ kind }) => kind === 'nginx');
    const pid = Number(await readFile(`${folder}/nginx.pid`, 'ascii'));
    return (await readFile(`/proc/${pid}/task/${pid}/children`, 'ascii')).match(/\d+/g).length;
  }

  // The program dies at once. `muster run` sees it, and ends, too.
  killBackend(number) {
    const ready = this.#backends.get(number).said.find((line) => line.startsWith('ready: '));
    process.kill(Number(ready.slice('ready: '.length)), 'SIGKILL');
  }

  // Resolves when the host of the balancers knows so many backends.
  async untilUp(count) {
    await promisify(execFile)(PROGRAM,
      ['wait', `--for=service=web>=${count}`, `--timeout=${FOREVER}`, `--agent=${this.agent}`]);
  }

  // The agent on the host of the balancers.
  get agent() {
    return this.cluster.address(this.balancerHost);
  }

  // `mode`: what start.sh takes. Resolves when it answers.
  async addBalancer(kind, ...mode) {
    const number = this.balancers.length;
    const folder = `${this.cluster.folder}/${kind}${number}`;
    const address = `${this.cluster.ip(this.balancerHost)}:${8080 + number}`;
    const program = await start(START, [kind, folder, address, ...mode], / up$/,
      { MUSTER_AGENT: this.agent, NO_RETRIES: '1' }); // retries would hide an outdated list
    const balancer = {
      kind,
      folder,
      program,
      url: `http://${address}/`,
      // Whether muster feed has told it of this backend.
      knows: async (backend) => (
        (await readFile(`${folder}/web.${kind}`, 'utf8')).includes(this.backend(backend))),
    };
    this.balancers.push(balancer);
    await until(`${kind} answers`, () => get(balancer.url).catch(() => false));
    return balancer;
  }
}
