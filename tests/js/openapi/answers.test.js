// Real responses match the description. The tests are one story: n1 and n2 run, n3 and n4 fail.

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';

import { until } from '../../../tools/examples/testing/cluster.js';
import { DEADLINE_MS } from '../../../tools/examples/testing/timing.js';
import { startAgents, TOKENS } from './agents.js';
import { DescribedApi, expectMatch } from './described.js';

const LINES = 'application/jsonl';
const PATIENCE = { timeout: DEADLINE_MS };
const timeout = '60s'; // the longest that all routes accept

let cluster;
let api;
let routes; // as the agent's own table has them

before(async () => {
  let url;
  ({ cluster, url } = await startAgents(['a', 'a', 'b', 'b']));
  api = await DescribedApi.read(url, TOKENS.operate);
  ({ routes } = await api.call('listRoutes'));
  await until('each host has a row', async () => (await callDatastore('listPresence')).rows[3]);
  await Promise.all([cluster.kill(3), cluster.kill(4)]);
  await until('two members have failed',
    async () => (await api.call('listMembers', { status: ['failed', 'left'] })).members[1]);
});

after(() => cluster?.stop());

async function next(items) {
  return (await items.next()).value;
}

// The status is 503 while another agent has locked the file for a write to a slow disk.
function callDatastore(id, values) {
  return until(`${id} succeeds`, () => api.call(id, values).catch((error) => {
    if (!error.message.startsWith(`${id}: 503 `)) throw error;
  }));
}

async function revalidate(id, values = {}) {
  await api.call(id, { ...values, 'If-None-Match': 'W/"0"' });
  await api.call(id, { ...values, 'If-None-Match': '*', expect: 304 });
}

// Tries both ways to ask for a change.
async function follow(id, values = {}) {
  const { headers } = await api.respond(id, values);
  await api.call(id, { ...values, wait: '1ms', index: headers.get('Muster-Version') });
  await revalidate(id, values);
}

test('the OpenAPI document lists all routes, with their parameters and permissions', () => {
  const described = [...api.operations.values()].map(({ method, path, parameters, security }) => [
    `${method} ${path}`, security[0]?.token[0] ?? 'none',
    parameters.filter((each) => each.in === 'query').map(({ name }) => name)]);
  const real = routes.map((each) => [`${each.method} ${each.path}`, each.right, each.parameters]);
  assert.deepEqual(described.sort(), real.sort());
});

test('the schema check detects a wrong type, a missing field and an unknown field', async () => {
  const { schema } = api.operations.get('listMembers').responses[200].content['application/json'];
  const real = await api.call('listMembers');
  const members = [{ ...real.members[0], extra: 1 }];
  for (const change of [{ version: 1 }, { version: 'a' }, { self: undefined }, { members }]) {
    assert.throws(() => expectMatch(schema, { ...real, ...change }), /does not match/);
  }
});

test('member routes match the schema', PATIENCE, async () => {
  const status = ['alive', 'suspect', 'failed'];
  const filter = { status, tag: ['role', 'zone=a', '!x'], negation: true, name: 'n*', limit: 1 };
  const { next_cursor: cursor } = await api.call('listMembers', filter);
  const { members } = await api.call('listMembers', { ...filter, cursor });
  assert.deepEqual(members.map(({ name }) => name), ['n2']);
  await follow('listMembers');
  for (const name of ['n2', 'n3']) {
    await follow('getMember', { name });
    await api.call('explainMember', { name });
  }
  await api.call('pingMember', { name: 'n2' });
  await api.call('checkReachability', { timeout });
  await api.call('getClusterStatus', { timeout });
});

test('routes for the local agent match the schema', PATIENCE, async () => {
  await follow('getStatus');
  await api.call('getLiveness');
  await api.call('getReadiness');
  await api.call('runDoctor');
  await api.call('setTags', { body: { tags: { rack: 'r7' }, remove: [] } });
  await api.call('setAway', { body: { duration: '5m' } });
  await api.call('getMember', { name: 'n1' });
  assert.equal((await api.call('getReadiness', { expect: 503 })).ready, false);
  await api.call('setAway', { body: { duration: '0s' } });
  const addresses = [cluster.ip(2), cluster.ip(3)];
  const { results } = await api.call('joinCluster', { body: { addresses } });
  assert.equal(results.filter(({ problem }) => problem).length, 1);
  await api.call('reloadAgent');
});

