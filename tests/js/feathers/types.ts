// Compiled, but not run: the types fit how the adapter is used.

import { feathers, type HookContext } from '@feathersjs/feathers';
import sync from 'feathers-sync-muster';

const app = feathers();
app.configure(sync({ agent: 'unix:/run/agent.sock', params: ['user'], context: ['tenant'] }));
sync({ batch: true, converge: true });
// @ts-expect-error: the size of a batch is fixed
sync({ batch: 100 });
sync({ converge: (record, { params }) => [params.tenant, record.id] });
app.use('messages', { async create() { return {}; } });
app.service('messages').hooks({
  after: { create: (context: HookContext) => { context[sync.SYNC] = false; } },
});
app.sync.ready.then(() => app.on('sync-gap', () => {}).on('sync-in', () => {}));
