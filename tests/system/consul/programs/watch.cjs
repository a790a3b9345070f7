// Keeps the healthy instances of `web` in a file, with npm's client: node watch.cjs FILE

const fs = require('node:fs');
const Consul = require('consul');

const file = process.argv[2];
const client = new Consul();
const watch = client.watch({
  method: client.health.service,
  options: { service: 'web', passing: true, wait: '10m' },
  maxAttempts: 100,
});
watch.on('change', (entries) => {
  fs.writeFileSync(`${file}.new`, JSON.stringify(entries));
  fs.renameSync(`${file}.new`, file);
});
watch.on('error', (error) => console.error(`watch.cjs: ${error.message}`));
