// Public tools accept the description that an agent serves.

import assert from 'node:assert/strict';
import { exec } from 'node:child_process';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { after, before, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import SwaggerParser from '@apidevtools/swagger-parser';
import { Muster } from 'muster-client';

import { timed } from '../../../tools/examples/testing/timing.js';
import { startAgents, TOKENS } from './agents.js';

const URL_IN_MANUAL = 'http://127.0.0.1:7980';

const pathOf = (name) => fileURLToPath(new URL(name, import.meta.url));
const read = (name) => readFile(pathOf(`../../../${name}`), 'utf8');

let cluster;
let url;
let served;
let folder; // below tests/js, so that it finds the installed packages

before(async () => {
  folder = await mkdtemp(pathOf('project-'));
  ({ cluster, url } = await startAgents(['a', 'a']));
  served = await (await fetch(`${url}/v1/openapi.json`)).text();
});

after(async () => {
  await cluster?.stop();
  await rm(folder, { recursive: true });
});

test('the agent serves the same OpenAPI document as the manual', async () => {
  assert.ok(served === await read('src/manual/openapi.json'), 'the program has another file');
});

test('a validator accepts the OpenAPI document and rejects a damaged copy', async () => {
  const { openapi } = await SwaggerParser.validate(JSON.parse(served));
  assert.equal(openapi, '3.1.0');
  const damaged = JSON.parse(served.replace('"in": "query"', '"in": "nowhere"'));
  await assert.rejects(SwaggerParser.validate(damaged), /schema validation failed/);
});

test('the client that the manual generates lists members and sends an event', async (t) => {
  const section = (await read('src/manual/api.md')).split('## Generate a client')[1].split('\n## ');
  const [, name, program] = section[0].match(/^```js file=(\S+)\n(.*?)^```/ms);
  const [install, ...commands] = section[0].match(/^```sh needs=registry\n(.*?)\n```/ms)[1]
    .split('\n');

  // The lock file has installed what the first command names.
  assert.match(install, /^npm install /);
  const { packages } = JSON.parse(await read('tools/examples/package-lock.json'));
  for (const each of install.split(' ').slice(2)) {
    const [, dependency, major] = each.match(/^(.+)@(\d+)$/);
    assert.equal(packages[`node_modules/${dependency}`].version.split('.')[0], major, each);
  }

  await writeFile(`${folder}/openapi.json`, served);
  await writeFile(`${folder}/use.token`, `${TOKENS.use}\n`);
  await writeFile(`${folder}/${name}`, program);
  const last = commands.pop();
  assert.ok(last.includes(URL_IN_MANUAL) && !program.includes('://'), 'it must ask our agent');
  const run = async (script) => (await promisify(exec)(script.replaceAll(URL_IN_MANUAL, url),
    { cwd: folder, env: { ...process.env, npm_config_offline: 'true' } })).stdout;
  assert.equal(await run(commands.join(' && ')), '');
  // The program omits a member that is suspect, and waits only 5 s for the receipts.
  await timed(t, { stallMs: 200, disk: true }, async () => {
    await cluster.untilJoined();
    assert.equal(await run(last), 'n1 alive\nn2 alive\n2 members have the event\n');
  });

  let received;
  for await (const event of await new Muster(cluster.address(2)).subscribe({ fromStart: true })) {
    received = [event.name, event.payload];
    break;
  }
  assert.deepEqual(received, ['cache.drop', 'user:7']);
});
