// A web page that shows the cluster's members, and notes that its readers write.
//
//   node server.js PORT [SOCKET]
//
// Browsers talk to this server, and this server talks to the agent. So it decides who may read and
// write what. This one lets everybody read members and notes, and write notes.

import { existsSync } from 'node:fs';
import http from 'node:http';
import { readFile } from 'node:fs/promises';
import { json } from 'node:stream/consumers';

import { Muster } from 'muster-client';

const USUAL_SOCKETS = ['/var/lib/muster/agent.sock', '/run/muster/agent.sock'];
const usualSocket = USUAL_SOCKETS.find(existsSync) ?? USUAL_SOCKETS[0];
const [port, socketPath = usualSocket] = process.argv.slice(2);
const muster = new Muster(`unix:${socketPath}`);

const FILES = {
  '/': ['page.html', 'text/html'],
  '/browser.js': ['../browser.js', 'text/javascript'],
  '/client.js': ['../client.js', 'text/javascript'],
};

async function sendFile([path, type], response) {
  const content = await readFile(new URL(path, import.meta.url));
  response.writeHead(200, { 'content-type': type }).end(content);
}

// Passes a request on to the agent, and the answer back, also if it is an endless stream.
async function forward(path, { headers }, response) {
  const kept = ['accept', 'last-event-id'].filter((name) => name in headers);
  const toAgent = http.get({
    socketPath, path, headers: Object.fromEntries(kept.map((name) => [name, headers[name]])),
  }, (answer) => {
    response.writeHead(answer.statusCode, answer.headers);
    answer.pipe(response);
  });
  toAgent.on('error', () => response.destroy());
  response.on('close', () => toAgent.destroy());
}

async function sendNote(request, response) {
  const { name, payload } = await json(request);
  // A page of another site cannot send this type.
  if (name !== 'note' || request.headers['content-type'] !== 'application/json') {
    response.writeHead(403).end();
    return;
  }
  // The result includes `warning` and `unsaved`, so the browser gets them, too.
  response.end(JSON.stringify(await muster.send('note', payload)));
}

async function answer(request, response) {
  const { pathname, search } = new URL(request.url, 'http://server');
  switch (`${request.method} ${pathname}`) {
    case 'GET /muster/v1/members':
    case 'GET /muster/v1/events':
      return forward(pathname.replace('/muster', '') + search, request, response);
    case 'POST /muster/v1/user-events':
      return sendNote(request, response);
    default:
      if (request.method === 'GET' && pathname in FILES) return sendFile(FILES[pathname], response);
      return response.writeHead(404).end();
  }
}

const server = http.createServer((request, response) => {
  answer(request, response).catch((error) => response.writeHead(503).end(error.message));
});
server.listen(Number(port), '127.0.0.1', () => {
  console.log(`ready: http://127.0.0.1:${server.address().port}/`);
});
