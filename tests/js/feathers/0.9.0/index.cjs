'use strict';

// Carries the events of feathers-sync between all applications that use the same cluster.

const { core, SYNC } = require('feathers-sync');

const Frames = require('./frames.cjs');
const Outbox = require('./outbox.cjs');

const CLOSE_MS = 2_000;

const itself = (message) => message;

// The parameters of a call hold cookies and tokens. Only the named ones leave this process.
function withoutSecrets({ context, ...message }, names) {
  if (!context) return message;
  const { arguments: _, params = {}, ...rest } = context;
  const kept = names.filter((name) => name in params).map((name) => [name, params[name]]);
  return { ...message, context: { ...rest, params: Object.fromEntries(kept) } };
}

const sync = (options = {}) => (app) => {
  const { agent, key = 'feathers-sync', params = [] } = options;
  const { serialize = JSON.stringify, deserialize = JSON.parse } = options;
  app.configure(core);

  const stop = new AbortController();
  const { signal } = stop;
  const report = (error) => {
    if (!signal.aborted) console.error('feathers-sync-muster:', error);
  };

  const frames = new Frames();
  // package.json says where the client is. The packed file has its own copy.
  const muster = import('#client').then(({ Muster }) => new Muster(agent));
  const outbox = new Outbox(
    async (payload) => (await muster).send(key, payload, { retry: true, signal }), report);

  const receive = (event) => {
    // An empty payload: another application has lost events.
    if (event.type === 'gap' || event.payload.length === 0) {
      if (!app.emit('sync-gap', event)) report(new Error('events of other applications are lost'));
      return;
    }
    const data = frames.unpack(event.payload);
    if (data !== undefined) app.emit('sync-in', deserialize(data));
  };

  const subscription = muster.then((client) => client.subscribe({ name: key, signal }));
  subscription.then(async (events) => {
    for await (const event of events) {
      try {
        receive(event);
      } catch (error) {
        report(error); // For example, this application lacks the service.
      }
    }
  }).catch(report);

  const ready = subscription.then(() => {});
  ready.catch(itself); // An application that does not wait for it goes on.
  // Within the application, messages stay objects.
  app.sync = { type: 'muster', serialize: itself, deserialize: itself, ready };

  app.on('sync-out', (message) => {
    try {
      // Listeners in this application do not wait for the agent.
      app.emit('sync-in', message);
    } finally {
      outbox.push(frames.pack(serialize(withoutSecrets(message, params))));
    }
  });

  app.hooks({
    teardown: [async (context, next) => {
      await next();
      const late = new Promise((resolve) => { setTimeout(resolve, CLOSE_MS).unref(); });
      await Promise.race([outbox.flush(), late]);
      stop.abort();
    }],
  });
};

module.exports = Object.assign(sync, { SYNC });
