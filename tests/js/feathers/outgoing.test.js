// What leaves an application with Feathers' own authentication, and what browsers at another host
// see of it. The folder 0.9.0 has that release of the package, unchanged.

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';

import { AuthenticationService, JWTStrategy, authenticate } from '@feathersjs/authentication';
import { LocalStrategy, hooks, passwordHash } from '@feathersjs/authentication-local';
import { OAuthStrategy, oauth } from '@feathersjs/authentication-oauth';
import express, { errorHandler, json, rest } from '@feathersjs/express';
import { feathers } from '@feathersjs/feathers';
import { MemoryService } from '@feathersjs/memory';
import { resolve, resolveData, resolveExternal, resolveResult, virtual } from '@feathersjs/schema';
import socketio from '@feathersjs/socketio';
import sync from 'feathers-sync-muster';
import { io } from 'socket.io-client';

import { Cluster, until } from '../../../tools/examples/testing/cluster.js';
import released from './0.9.0/index.cjs';

const TYPED = 'typed-by-the-user';
const SECRET = new RegExp(`${TYPED}|\\$2[aby]\\$04\\$|eyJhbGciOi`); // password, hash or token
const LOGINS = ['authentication', 'api/v2/sessions'];
const EVENTS = ['created', 'updated', 'patched', 'removed'];

// Users have a `password` that a resolver hides. Admins have a `pin` that a hook hides.
function addAuthentication(app) {
  const common = { secret: 's'.repeat(32), entity: 'user', authStrategies: ['jwt', 'local'] };
  const local = (passwordField) => ({ usernameField: 'email', passwordField, hashSize: 4 });
  app.set(LOGINS[0], { ...common, service: 'users', local: local('password'),
    oauth: { origins: ['http://127.0.0.1'], github: { key: 'k', secret: 's' } } });
  app.set(LOGINS[1], { ...common, service: 'admins', local: local('pin') });
  for (const path of LOGINS) {
    const service = new AuthenticationService(app, path);
    service.register('jwt', new JWTStrategy());
    service.register('local', new LocalStrategy());
    if (path === LOGINS[0]) service.register('github', new OAuthStrategy());
    app.use(path, service);
  }
  app.configure(oauth());
  app.use('sign-in', { create: (data) => app.service(LOGINS[0]).create(data) });
  const hide = () => undefined;
  app.service('users').hooks({
    around: { all: [resolveExternal(resolve({ password: hide, team: hide }))] },
    before: { all: [resolveData(resolve({ password: passwordHash({ strategy: 'local' }) }))] },
  });
  app.service('admins').hooks({
    before: { all: [(context) => (context.data ? hooks.hashPassword('pin')(context) : context)] },
    after: { all: [hooks.protect('pin')] },
  });
  const author = virtual((_, { params }) => app.service('users').get(params.user.id));
  app.service('posts').hooks({
    around: { all: [authenticate('jwt'), resolveExternal(), resolveResult(resolve({ author }))] },
  });
}

class Site {
  sent = []; // messages, as the package has serialized them
  heard = []; // what listeners got
  seen = []; // what the browser got

  async open(configure, options) {
    const serialize = (message) => this.sent[this.sent.push(JSON.stringify(message)) - 1];
    const app = express(feathers()).use(json()).configure(rest()).configure(socketio());
    this.app = app.configure(configure({ ...options, serialize }));
    for (const path of ['users', 'admins', 'posts', 'notes']) {
      app.use(path, new MemoryService({ multi: true }));
    }
    addAuthentication(app);
    app.use(errorHandler({ logger: false }));
    for (const path of Object.keys(app.services)) {
      for (const event of EVENTS) {
        app.service(path).on(event, (data, context) => this.heard.push({ path, data, context }));
      }
    }
    app.on('connection', (connection) => app.channel('all').join(connection));
    app.publish(() => app.channel('all'));
    const server = await app.listen(0, '127.0.0.1');
    server.keepAliveTimeout = 0; // or it could close a connection that a late request reuses
    await until('the port', () => server.address());
    await app.sync.ready;
    this.url = `http://127.0.0.1:${server.address().port}`;
    this.browser = io(this.url, { transports: ['websocket'] });
    this.browser.onAny((name, record) => this.seen.push([name, record]));
    await this.socket('find', 'notes', {});
    return this;
  }

