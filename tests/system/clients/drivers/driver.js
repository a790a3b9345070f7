// The JavaScript driver of the conformance suite. ../README.md describes the protocol.

/* global require */
const { readFileSync } = require('node:fs');
const { createInterface } = require('node:readline');

const registrations = new Map();
const resolvers = new Map();
let muster;

const print = (value) => console.log(JSON.stringify(value));
const warn = (error) => print({ warning: error.message ?? error });
const statuses = (members) => Object.fromEntries(members.map(({ name, status }) => [name, status]));

async function printEach(values, format) {
  for await (const value of values) print(format(value));
}

async function resolver(name, near = false) {
  const key = `${name} ${near}`;
  if (!resolvers.has(key)) resolvers.set(key, await muster.resolve(name, { near }));
  return resolvers.get(key);
}

const operations = {
  async connect({ url, token, ca_file: caFile }) {
    const { Muster } = await import('../../../../src/js/client/index.js');
    const ca = caFile && readFileSync(caFile);
    muster = new Muster(url, { token, ca, onWarning: warn, onRetry: warn });
  },
  async register({ name, port, weight, tags }) {
    registrations.set(name, await muster.register(name, port, { weight, tags }));
  },
  deregister: ({ name }) => registrations.get(name).close(),
  instances: async ({ name }) => (await resolver(name)).instances.map(({ address }) => address),
  async pick({ name, count, near }) {
    const service = await resolver(name, near);
    return Array.from({ length: count }, () => service.pick().address);
  },
  async call({ url, method, body }) {
    const response = await muster.fetch(url,
      { method, body: body || undefined });
    return { status: response.status, body: await response.text() };
  },
  members: async () => statuses(await muster.members()),
  watch_members() {
    printEach(muster.watch(), (members) => ({ members: statuses(members) })).catch(warn);
  },
  async send({ name, payload, key }) {
    await muster.send(name, payload, { key, retain: key !== undefined });
  },
  subscribe({ name, cursor }) {
    const format = ({ type, payload }) => (type === 'gap' ? { gap: true } : { event: payload });
    muster.subscribe({ name, cursor }).then((events) => printEach(events, format)).catch(warn);
  },
  async retained({ name }) {
    const events = await muster.retained({ name });
    return Object.fromEntries(events.map(({ key, payload }) => [key, payload]));
  },
  async owners({ key, count }) {
    return (await muster.owners(key, { count })).map(({ member }) => member.name);
  },
};

async function main() {
  for await (const line of createInterface(process.stdin)) {
    const command = JSON.parse(line);
    try {
      print({ result: await operations[command.op](command) ?? null });
    } catch (error) {
      print({ error: error.message, code: error.name === 'MusterError' ? error.code : '' });
    }
  }
  process.stdout.write('', () => process.exit());
}

main();
