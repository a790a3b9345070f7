// Sends requests as the OpenAPI description says, and compares the responses with it.

import assert from 'node:assert/strict';

import SwaggerParser from '@apidevtools/swagger-parser';
import Ajv from 'ajv/dist/2020.js';

// The agent closes an idle connection, which a late request could otherwise reuse.
const CLOSE = { Connection: 'close' };

// These belong to HTTP, browsers or proxies, not to the API.
const COMMON_HEADERS = ['cache-control', 'connection', 'content-length', 'content-security-policy',
  'content-type', 'date', 'keep-alive', 'transfer-encoding', 'x-accel-buffering',
  'x-content-type-options'];
const STREAMS = ['application/jsonl', 'text/event-stream'];

const ajv = new Ajv({ strict: true, allowUnionTypes: true, validateFormats: false });

// The description lets objects gain fields. Today's responses must have no field that it lacks.
function close(node) {
  if (typeof node !== 'object') return;
  Object.values(node).forEach(close);
  if (node.type === 'object' && node.properties) node.additionalProperties = false;
}

export function expectMatch(schema, value) {
  const matches = ajv.compile(schema);
  if (matches(value)) return;
  assert.fail(`${JSON.stringify(value)}\ndoes not match: ${JSON.stringify(matches.errors)}`);
}

async function* itemsOf(response, media, schema) {
  const prefix = media === 'text/event-stream' ? 'data: ' : '';
  let rest = '';
  for await (const text of response.body.pipeThrough(new TextDecoderStream())) {
    const lines = (rest + text).split('\n');
    rest = lines.pop();
    for (const line of lines.filter((each) => each.trim() && each.startsWith(prefix))) {
      const item = JSON.parse(line.slice(prefix.length));
      expectMatch(schema, item);
      yield item;
    }
  }
}

export class DescribedApi {
  operations = new Map(); // by id
  untried = new Set(); // 'ID PARAMETER' and 'ID MEDIA-TYPE', until one has had the status 200
  #url;
  #token;

  static async read(url, token) {
    const api = new DescribedApi();
    api.#url = url;
    api.#token = token;
    const description = await (await fetch(`${url}/v1/openapi.json`, { headers: CLOSE })).json();
    close(description);
    const { paths } = await SwaggerParser.dereference(description);
    for (const [path, methods] of Object.entries(paths)) {
      for (const [method, operation] of Object.entries(methods)) {
        const { operationId: id, parameters = [], responses } = operation;
        api.operations.set(id, { ...operation, parameters, path, method: method.toUpperCase() });
        const media = Object.keys(responses[200].content);
        for (const each of [...parameters.map(({ name }) => name), ...media]) {
          api.untried.add(`${id} ${each}`);
        }
      }
    }
    return api;
  }

  // Returns the body. For a stream, that is an iterator of its items.
  async call(id, values = {}) {
    return (await this.respond(id, values)).body;
  }

  // `expect` is the status. `values` are the parameters, by name.
  async respond(id, { expect = 200, accept = '*/*', token = this.#token, body, ...values } = {}) {
    const operation = this.operations.get(id);
    const { url, headers } = this.#request(operation, values);
    if (body) expectMatch(operation.requestBody.content['application/json'].schema, body);
    else assert.ok(!operation.requestBody, `${id} needs a body`);
    const response = await fetch(url, {
      method: operation.method,
      headers: { ...headers, ...CLOSE, Accept: accept, Authorization: `Bearer ${token}` },
      body: JSON.stringify(body),
    });
    if (response.status !== expect) {
      assert.fail(`${id}: ${response.status} ${response.ok ? '' : await response.text()}`);
    }
    const described = operation.responses[expect] ?? operation.responses.default;
    const known = Object.keys(described.headers).map((name) => name.toLowerCase());
    for (const name of response.headers.keys()) {
      assert.ok([...known, ...COMMON_HEADERS].includes(name), `${id} lacks the header ${name}`);
    }
    const media = response.headers.get('Content-Type')?.split(';')[0];
    if (expect === 200) {
      for (const each of [...Object.keys(values), media]) this.untried.delete(`${id} ${each}`);
    }
    if (!media && !described.content) return { headers: response.headers };
    const schema = described.content[media]?.schema;
    assert.ok(schema, `${id} lacks the media type ${media}`);
    if (STREAMS.includes(media)) return { body: itemsOf(response, media, schema) };
    const answer = await (media === 'application/json' ? response.json() : response.text());
    expectMatch(schema, answer);
    return { headers: response.headers, body: answer };
  }

  #request({ operationId: id, path, parameters }, values) {
    const query = new URLSearchParams();
    const headers = {};
    for (const { name, required } of parameters) {
      assert.ok(!required || name in values, `${id} needs ${name}`);
    }
    for (const [name, value] of Object.entries(values)) {
      const parameter = parameters.find((each) => each.name === name);
      assert.ok(parameter, `${id} lacks the parameter ${name}`);
      expectMatch(parameter.schema, value);
      if (parameter.in === 'header') headers[name] = value;
      if (parameter.in !== 'query') continue;
      for (const each of parameter.explode ? value : [value]) query.append(name, each);
    }
    const url = new URL(path.replace('{name}', encodeURIComponent(values.name)), this.#url);
    url.search = query;
    return { url, headers };
  }
}