test('service routes match the schema', PATIENCE, async () => {
  const name = 'web:8080';
  await api.call('putService', { name, body: { tags: { v: '2' }, deregister_after: '30m' } });
  await api.call('putService', { name, update: true, body: { status: 'up' } });
  const held = await api.call('putService', { name: 'a:80', hold: true, notices: true, body: {} });
  assert.equal((await next(held)).service, 'a');
  await held.return();
  const overdue = await api.call('putService', {
    name: 'slow:80', hold: true, crash: true, overdue: true,
    body: { status: 'down', start_period: '5m' },
  });
  assert.equal((await next(overdue)).phase, 'broken');
  const failure = { reason: 'no db', cause: 'it is off', advice: 'start it', output: 'timeout' };
  await api.call('describeOwnCheck',
    { name: 'slow:80', address: '', body: { check: 'ping', ...failure } });
  const why = await api.call('explainService', { name: 'slow', local: true });
  assert.equal(why.instances[0].check, 'ping');
  assert.equal(why.instances[0].failure.output, failure.output);
  const forReader = await api.call('explainService', { name: 'slow', token: TOKENS.read });
  assert.equal(forReader.instances[0].failure.output, undefined);
  assert.match(forReader.instances[0].failure.output_note, /operate/);
  await overdue.return();
  await until('the disconnect counts as a crash', async () => (
    await api.call('listServices', { name: 'slow', lost: true })).services[0].crashes === 1);
  assert.equal((await api.call('removeService', { name: 'slow:80' })).retired, true);
  const choice = { tag: ['v=2', 'v!=1'], negation: true, near: true, near_min: 1 };
  const { services } = await api.call('listServices',
    { name: 'web', status: ['up', 'draining'], member: 'n1', ...choice });
  assert.equal(services.length, 1);
  assert.deepEqual((await api.call('listServices', { name: 'web', usable: true })).services,
    services);
  await follow('listServices');
  assert.equal((await api.call('listPrometheusTargets', { service: 'web', ...choice })).length, 1);
  await revalidate('listPrometheusTargets');
  await api.call('getOwner', { name: 'user/7' });
  await api.call('getOwner', { name: 'user/7', service: 'web', ...choice });
  assert.equal((await api.call('getOwner', { name: 'a', service: 'none' })).member, null);
  const ring = await api.call('listOwners',
    { name: 'a', count: 2, service: 'web', tag: ['v=2', '!x'], negation: true });
  assert.equal(ring.owners.length, 1);
  await api.call('beginMaintenance', { name, address: '', body: { reason: 'disk' } });
  const [{ labels }] = await api.call('listPrometheusTargets', { status: ['draining'] });
  assert.equal(labels.__meta_muster_status, 'draining');
  assert.equal((await api.call('endMaintenance', { name, address: '' })).status, 'up');
  const out = await api.call('beginMaintenanceOfAll', { body: { reason: 'reboot' } });
  assert.ok(out.services.some((each) => each.reason === 'maintenance (all): reboot'));
  assert.ok((await api.call('endMaintenanceOfAll')).services.some((each) => each.status === 'up'));
  await api.call('retireService', { name: 'web', expect: 409 });
  await api.call('removeService', { name, address: '' });
  assert.equal((await api.call('retireService', { name: 'web' })).service, 'web');
});