  socket(...request) {
    return new Promise((done, fail) => {
      this.browser.emit(...request, (error, result) => (error ? fail(error) : done(result)));
    });
  }

  async rest(method, path, body, token) {
    const headers = { 'content-type': 'application/json', authorization: `Bearer ${token}` };
    if (!token) delete headers.authorization;
    const response = await fetch(`${this.url}/${path}`,
      { method, headers, body: JSON.stringify(body), redirect: 'manual' });
    assert.ok(response.status < 400, `${method} ${path}: ${response.status}`);
    return response.status < 300 ? response.json() : undefined;
  }

  async close() {
    this.browser.close();
    this.app.server.closeAllConnections();
    await this.app.teardown();
  }
}

let cluster;
before(async () => { cluster = await Cluster.start(2); });
after(() => cluster?.stop());

// Two applications at two hosts. `settle` waits until all events of `here` have arrived.
async function pair(t, { sender = sync, receiver = sync, ...options } = {}) {
  const key = `test-${Math.random()}`;
  const here = await new Site().open(sender, { agent: cluster.address(1), key, ...options });
  const there = await new Site().open(receiver, { agent: cluster.address(2), key });
  t.after(() => Promise.all([here.close(), there.close()]));
  const settle = async () => {
    here.app.service('notes').emit('created', { isLast: true });
    await until('the last event', () => there.seen.at(-1)?.[1]?.isLast);
    for (const list of [here.sent, there.heard, there.seen]) list.pop();
  };
  return { here, there, settle };
}

test('no password, hash or token reaches a data directory, with any login method', async (t) => {
  const { here, there, settle } = await pair(t, { params: ['user'] });
  const logins = [[LOGINS[0], 'users', 'password'], [LOGINS[1], 'admins', 'pin']];
  for (const [path, users, field] of logins) {
    const user = (email) => ({ email, [field]: TYPED });
    const login = { strategy: 'local', ...user('rest') };
    await here.rest('POST', users, user('rest'));
    await here.socket('create', users, user('socket'));
    await here.app.service(users).create([user('internal'), user('bulk')]);
    await here.app.service(users).update(1, user('updated'));
    await here.app.service(users).patch(null, { [field]: TYPED });
    await here.app.service(users).remove(1);

    const { accessToken } = await here.rest('POST', path, login);
    assert.match(accessToken, SECRET);
    await here.rest('POST', path, { strategy: 'jwt', accessToken });
    await here.socket('create', path, login);
    if (users === 'users') {
      await here.rest('POST', 'posts', { text: 'by REST' }, accessToken);
      await here.socket('create', 'posts', [{ text: 'by socket' }]);
      await here.rest('POST', 'sign-in', login);
      await here.rest('POST', 'oauth/github', {});
      here.app.service('oauth/:provider/callback').emit('created', { location: accessToken });
    }
    await here.rest('DELETE', `${path}/${accessToken}`, undefined, accessToken);
    await here.socket('remove', path, null);
  }
  here.app.service('notes').emit('created', { text: 'a logout' }, here.heard.at(-1).context);
  await settle();

  const paths = ({ heard }) => [...new Set(heard.map(({ path }) => path))].sort();
  assert.deepEqual(paths(here), Object.keys(here.app.services).sort());
  assert.deepEqual(paths(there), ['admins', 'notes', 'posts', 'users']);
  assert.doesNotMatch(here.sent.join('\n'), SECRET);
  for (const agent of [1, 2]) {
    // Events do not wait for a slow disk. They reach it in their order.
    await until(`the last event of n${agent}`,
      async () => /isLast/.test(await cluster.stored(agent)));
    const stored = await cluster.stored(agent);
    assert.ok(stored.includes('by socket'), `n${agent}`);
    assert.ok(!SECRET.test(stored), `n${agent}`);
  }
});

