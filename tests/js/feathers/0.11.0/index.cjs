'use strict';

// Carries the events of feathers-sync between all applications that use the same cluster.

const { core, SYNC } = require('feathers-sync');

const Frames = require('./frames.cjs');
const Outbox = require('./outbox.cjs');
const Outgoing = require('./outgoing.cjs');

const READS = new Set(['find', 'get']);

const itself = (message) => message;

// The way to the agent and back, until `close`.
function connect(app, options) {
  const { agent, key = 'feathers-sync' } = options;
  const { serialize = JSON.stringify, deserialize = JSON.parse } = options;
  const stop = new AbortController();
  const { signal } = stop;
  const report = (error) => {
    if (!signal.aborted) console.error('feathers-sync-muster:', error);
  };

  const frames = new Frames();
  // package.json says where the client is. The packed file has its own copy.
  const muster = import('#client').then(({ Muster }) => new Muster(agent, { onRetry }));
  const sending = { retry: true, signal };
  const outbox = new Outbox(
    (payload) => muster.then((client) => client.send(key, payload, sending)), report);

  function onRetry(error, attempt) {
    if (attempt === 1) console.warn(`muster: ${error.message}; trying again`);
    if (error.code !== 'busy') outbox.noteAgentAway();
  }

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
  return {
    ready,
    send: (message) => outbox.push(frames.pack(serialize(message))),
    pace: () => outbox.pace(),
    close: () => outbox.close().then(() => stop.abort()),
  };
}

const sync = (options = {}) => (app) => {
  if (parseInt(app.version, 10) < 5) {
    throw new Error(`feathers-sync-muster needs Feathers 5, and this is Feathers ${app.version}`);
  }
  const outgoing = new Outgoing(app, options);
  app.configure(core);

  let link = connect(app, options); // null between a teardown and the next setup
  // Within the application, messages stay objects.
  app.sync = { type: 'muster', serialize: itself, deserialize: itself, ready: link.ready };

  app.on('sync-out', (message) => {
    try {
      // Listeners in this application do not wait for the agent.
      app.emit('sync-in', message);
    } finally {
      const sent = outgoing.of(message);
      if (sent) link?.send(sent);
    }
  });

  // Hooks of the application run outside the hook that emits the events of a call.
  const paced = (context, next) => (
    READS.has(context.method) ? next() : next().then(() => link?.pace()));
  app.hooks({ around: { all: [paced] } });

  app.hooks({
    setup: [(context, next) => {
      link ??= connect(app, options);
      app.sync.ready = link.ready;
      return next();
    }],
    teardown: [async (context, next) => {
      await next();
      await link?.close();
      link = null;
    }],
  });
};

module.exports = Object.assign(sync, { SYNC });
