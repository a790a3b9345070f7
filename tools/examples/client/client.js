// What the clients for Node and for browsers share. Each has its own way to open a request.

const REQUEST_MS = 10_000;
const SILENCE_MS = 25_000; // The agent sends a heartbeat every 10 s.
const CONFIRM_MS = 1_000;
const RETRY_MS = { first: 100, longest: 3_000 };

// After these errors, the same request can work later.
const PASSING = new Set(['unreachable', 'lost', 'timeout', 'busy', 'unavailable']);

// After these events, the list of members or of services differs.
const CHANGES = {
  members: ['joined', 'suspected', 'refuted', 'away', 'failed', 'leaving', 'left',
    'returned', 'restarted', 'updated', 'reaped']
    .map((name) => `member.${name}`).concat('conflict').join(),
  services: 'service.up,service.draining,service.down',
};

export class MusterError extends Error {
  constructor(code, message, { cause, ...details } = {}) {
    super(message, cause && { cause });
    Object.assign(this, { name: 'MusterError', code, ...details });
  }
}

export class Client {
  #open;
  #token;
  #onRetry;

  constructor(agent, open, { token, onRetry } = {}) {
    this.agent = agent;
    this.#open = open;
    this.#token = token;
    this.#onRetry = onRetry ?? ((error, attempt) => {
      if (attempt === 1) console.warn(`muster: ${error.message}; trying again`);
    });
  }

  status({ signal } = {}) {
    return this.#call('GET', '/v1/status', { signal });
  }

  member(name, { signal } = {}) {
    return this.#call('GET', `/v1/members/${encodeURIComponent(name)}`, { signal });
  }

  async members({ signal, ...filter } = {}) {
    return (await this.#call('GET', `/v1/members${query(filter)}`, { signal })).members;
  }

  async services({ signal, ...filter } = {}) {
    return (await this.#call('GET', `/v1/services${query(filter)}`, { signal })).services;
  }

  owner(key, { signal, ...filter } = {}) {
    return this.#call('GET', `/v1/owner/${encodeURIComponent(key)}${query(filter)}`, { signal });
  }

  watch(filter) {
    return this.#watch('members', filter);
  }

  watchServices(filter) {
    return this.#watch('services', filter);
  }

  async *#watch(what, { signal, ...filter } = {}) {
    const read = () => this.#call('GET', `/v1/${what}${query(filter)}`, { signal });
    let seen; // version of the list
    // What is near also changes when a member moves to another zone.
    const moves = filter.near || filter.nearMin ? ['member.updated', 'member.restarted'] : [];
    const changes = { type: [CHANGES[what], ...moves].join() };
    for await (const events of this.#events(changes, { signal })) {
      // After `hello` and `reset`, any change can have been missed.
      const isOld = ({ type, version }) =>
        type.includes('.') && !moves.includes(type) && Number(version) <= seen;
      if (events.every(isOld)) continue;
      const list = await this.#persist(read, signal);
      seen = Number(list.version);
      yield list[what];
    }
  }

  async send(name, payload = '', { key, retain, wait, timeout = 5_000, retry, signal } = {}) {
    const body = { name, key, retain };
    if (payload instanceof Uint8Array) body.payload_base64 = toBase64(payload);
    else body.payload = payload;
    if (wait !== undefined) Object.assign(body, { wait: String(wait), timeout: `${timeout}ms` });
    const patience = REQUEST_MS + timeout;
    const send = () => this.#call('POST', '/v1/user-events', { body, patience, signal });
    return retry ? this.#persist(send, signal) : send();
  }

  async retained({ name, signal } = {}) {
    const { events } = await this.#call('GET', `/v1/retained${query({ name })}`, { signal });
    return events.map(withPayload);
  }

  async confirm(cursor, id, { signal } = {}) {
    const path = `/v1/cursors/${encodeURIComponent(cursor)}`;
    await this.#call('PUT', path, { body: { after: id }, signal });
  }

  async subscribe(options = {}) {
    const events = this.#userEvents(options);
    const { value: hello } = await events.next();
    return Object.assign(events, { hasNewCursor: hello.new_cursor === true });
  }

  // The first result is the event `hello`, when the stream is open.
  async *#userEvents({ name, cursor, fromStart, signal }) {
    const place = { signal, after: undefined };
    const confirmed = { after: undefined, at: Date.now() };
    const confirm = async () => {
      if (!cursor || !place.after || place.after === confirmed.after) return;
      try {
        await this.confirm(cursor, place.after);
        Object.assign(confirmed, { after: place.after, at: Date.now() });
      } catch (error) {
        // The next confirmation includes this one. `not_found`: see #events.
        if (!PASSING.has(error.code) && error.code !== 'not_found') throw error;
      }
    };
    const filter = { type: 'user', name, cursor, from_start: fromStart && 1 };
    let isOpen = false;
    try {
      for await (const events of this.#events(filter, place)) {
        for (const event of events) {
          if (event.type === 'user' || event.type === 'gap') {
            yield withPayload(event);
            place.after = event.id;
            if (Date.now() - confirmed.at > CONFIRM_MS) await confirm();
          } else if (event.type === 'hello' && !place.after) {
            place.after = event.id;
            confirmed.after = event.id;
            yield isOpen ? { type: 'gap', id: event.id, time: event.time } : event;
            isOpen = true;
          }
        }
        await confirm();
      }
    } finally {
      await confirm();
    }
  }

  // The event stream, for ever, as lists of events that arrived together. A new connection goes on
  // after the event `place.after`. An agent that has lost its data does not know that event. Then
  // the place is cleared, and events begin at now.
  async *#events(filter, place) {
    const retries = this.#retries(place.signal);
    for (;;) {
      try {
        const headers = { accept: 'application/jsonl' };
        if (place.after) headers['last-event-id'] = place.after;
        const options = { headers, patience: SILENCE_MS, signal: place.signal };
        let rest = '';
        for await (const text of this.#read('GET', `/v1/events${query(filter)}`, options)) {
          // A large value comes in many pieces. Only the new piece is searched.
          const lines = text.split('\n');
          lines[0] = rest + lines[0];
          rest = lines.pop();
          if (lines.length === 0) continue;
          retries.reset();
          yield lines.map((line) => JSON.parse(line));
        }
        throw new MusterError('lost', `the agent at ${this.agent} closed the event stream`);
      } catch (error) {
        if (error.code === 'not_found' && place.after) place.after = undefined;
        else await retries.wait(error);
      }
    }
  }

  async #call(method, path, { body, patience = REQUEST_MS, signal }) {
    const options = { patience, signal };
    if (body) {
      options.headers = { 'content-type': 'application/json' };
      options.body = JSON.stringify(body);
    }
    let text = '';
    for await (const piece of this.#read(method, path, options)) text += piece;
    return JSON.parse(text);
  }

  // The text of an answer, in pieces. An agent that is silent for `patience` ms counts as lost.
  async *#read(method, path, { headers, body, patience, signal }) {
    signal?.throwIfAborted();
    const abort = new AbortController();
    const cancel = () => abort.abort(signal.reason);
    signal?.addEventListener('abort', cancel);
    const soon = async (promise) => {
      const timer = setTimeout(() => abort.abort(new MusterError('timeout',
        `the agent at ${this.agent} was silent for ${patience / 1000} s`)), patience);
      try {
        return await promise;
      } catch (error) {
        if (abort.signal.aborted) throw abort.signal.reason;
        if (error instanceof MusterError) throw error;
        throw new MusterError('lost',
          `the connection to the agent at ${this.agent} broke: ${error.message}`, { cause: error });
      } finally {
        clearTimeout(timer);
      }
    };
    try {
      const authorization = this.#token && { authorization: `Bearer ${this.#token}` };
      const answer = await soon(this.#open(path,
        { method, headers: { ...headers, ...authorization }, body, signal: abort.signal }));
      const chunks = answer.chunks[Symbol.asyncIterator]();
      const decoder = new TextDecoder();
      let refusal = '';
      for (;;) {
        const { done, value } = await soon(chunks.next());
        if (done) break;
        const text = decoder.decode(value, { stream: true });
        if (answer.status < 400) yield text;
        else refusal += text;
      }
      if (answer.status >= 400) throw refused(answer, refusal);
    } finally {
      signal?.removeEventListener('abort', cancel);
      abort.abort(); // closes the connection if it is still open
    }
  }

  // Repeats the request until the agent has answered it.
  async #persist(request, signal) {
    const retries = this.#retries(signal);
    for (;;) {
      try {
        return await request();
      } catch (error) {
        await retries.wait(error);
      }
    }
  }

  #retries(signal) {
    let attempt = 0;
    return {
      reset() {
        attempt = 0;
      },
      wait: async (error) => {
        if (!PASSING.has(error.code)) throw error;
        const longest = Math.min(RETRY_MS.first * 2 ** attempt, RETRY_MS.longest);
        attempt += 1;
        this.#onRetry(error, attempt);
        await pause(error.retryAfter ?? longest * (0.5 + Math.random() / 2), signal);
      },
    };
  }
}

