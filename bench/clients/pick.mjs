// Prints the nanoseconds per choice for each service in the arguments.

import { Muster } from '../../src/js/client/index.js';

const PICKS = 20_000;
const muster = new Muster();
const resolvers = {};

for (const name of process.argv.slice(2)) {
  resolvers[name] ??= await muster.resolve(name);
  const resolver = resolvers[name];
  const start = performance.now();
  for (let i = 0; i < PICKS; i += 1) resolver.pick();
  console.log(((performance.now() - start) * 1e6) / PICKS);
}
for (const resolver of Object.values(resolvers)) resolver.close();
