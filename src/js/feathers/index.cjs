'use strict';

// Carries the events of feathers-sync between all applications that use the same cluster.

const { core, SYNC } = require('feathers-sync');

const Batcher = require('./batcher.cjs');
const Frames = require('./frames.cjs');
const Outbox = require('./outbox.cjs');
const Outgoing = require('./outgoing.cjs');
const Versions = require('./versions.cjs');

const READS = new Set(['find', 'get']);
const LOG_AGAIN_MS = 60_000;
const GAP_MS = 1_000;

const itself = (message) => message;

// Passes a warning of the agent on to the application, or else to the log.
function warner(app) {
  const logged = new Map(); // when, by the text without its numbers
  return (warning) => {
    if (app.emit('sync-warning', warning)) return;
    const now = performance.now();
    for (const [text, at] of logged) if (now - at >= LOG_AGAIN_MS) logged.delete(text);
    const text = warning.replace(/[\d.]+/g, '');
    if (logged.has(text)) return;
    logged.set(text, now);
    console.warn(`muster: ${warning}`);
  };
}

// Returns the function that handles each event of the agent.
function receiver(app, { deserialize = JSON.parse }, { frames, versions, sendStamp, report }) {
  const gap = (event, problem) => app.emit('sync-gap', event) || report(new Error(problem));
  const emit = (message) => {
    try {
      app.emit('sync-in', message);
    } catch (error) {
      report(error); // For example, this application lacks the service.
    }
  };
  let gapTimer; // Events that are too late come in bursts, which share a gap.
  const gapSoon = () => {
    gapTimer ??= setTimeout(() => {
      gapTimer = undefined;
      try {
        gap({ type: 'gap' }, 'events arrived too late to be ordered, so records may be stale');
      } catch (error) {
        report(error);
      }
    }, GAP_MS).unref();
  };
  const deliver = (data, stamp) => {
    if (stamp) sendStamp(versions.observe(stamp));
    if (data === undefined) return;
    const message = deserialize(data);
    if (!stamp) {
      emit(message);
      return;
    }
    if (versions.isTooLate(stamp)) gapSoon();
    const [first, again] = versions.accept(stamp, message.event, data);
    if (first) emit(message);
    if (again) emit(deserialize(again));
  };
  return (event) => {
    // An empty payload: another application has lost events.
    if (event.type === 'gap' || event.payload.length === 0) {
      gap(event, 'events from other applications were lost');
      return;
    }
    for (const { data, stamp } of frames.unpackAll(event.payload)) {
      try {
        deliver(data, versions && stamp);
      } catch (error) {
        report(error); // The rest of a batch is still delivered.
      }
    }
  };
}

// The way to the agent and back, until `close`.
function connect(app, options, versions) {
  const { agent, key = 'feathers-sync', serialize = JSON.stringify } = options;
  const stop = new AbortController();
  const { signal } = stop;
  const report = (error) => {
    if (!signal.aborted) console.error('feathers-sync-muster:', error);
  };

  const frames = new Frames();
  // package.json says where the client is. The packed file has its own copy.
  const muster = import('#client')
    .then(({ Muster }) => new Muster(agent, { onRetry, onWarning: warner(app) }));
  const sending = { retry: true, signal };
  const outbox = new Outbox(
    (payload) => muster.then((client) => client.send(key, payload, sending)), report);
  outbox.onUnsaved = () => app.emit('sync-unsaved');
  const batcher = new Batcher(frames, outbox, options.batch);

  function onRetry(error, attempt) {
    if (attempt === 1) console.warn(`muster: ${error.message}; trying again`);
    if (error.code !== 'busy') outbox.noteAgentAway();
  }

  const sendStamp = (stamp) => stamp && outbox.push(frames.packStamp(stamp));
  const receive = receiver(app, options, { frames, versions, sendStamp, report });
  const subscription = muster.then(
    (client) => client.subscribe({ name: key, skipPrefix: frames.ownPrefix, signal }));
  subscription.then(async (events) => {
    sendStamp(versions?.greeting());
    for await (const event of events) {
      try {
        receive(event);
      } catch (error) {
        report(error);
      }
    }
  }).catch(report);

  const ready = subscription.then(() => {});
  ready.catch(itself); // An application that does not wait for it goes on.
  return {
    ready,
    send(message, stamp) {
      const data = serialize(message);
      batcher.add(data, stamp);
      // A serializer may reuse its buffer.
      if (stamp) versions.accept(stamp, message.event, data.buffer ? Buffer.from(data) : data);
    },
    pace: () => outbox.pace(),
    close() {
      batcher.close();
      return outbox.close().then(() => stop.abort());
    },
  };
}

const sync = (options = {}) => (app) => {
  if (parseInt(app.version, 10) < 5) {
    throw new Error(`feathers-sync-muster needs Feathers 5, and this is Feathers ${app.version}`);
  }
  const outgoing = new Outgoing(app, options);
  const versions = options.converge ? new Versions(app, options.converge) : undefined;
  app.configure(core);

  let link = connect(app, options, versions); // null between a teardown and the next setup
  // Within the application, messages stay objects.
  app.sync = { type: 'muster', serialize: itself, deserialize: itself, ready: link.ready };

  app.on('sync-out', (message) => {
    let stamp; // It comes first, because a listener can emit further events.
    try {
      stamp = versions?.stamp(message);
    } catch (error) {
      console.error('feathers-sync-muster: the record has no usable id:', error);
    }
    try {
      // Listeners in this application do not wait for the agent.
      app.emit('sync-in', message);
    } finally {
      const sent = outgoing.of(message);
      if (sent) link?.send(sent, stamp);
    }
  });

  // Hooks of the application run outside the hook that emits the events of a call.
  const paced = (context, next) => (
    READS.has(context.method) ? next() : next().then(() => link?.pace()));
  app.hooks({ around: { all: [paced] } });

  app.hooks({
    setup: [(context, next) => {
      link ??= connect(app, options, versions);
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