function refused({ status, retryAfter }, text) {
  let said;
  try {
    said = JSON.parse(text).error;
  } catch {
    // A proxy has answered, not the agent.
  }
  const { code, message, ...details } = said ?? {
    code: status >= 500 ? 'unavailable' : 'bad_request',
    message: `the answer has the status ${status}`,
  };
  if (retryAfter) details.retryAfter = retryAfter * 1000;
  return new MusterError(code, message, details);
}

function query({ nearMin, ...values }) {
  const set = Object.entries({ near_min: nearMin, ...values })
    .filter(([, value]) => value !== undefined);
  return set.length ? `?${new URLSearchParams(set)}` : '';
}

function withPayload({ payload_base64: base64, ...event }) {
  if (base64 !== undefined) event.payload = fromBase64(base64);
  return event;
}

function fromBase64(base64) {
  const binary = atob(base64);
  const bytes = new Uint8Array(binary.length);
  for (let at = 0; at < bytes.length; at += 1) bytes[at] = binary.charCodeAt(at);
  return bytes;
}

function toBase64(bytes) {
  const step = 8192; // a call has a limited number of arguments
  let binary = '';
  for (let at = 0; at < bytes.length; at += step) {
    binary += String.fromCharCode(...bytes.subarray(at, at + step));
  }
  return btoa(binary);
}

function pause(ms, signal) {
  return new Promise((resolve, reject) => {
    const end = () => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', end);
      if (signal?.aborted) reject(signal.reason);
      else resolve();
    };
    const timer = setTimeout(end, ms);
    signal?.addEventListener('abort', end);
    if (signal?.aborted) end();
  });
}
