// Starts the servers of each transport. The producer uses the first, and the follower the second.

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import nats from 'nats';
import redis from 'redis';

import { Cluster, start, until } from '../testing/cluster.js';
import { STREAM } from './adapters.mjs';

/** @typedef {{addresses: string[], pids: number[], stop: () => Promise<void>}} Servers */

const IPS = ['127.0.0.1', '127.0.0.2', '127.0.0.3'];

async function startAll(program, scheme, ips, argumentsOf) {
  const started = [];
  for (const ip of ips) {
    const data = await mkdtemp(join(tmpdir(), 'server-'));
    const server = await start(program, argumentsOf(ip, data), /Ready to accept|Server is ready/);
    started.push({ data, server });
  }
  return {
    addresses: ips.map((ip) => `${scheme}://${ip}`),
    pids: started.map(({ server }) => server.pid),
    async stop() {
      for (const { data, server } of started) {
        await server.stop('SIGKILL');
        await rm(data, { recursive: true, maxRetries: 5 });
      }
    },
  };
}

const redisArguments = (ip, data) => (
  ['--bind', ip, '--protected-mode', 'no', '--save', '', '--dir', data]);

/** @returns {Promise<Servers>} */
export const startPubSub = (program) => startAll(program, 'redis', [IPS[0]], redisArguments);

/** @returns {Promise<Servers>} */
export async function startStreams(program) {
  const servers = await startAll(program, 'redis', IPS, (ip, data) => [...redisArguments(ip, data),
    '--appendonly', 'yes', '--repl-diskless-sync', 'no', '--auto-aof-rewrite-percentage', '0',
    ...(ip === IPS[0] ? [] : ['--replicaof', IPS[0], '6379'])]);
  for (const url of servers.addresses.slice(1)) {
    const client = await redis.createClient({ url }).connect();
    await until('a synchronized replica', async () => (
      /aof_enabled:1.*rewrite_in_progress:0.*master_link_status:up/s.test(await client.info())));
    await client.quit();
  }
  return servers;
}

/** @returns {Promise<Servers>} */
export async function startJetStream(program) {
  const route = (ip) => `nats://${ip}:6222`;
  const servers = await startAll(program, 'nats', IPS, (ip, data) => [
    '-js', '-sd', data, '-n', `n${ip.at(-1)}`, '-a', ip, '--cluster_name', 'bench',
    '--cluster', route(ip), '--routes', IPS.filter((other) => other !== ip).map(route).join()]);
  const client = await nats.connect({ servers: IPS[0] });
  const isReplicated = async () => {
    const { streams } = await client.jetstreamManager({ timeout: 1_000 });
    await streams.add({ name: STREAM, subjects: [STREAM], storage: 'file', num_replicas: 3 });
    const { cluster } = await streams.info(STREAM);
    return cluster.replicas.filter(({ current }) => current).length === 2;
  };
  await until('a stream with three copies', () => isReplicated().catch(() => false));
  await client.close();
  return servers;
}

/** @returns {Promise<Servers>} */
export async function startMuster(program) {
  Cluster.program = program;
  const cluster = await Cluster.start(3);
  return {
    addresses: [1, 2, 3].map((number) => cluster.address(number)),
    pids: [1, 2, 3].map((number) => cluster.agent(number).pid),
    stop: () => cluster.stop(),
  };
}
