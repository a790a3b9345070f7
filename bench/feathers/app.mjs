// The application: node app.mjs ROLE ADAPTER ADDRESS RECORDS BYTES. BYTES is a record's JSON size.
//
// It creates the records when its parent says so. It tells the parent when it has all, or a fault.

import { feathers } from '@feathersjs/feathers';

import { ADAPTERS } from './adapters.mjs';

const [role, adapter, address] = process.argv.slice(2);
const [records, bytes] = process.argv.slice(5).map(Number);
const now = () => Number(process.hrtime.bigint() / 1000n) / 1e6; // the same in all processes
const textOf = (id) => 'x'.repeat(bytes - '{"text":"","id":}'.length - `${id}`.length);

const app = feathers();
app.configure(ADAPTERS[adapter](address, role === 'follower'));
app.use('records', { create: async (record) => record });
const service = app.service('records');

let count = 0;
let isFaulty = false;
function fail(fault) {
  if (!isFaulty) process.send({ fault });
  isFaulty = true;
}
app.on('sync-gap', () => fail(`a gap after ${count} records`));
service.on('created', ({ id, text }) => {
  if (id !== count || text !== textOf(id)) fail(`record ${id} came in place of record ${count}`);
  count += 1;
  if (count === records) process.send({ end: now() });
});

process.on('disconnect', () => process.exit());
process.on('message', async (order) => {
  if (order === 'count') {
    process.send({ count });
    return;
  }
  const start = now();
  for (let id = 0; id < records; id += 1) {
    await service.create({ text: textOf(id), id });
    if (id % 100 === 0) await new Promise(setImmediate); // Otherwise, only Muster would do I/O.
  }
  process.send({ start });
});

await app.setup();
await app.sync.ready;
process.send({ isReady: true });
