// The JavaScript driver of the conformance suite. ../README.md describes the protocol.

/* global require */
const { readFileSync } = require('node:fs');
const { createInterface } = require('node:readline');

const registrations = new Map();
const resolvers = new Map();
let muster;
let fetchOptions;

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

async function firstByte(response) {
  const reader = response.body.getReader();
  const { value } = await reader.read();
  await reader.cancel();
  return String.fromCharCode(value[0]);
}

const operations = {
  async connect({ url, token, ca_file: caFile, near, ...options }) {
    const { Muster } = await import('../../../../src/js/client/index.js');
    const ca = caFile && readFileSync(caFile);
    muster = new Muster(url, { token, ca, onWarning: warn, onRetry: warn });
    const connectTimeout = options.connect_timeout && options.connect_timeout * 1000;
    fetchOptions = { near, connectTimeout, directHosts: options.direct_hosts };
    resolvers.clear();
  },
  async register({ name, port, weight, tags, check }) {
    registrations.set(name, await muster.register(name, port, { weight, tags, check }));
  },
  deregister: ({ name }) => registrations.get(name).close(),
  instances: async ({ name }) => (await resolver(name)).instances.map(({ address }) => address),
  async pick({ name, count, near }) {
    const service = await resolver(name, near);
    return Array.from({ length: count }, () => service.pick().address);
  },
  async call({ url, method, headers, body, repeat = 1, stream, timeout, manual, peek, plain }) {
    const text = body?.repeat(repeat) || undefined;
    const init = {
      method,
      headers,
      body: stream ? new Blob([text]).stream() : text,
      duplex: 'half',
      redirect: manual ? 'manual' : 'follow',
      signal: timeout && AbortSignal.timeout(timeout * 1000),
    };
    const response = await (
      plain ? fetch(url, init) : muster.fetch(url, { ...init, ...fetchOptions }));
    return {
      status: response.status,
      body: await (peek ? firstByte(response) : response.text()),
      url: response.url,
      redirected: response.redirected,
      headers: Object.fromEntries(response.headers),
    };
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
      const code = error.name === 'MusterError' ? error.code : '';
      print({ error: `${error.message} ${error.hint ?? ''}`, code, type: error.name });
    }
  }
  process.stdout.write('', () => process.exit());
}

main();
