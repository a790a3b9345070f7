// Finishes its requests after one SIGTERM. A second one, or one for a cluster worker, aborts them.
const cluster = require('node:cluster');
const http = require('node:http');

const server = http.createServer((request, response) => {
  if (request.url !== '/hold') response.end();
  else http.get('http://127.0.0.1:9000/', (gate) => gate.pipe(response));
}).listen(8080);
if (cluster.isPrimary) process.once('SIGTERM', () => server.close());
