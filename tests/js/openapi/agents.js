// Real agents with many features turned on, so that their responses have many optional fields.

import { execFileSync } from 'node:child_process';
import { writeFile } from 'node:fs/promises';

import { Cluster, FAILS_AT_ONCE, PROGRAM } from '../../../tools/examples/testing/cluster.js';

export const TOKENS = {
  read: 'read-0123456789abcdef',
  use: 'use-0123456789abcdef',
  operate: 'operate-0123456789abcdef',
};

// n1 listens on `url`. Each member has the tag `role`, and the zone that `zones` gives it.
export async function startAgents(zones) {
  const cluster = await Cluster.start(0, '--profile=local', '--tag=role=web',
    '--check-output=local');
  const secret = async (name, text) => {
    await writeFile(`${cluster.folder}/${name}`, text, { mode: 0o600 });
    return `${cluster.folder}/${name}`;
  };
  const key = execFileSync(PROGRAM, ['keygen']);
  const tokens = Object.entries(TOKENS).map((pair) => `${pair.join(' ')}\n`).join('');
  const first = [`--http=${cluster.ip(1)}:7980`, `--http-tokens=${await secret('tokens', tokens)}`,
    `--dns=${cluster.ip(1)}:7953`];
  for (const [at, zone] of zones.entries()) {
    await cluster.startAgent(at + 1, `--zone=${zone}`, ...(at === 0 ? first : [FAILS_AT_ONCE]),
      `--key-file=${await secret(`keys${at}`, key)}`,
      `--datastore=sqlite:${cluster.folder}/shared.db`);
  }
  await cluster.untilJoined();
  return { cluster, url: `http://${cluster.ip(1)}:7980` };
}
