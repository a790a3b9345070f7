// An agent that answers as the real one does, and that can be told to fail.

import { once } from 'node:events';
import http from 'node:http';
import { buffer } from 'node:stream/consumers';

export class FakeAgent {
  path;
  log = []; // user events and gaps
  cursors = {};
  services = []; // each change needs a new version
  version = 1;
  warning; // of the services
  header; // Muster-Warning of all responses
  fields = {}; // further ones in each response to a send, and in `hello`
  requests = [];
  authorization; // of the last request
  refusals = []; // answers to the next requests: [status, headers, body]
  hasBatches = true; // false: as before 0.10.0
  judge = () => undefined; // returns the refusal of an event: [status, headers, error]
  delay = () => undefined; // gets each request; its answer waits for the result
  #server;
  #streams = new Set();

  constructor(path) {
    this.path = path;
  }

  async start() {
    this.#server = http.createServer((request, response) => this.#answer(request, response));
    this.#server.listen(this.path);
    await once(this.#server, 'listening');
  }

  async stop() {
    this.#server.closeAllConnections();
    this.#server.close();
    await once(this.#server, 'close');
  }

  publish(event) {
    const shown = { type: 'user', ...event, id: `1-${this.log.length + 1}` };
    this.log.push(shown);
    for (const stream of this.#streams) stream.write(`${JSON.stringify(shown)}\n`);
    return shown.id;
  }

  // Ends all event streams.
  cut() {
    for (const stream of this.#streams) stream.destroy();
  }

  async #answer(request, response) {
    const { pathname, searchParams } = new URL(request.url, 'http://agent');
    const bytes = await buffer(request);
    const body = bytes.length > 0 ? JSON.parse(bytes) : '';
    this.authorization = request.headers.authorization;
    const asked = { method: request.method, path: pathname, body, bytes: bytes.length, response };
    asked.types = searchParams.get('type');
    this.requests.push(asked);
    if (this.header) {
      response.setHeader('muster-warning', Buffer.from(this.header).toString('latin1'));
    }
    const refusal = this.refusals.shift();
    if (refusal) {
      const [status, headers, answer] = refusal;
      response.writeHead(status, headers)
        .end(Buffer.isBuffer(answer) ? answer : JSON.stringify(answer));
    } else if (pathname === '/v1/events') {
      this.#stream(request.headers['last-event-id'], searchParams, response);
    } else if (pathname.startsWith('/v1/user-events')) {
      const [status, headers, answer] = this.#take(pathname.endsWith('/batch'), body);
      await this.delay(asked);
      response.writeHead(status, headers).end(JSON.stringify({ ...answer, ...this.fields }));
    } else if (pathname.startsWith('/v1/cursors/')) {
      this.cursors[pathname.slice('/v1/cursors/'.length)] = body.after;
      response.end(JSON.stringify(body));
    } else if (pathname === '/v1/services') {
      const { services, warning } = this;
      response.end(JSON.stringify({ version: `${this.version}`, services, warning }));
    } else {
      await this.delay(asked);
      response.end('{}');
    }
  }

  #take(isBatch, body) {
    if (isBatch && !this.hasBatches) return [404, {}, { error: { code: 'not_found' } }];
    const events = isBatch ? body.events : [body];
    if (events.some(({ name }) => typeof name !== 'string')) {
      return [400, {}, { error: { code: 'bad_request', message: 'a name is no string' } }];
    }
    const ids = [];
    for (const event of events) {
      const refusal = this.judge(event);
      if (refusal) return [refusal[0], refusal[1], { error: refusal[2], ...(isBatch && { ids }) }];
      ids.push(`f00d:${this.publish(event)}`);
    }
    return [200, {}, isBatch ? { ids } : { id: ids[0] }];
  }

  #stream(lastEventId, parameters, response) {
    if (lastEventId && Number(lastEventId.split('-')[1]) > this.log.length) {
      const error = { code: 'not_found', message: `this agent has no event '${lastEventId}'` };
      response.writeHead(404).end(JSON.stringify({ error }));
      return;
    }
    const after = lastEventId ?? this.cursors[parameters.get('cursor')] ?? `1-${this.log.length}`;
    const hello = { id: after, type: 'hello', version: '1', members: [], ...this.fields };
    response.write(Buffer.from(`${JSON.stringify(hello)}\n `));
    const number = Number(after.split('-')[1]);
    for (const event of this.log.slice(number)) response.write(`${JSON.stringify(event)}\n`);
    this.#streams.add(response);
    response.on('close', () => this.#streams.delete(response));
  }
}
