// Stops gracefully only if the primary alone receives the signal.
const cluster = require('node:cluster');

cluster.setupPrimary({ exec: 'server.cjs' });
cluster.fork();
process.once('SIGTERM', () => cluster.disconnect());
