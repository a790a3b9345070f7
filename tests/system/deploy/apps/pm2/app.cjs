// pm2 stops its applications with SIGINT, whichever signal it has received.
require('../server.cjs');

process.once('SIGINT', () => process.emit('SIGTERM'));
