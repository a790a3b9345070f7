// A chat server. Run one on each host: browsers at any of them see all messages.
//
//   node app.js PORT [AGENT]

import { feathers } from '@feathersjs/feathers';
import { memory } from '@feathersjs/memory';
import socketio from '@feathersjs/socketio';
import sync from 'feathers-sync-muster';

const [port, agent] = process.argv.slice(2);

const app = feathers();
app.configure(socketio());
app.configure(sync({ agent, batch: true, converge: true })); // before the services
app.use('messages', memory());

app.service('messages').hooks({
  after: {
    create(context) {
      // This message is only for browsers at this host.
      if (context.result.isLocal) context[sync.SYNC] = false;
    },
  },
});

app.on('connection', (connection) => app.channel('everybody').join(connection));
app.publish(() => app.channel('everybody'));

const server = await app.listen(Number(port));
console.log(`listens on port ${server.address().port}`);
await app.sync.ready;
console.log('gets the events of other hosts');

process.once('SIGTERM', async () => {
  await app.teardown();
  process.exit();
});
