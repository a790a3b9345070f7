// A program to run behind the balancers:
//
//   muster run --service web:3001 --drain 2s -- node backend.js 10.0.1.11 3001

import http from 'node:http';

const [host, port] = process.argv.slice(2);
let requests = 0;

const server = http.createServer((request, response) => {
  requests += 1;
  if (request.url === '/metrics') {
    response.end(`requests_total ${requests}\n`);
  } else {
    // The work takes some time, so there is always a request on its way.
    setTimeout(() => response.end(`${host}:${port}\n`), 20);
  }
});
server.listen(Number(port), host, () => console.log(`ready: ${process.pid}`));

// Ends when all requests are answered.
process.on('SIGTERM', () => {
  server.close();
  server.closeIdleConnections();
});
