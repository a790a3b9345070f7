// The application's side of each transport. `redis` and `nats` are dependencies of feathers-sync.

import sync from 'feathers-sync';
import overMuster from 'feathers-sync-muster';
import nats from 'nats';
import redis from 'redis';

export const STREAM = 'records';

const itself = (message) => message;

// The fields that Muster's adapter sends. They hold the record twice instead of four times.
function trim({ event, path, data, context: { method, type } }) {
  return { event, path, data, context: { path, method, type, event, result: data, params: {} } };
}

// Like Muster's adapter, these emit their own events locally, and await no acknowledgement.
// `open` gets the function for received messages, and resolves to the function that sends one.
const adapter = (open, select = itself) => (app) => {
  app.configure(sync.core);
  const receive = (text) => app.emit('sync-in', JSON.parse(text));
  const ready = open(receive).then((send) => app.on('sync-out', (message) => {
    app.emit('sync-in', message);
    send(JSON.stringify(select(message)));
  }));
  app.sync = { serialize: itself, deserialize: itself, ready };
};

async function readStream(client, receive) {
  for (let id = '0'; client.isOpen;) {
    const [{ messages }] = await client.xRead({ key: STREAM, id }, { BLOCK: 0, COUNT: 1_000 });
    for (const { message } of messages) receive(message.text);
    id = messages.at(-1).id;
  }
}

const overStreams = (select) => (url, isFollower) => adapter(async (receive) => {
  const client = await redis.createClient({ url }).connect();
  if (isFollower) readStream(client, receive);
  return (text) => client.xAdd(STREAM, '*', { text });
}, select);

/** @type {Record<string, (address: string, isFollower: boolean) => (app: object) => void>} */
export const ADAPTERS = {
  muster: (agent) => overMuster({ agent }),
  batch: (agent) => overMuster({ agent, batch: true }),
  pubsub: (uri) => sync({ uri }),
  streams: overStreams(itself),
  trimmed: overStreams(trim),
  jetstream: (servers, isFollower) => adapter(async (receive) => {
    const stream = (await nats.connect({ servers })).jetstream({ timeout: 60_000 });
    if (isFollower) {
      await stream.subscribe(STREAM, nats.consumerOpts().orderedConsumer()
        .callback((_, message) => message && receive(message.string())));
    }
    return (text) => stream.publish(STREAM, text);
  }),
};