test('event routes match the schema', PATIENCE, async () => {
  await api.call('sendEvent', { body: { name: 'a', payload: 'b', wait: 'all', timeout } });
  const retained = { name: 'last', key: 'k', retain: true, payload_base64: '/w==' };
  await api.call('sendEvents', { body: { events: [retained] } });
  assert.equal((await api.call('listRetainedEvents', { name: '*' })).events.length, 1);
  let id;
  for (const way of [{ accept: LINES, cursor: 'c', from_start: true },
    { since: '1h', skip_prefix: 'own:' }]) {
    const types = new Set();
    for await (const event of await api.call('streamEvents', way)) {
      types.add(event.type);
      ({ id } = event);
      if (event.name === retained.name) break;
    }
    for (const type of ['hello', 'member.failed', 'service.up', 'user']) assert.ok(types.has(type));
  }
  const resume = { type: ['user', 'member.failed'], name: '*', accept: 'text/event-stream' };
  for (const [last, type] of [[id, 'hello'], ['999999-1', 'reset']]) {
    const events = await api.call('streamEvents', { ...resume, 'Last-Event-ID': last });
    assert.equal((await next(events)).type, type);
    await events.return();
  }
  assert.ok((await api.call('listHistory')).length > 0);
  await api.call('listHistory',
    { since: '1h', until: '0s', name: 'n*', type: ['member.failed', 'member.left'], limit: 5 });
  const { incidents } = await api.call('listIncidents', { since: '1h', until: '0s' });
  assert.ok(incidents.length > 0);
  await api.call('setCursor', { name: 'c', body: { after: id } });
  await until('the cursor has no reader',
    async () => (await api.call('listCursors', { name: 'c' })).cursors[0].readers === 0);
  await api.call('removeCursors', { name: 'c' });
});

test('query routes match the schema', PATIENCE, async () => {
  const queries = await api.call('streamQueries', { name: 'version' });
  assert.equal((await next(queries)).type, 'hello');
  const answer = async (body) => api.call('answerQuery', { name: (await next(queries)).id, body });
  const body = { name: 'version', members: ['n1', 'n2', 'n3'], timeout };
  const [whole] = await Promise.all([api.call('sendQuery', { body }), answer({ payload: '1' })]);
  assert.deepEqual(whole.results.map(({ result }) => result), ['answered', 'no_handler', 'gone']);
  const lines = await api.call('sendQuery', { body, stream: true, negation: true });
  await answer({ error: 'broken', exit_code: 3 });
  let last;
  for await (last of lines);
  assert.equal(last.asked, 3);
  await queries.return();
});

test('the metrics, web UI and OpenAPI routes match the schema', PATIENCE, async () => {
  assert.match(await api.call('getMetrics'), /muster_members/);
  await api.call('getPage', { at: '2026-01-01T00:00:00Z', span: '1h', by: 'zone' });
  for (const name of ['page.js', 'page.css', 'page.html']) await api.call('getPageFile', { name });
  await api.call('getOpenApi');
});

test('error responses match the schema', PATIENCE, async () => {
  await api.call('listMembers', { status: ['odd'], expect: 400 });
  await api.call('reloadAgent', { token: TOKENS.use, expect: 403 });
  await api.call('getMember', { name: 'nobody', expect: 404 });
  await api.call('streamEvents', { accept: LINES, 'Last-Event-ID': '999999-1', expect: 404 });
  const events = [{ name: 'a' }, { name: '?' }];
  assert.equal((await api.call('sendEvents', { body: { events }, expect: 400 })).ids.length, 1);
  await api.call('sendEvents', { body: { events }, token: TOKENS.read, expect: 403 });
});

test('datastore, key, restart and leave routes match the schema', PATIENCE, async () => {
  await api.call('listKeys');
  await callDatastore('removePresence', { name: 'n3' });
  await api.call('forceLeave', { name: 'n*', prune: true, evict: false });
  await api.call('changeKeys', { body: { action: 'add', force: true } });
  const { started } = await api.call('getStatus');
  assert.ok((await api.call('restartAgent', { restore: '', cluster_data: 'keep' })).note);
  await until('the agent is back', async () => {
    const status = await api.call('getStatus').catch(() => ({ started }));
    return status.started !== started && status.ready;
  });
  await api.call('leaveCluster');
});

test('each route was tried, with each parameter and each media type', () => {
  assert.deepEqual([...api.untried], []);
});