test('only the standard and the configured context fields are sent', async (t) => {
  const { here, there, settle } = await pair(t, { context: ['tenant', 'data'], params: ['lang'] });
  here.app.service('notes').hooks({ after: { all: [(context) => {
    Object.assign(context, { tenant: 'shop', transaction: { context }, http: { status: 200 } });
  }] } });
  await here.app.service('notes').create({ text: 'a' });
  await here.app.service('notes').patch(0, { text: 'b' }, { lang: 'de', cookie: 'c' });
  await settle();
  const { app, service, ...context } = there.heard[1].context;
  assert.ok(app === there.app && service === app.service('notes'));
  assert.deepEqual(context, {
    path: 'notes', method: 'patch', type: 'around', event: 'patched', id: 0, tenant: 'shop',
    data: { text: 'b' }, result: { id: 0, text: 'b' }, params: { lang: 'de' },
  });
  assert.ok(here.heard[1].context.transaction);
});

test('a field named password is sent if browsers would receive it too', async (t) => {
  const { here, there, settle } = await pair(t);
  await here.app.service('notes').create({ password: 'of the guest network' });
  await settle();
  assert.deepEqual(there.seen, [['notes created', { id: 0, password: 'of the guest network' }]]);
});

test('each event of a bulk call has only its own record', async (t) => {
  const { here, there, settle } = await pair(t);
  const notes = here.app.service('notes').hooks({ around: { all: [resolveExternal()] } });
  const records = [
    ...await notes.create(Array.from({ length: 300 }, () => ({ text: 'x'.repeat(100) }))),
    ...await notes.patch(null, { text: 'y' }),
    ...await notes.remove(null),
  ];
  assert.ok(Math.max(...here.sent.map(({ length }) => length)) < 600);
  await settle();
  assert.deepEqual(there.seen.map(([, record]) => record), records);
  assert.deepEqual(there.heard.map(({ context }) => context.result), records);
});

const DISPATCHES = {
  reversed: [(all) => all.reverse(), [{ id: 0, text: 'a' }, { id: 1, text: 'b' }]],
  filtered: [(all) => all.slice(1), [{}, { id: 1, text: 'b' }]],
  'without ids': [(all) => all.map(({ text }) => ({ text })), [{ text: 'a' }, { text: 'b' }]],
  'filtered, without ids': [() => [{ text: 'b' }], [{}, {}]],
  'a summary': [(all) => ({ count: all.length }), [{ count: 2 }, { count: 2 }]],
};
for (const [name, [change, expected]] of Object.entries(DISPATCHES)) {
  test(`browsers get no hidden field and no other record if a dispatch is ${name}`, async (t) => {
    const { here, there, settle } = await pair(t);
    here.app.service('notes').hooks({ after: { create: [(context) => {
      context.dispatch = change(context.result.map(({ id, text }) => ({ id, text })));
    }] } });
    await here.app.service('notes').create([{ text: 'a', hidden: 1 }, { text: 'b', hidden: 2 }]);
    await settle();
    assert.deepEqual(there.seen.map(([, record]) => record), expected);
  });
}

for (const old of ['sender', 'receiver']) {
  test(`listeners and browsers get their records if the ${old} has version 0.9.0`, async (t) => {
    const { here, there, settle } = await pair(t, { [old]: released, params: ['lang'] });
    await here.app.service('users').create({ email: 'a', password: 'p', team: 7 }, { lang: 'de' });
    await here.app.service('notes').create([{ text: 'a' }, { text: 'b' }]);
    await here.app.service('notes').patch(1, { text: 'c' });
    await here.app.service('notes').remove(0);
    await settle();
    assert.deepEqual(there.seen, [
      ['users created', { id: 0, email: 'a' }],
      ['notes created', { id: 0, text: 'a' }],
      ['notes created', { id: 1, text: 'b' }],
      ['notes patched', { id: 1, text: 'c' }],
      ['notes removed', { id: 0, text: 'a' }],
    ]);
    // A publisher can choose its channel by a field that browsers do not get.
    const { data, context } = there.heard[0];
    assert.deepEqual([data.team, context.result.team, context.params], [7, 7, { lang: 'de' }]);
  });
}

test('an invalid option is rejected with its value and a fix', () => {
  const refuses = (options, text) => assert.throws(() => feathers().configure(sync(options)), text);
  refuses({ context: 'data' }, /'context' is "data"; use a list/);
  refuses({ params: [1] }, /'params' is \[1\]; use a list/);
  refuses({ context: ['params'] }, /lists 'params'.*in the option 'params'/);
});
