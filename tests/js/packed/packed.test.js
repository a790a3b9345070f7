// The files of `tools/examples/pack`, installed as a user does it: outside the checkout, with an
// empty cache. npm knows only a stand-in registry, so the tests see each name that it asks for.
// Users also install and run the packages through the links in tools/examples.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { cp, mkdir, mkdtemp, readFile, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, beforeEach, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import { Cluster, start } from '../../../tools/examples/testing/cluster.js';
import { DEADLINE_MS } from '../../../tools/examples/testing/timing.js';
import { Registry } from './registry.js';

const EXAMPLES = fileURLToPath(new URL('../../../tools/examples', import.meta.url));

let scratch;
let cluster;
let registry;
let packed; // the paths of the files

async function run(cwd, program, ...args) {
  // Nothing of this machine's settings for npm, and no proxy.
  const env = {
    PATH: process.env.PATH,
    HOME: cwd,
    MUSTER_AGENT: cluster.address(1),
    npm_config_globalconfig: join(scratch, 'no-npmrc'),
    npm_config_registry: registry.url,
    npm_config_audit: 'false',
    npm_config_update_notifier: 'false',
  };
  const timeout = 2 * DEADLINE_MS; // npm writes thousands of files
  return (await promisify(execFile)(program, args, { cwd, env, timeout })).stdout;
}

async function pack(out) {
  const [client, feathers] = (await run(scratch, process.env.MUSTER_PACK, out)).trim().split('\n');
  return { client, feathers };
}

async function project(name, dependencies = {}) {
  const folder = join(scratch, name);
  await mkdir(folder);
  await writeFile(join(folder, 'package.json'), JSON.stringify({ dependencies }));
  return folder;
}

const ourNamesAsked = () => [...registry.asked].filter((name) => name.includes('muster'));

before(async () => {
  scratch = await mkdtemp(join(tmpdir(), 'muster-packed-'));
  cluster = await Cluster.start(1);
  registry = await Registry.start();
  packed = await pack('out');
});

beforeEach(() => registry.asked.clear());

after(async () => {
  registry.stop();
  await cluster.stop();
  await rm(scratch, { recursive: true });
});

test('the mock registry records a request for a Muster package name', async () => {
  const folder = await project('wrong', { 'muster-client': '^0.1.0' });
  await assert.rejects(run(folder, 'npm', 'install'), /E404/);
  assert.deepEqual(ourNamesAsked(), ['muster-client']);
});

test('the packed files are reproducible, with the licence and the version of Muster', async () => {
  const again = await pack('again');
  const source = await readFile(join(process.env.MUSTER_PACK, '../../../src/base/version.cc'));
  for (const [name, path] of Object.entries(packed)) {
    assert.deepEqual(await readFile(again[name]), await readFile(path));
    const content = (file) => run(scratch, 'tar', '-xOf', path, `package/${file}`);
    assert.match(await content('LICENSE'), /Permission is hereby granted/);
    assert.match(await content('README.md'), /npm install \.\//);
    assert.ok(source.includes(`"${JSON.parse(await content('package.json')).version}"`),
      `src/js/${name}/package.json must have the version of src/base/version.cc`);
  }
});

test('the client installs alone, asks the registry for nothing, and works', async () => {
  const folder = await project('client');
  await run(folder, 'npm', 'install', packed.client);
  await run(folder, 'npm', 'update');
  await run(folder, 'npm', 'ci');
  assert.deepEqual([...registry.asked], []);
  assert.deepEqual((await readdir(join(folder, 'node_modules'))).sort(),
    ['.package-lock.json', 'muster-client']);

  const said = await run(folder, 'node', '--input-type=module', '-e', `
    import { Muster } from 'muster-client';
    const muster = new Muster();
    const events = await muster.subscribe({ name: 'hello' });
    await muster.send('hello', (await muster.members())[0].name);
    for await (const { payload } of events) { console.log(payload); break; }`);
  assert.equal(said, 'n1\n');
});

test('the Feathers package installs without fetching a Muster package, and works', async () => {
  const folder = await project('feathers', { '@feathersjs/feathers': '^5' });
  await run(folder, 'npm', 'install', packed.feathers);
  await run(folder, 'npm', 'update');
  assert.ok(registry.asked.has('feathers-sync'));
  assert.deepEqual(ourNamesAsked(), []);

  const said = await run(folder, 'node', '-e', `
    const { feathers } = require('@feathersjs/feathers');
    const sync = require('feathers-sync-muster');
    const [here, there] = [1, 2].map(() => (
      feathers().configure(sync()).use('notes', { create: async (note) => note })));
    there.service('notes').on('created', ({ text }) => { console.log(text); process.exit(); });
    there.sync.ready.then(() => here.service('notes').create({ text: 'from here' }));`);
  assert.equal(said, 'from here\n');
});

test('no directory copied out of the checkout fetches a Muster package', async () => {
  const { workspaces } = JSON.parse(await readFile(join(EXAMPLES, 'package.json')));
  for (const name of ['client', 'feathers', ...workspaces]) {
    const folder = join(scratch, 'copies', name, name);
    await cp(join(EXAMPLES, name), folder, { recursive: true, dereference: true });
    await run(folder, 'npm', 'install', '--package-lock-only');
  }
  assert.deepEqual(ourNamesAsked(), []);
});

test('npm installs and packs the client by its path in tools/examples', async () => {
  const path = join(EXAMPLES, 'client');
  const archive = join(scratch, (await run(scratch, 'npm', 'pack', '--silent', path)).trim());
  for (const [name, source] of Object.entries({ path, archive })) {
    const folder = await project(`client-by-${name}`);
    await run(folder, 'npm', 'install', source);
    const said = await run(folder, 'node', '--input-type=module', '-e', `
      import { Muster } from 'muster-client';
      console.log((await new Muster().members())[0].name);`);
    assert.equal(said, 'n1\n');
  }
  assert.deepEqual([...registry.asked], []);
});

test('npm installs the Feathers package by its path in tools/examples', async () => {
  const folder = await project('feathers-by-path');
  await run(folder, 'npm', 'install', join(EXAMPLES, 'feathers'));
  assert.deepEqual(ourNamesAsked(), []);
  const said = await run(folder, 'node', '-e', `
    const sync = require('feathers-sync-muster');
    import('feathers-sync-muster').then((all) => console.log(typeof sync, all.default === sync));`);
  assert.equal(said, 'function true\n');
});

test('programs import and require files by their paths in tools/examples', async () => {
  const said = await run(EXAMPLES, 'node', '-e', `
    console.log(typeof require('./feathers/index.cjs'));
    Promise.all([import('./client/index.js'), import('./client/browser.js')])
      .then((files) => files.forEach(({ Muster }) => console.log(typeof Muster)));`);
  assert.equal(said, 'function\nfunction\nfunction\n');
});

test('the examples of the packages run by their paths in tools/examples', async () => {
  const agent = cluster.address(1);
  const chat = await start('node', [join(EXAMPLES, 'feathers/example/app.js'), '0', agent],
    /events of other hosts/);
  await chat.stop();
  const web = await start('node',
    [join(EXAMPLES, 'client/example/server.js'), '0', agent.replace('unix:', '')], /ready/);
  try {
    const [url] = /http\S+/.exec(web.said[0]);
    assert.match(await (await fetch(new URL('/client.js', url))).text(), /class Client/);
  } finally {
    await web.stop();
  }
});
