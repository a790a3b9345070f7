// Compiled, but not run: the types fit how the client is used.

import { Muster, MusterError, type Gap, type Member, type UserEvent } from 'muster-client';

const muster = new Muster('unix:/run/agent.sock', { onRetry: (error: MusterError) => error.code });
const stop = new AbortController();

const members: Member[] = await muster.members({ status: 'alive', tag: 'role=web' });
const { missing = [] } = await muster.send('cache.drop', members[0].name, { wait: '90%' });
const { unsaved, warning } = await muster.send('cache.drop');
if (unsaved) warning?.toUpperCase();
missing.map(({ name, status }) => `${name}: ${status}`);

for await (const event of await muster.subscribe({ cursor: 'mine', signal: stop.signal })) {
  const either: UserEvent | Gap = event;
  if (event.type === 'gap') event.from?.name.toUpperCase();
  else if (typeof event.payload !== 'string') event.payload.byteLength.toFixed();
  await muster.confirm('mine', either.id);
}

for await (const services of muster.watchServices({ name: 'web', status: 'up' })) {
  services.map(({ address, member }) => `${address} on ${member.name}`);
}

const { member } = await muster.owner('nightly', { service: 'web', nearMin: 2 });
await muster.services({ near: true, member: member?.name });

const answering = await muster.answer('cache.*', async ({ name, from, signal }) => {
  signal.throwIfAborted();
  return `${from.name} asks for ${name}`;
});
await muster.answer('ping', () => {}, { signal: stop.signal });
const { results } = await muster.query('cache.size', '', {
  tags: ['role=web'], members: ['web-*'], timeout: 1_000, onResult: ({ after_ms }) => after_ms,
});
results.filter(({ result }) => result === 'failed').map(({ member, detail }) => member.id + detail);
await answering.stop();

// @ts-expect-error An answer is text or bytes.
await muster.answer('cache.size', () => 17);

// @ts-expect-error A payload is text or bytes.
await muster.send('cache.drop', { id: 17 });

const registration = await muster.register('shop', 8080, { weight: 2, drain: 500, check: 'tcp' });
const shop = await muster.resolve('shop', { near: true });
shop.instances.includes(shop.pick());
const response = await muster.fetch('http://shop/', { method: 'POST', connectTimeout: 200 });
response.headers.get('etag');
await new Muster(undefined, { directHosts: ['minio'] }).fetch('http://shop/', { directHosts: [] });
muster.fetch satisfies typeof fetch;
await registration.close();

// @ts-expect-error A timeout is a number.
await muster.fetch('http://shop/', { connectTimeout: '1s' });
