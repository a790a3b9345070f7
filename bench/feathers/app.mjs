// The application: node app.mjs ADDRESS RECORDS. ADDRESS is that of Redis, or of an agent.
//
// It creates the records when its parent says so. It tells the parent when it has all, or a fault.

import { feathers } from '@feathersjs/feathers';
import { MemoryService } from '@feathersjs/memory';
import overRedis from 'feathers-sync';
import overMuster from 'feathers-sync-muster';

const RECORD_BYTES = 100; // as JSON

const [address] = process.argv.slice(2);
const records = Number(process.argv[3]);
const now = () => Number(process.hrtime.bigint() / 1000n) / 1e6; // the same in all processes
const textOf = (id) => 'x'.repeat(RECORD_BYTES - '{"text":"","id":}'.length - `${id}`.length);

const app = feathers();
app.configure(
  address.startsWith('redis:') ? overRedis({ uri: address }) : overMuster({ agent: address }));
app.use('records', new MemoryService());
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
  for (let id = 0; id < records; id += 1) await service.create({ text: textOf(id) });
  process.send({ start, created: now() });
});

await app.setup();
await app.sync.ready;
process.send({ isReady: true });
