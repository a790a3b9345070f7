// What the clients for Node and for browsers share. Each has its own way to open a request.
//
// It stays one file, because servers of applications name the files that browsers may load.

const REQUEST_MS = 10_000;
export const SILENCE_MS = 25_000; // The agent sends a heartbeat every 10 s.
const CONFIRM_MS = 1_000;
const RETRY_MS = { first: 100, longest: 3_000 };

const BATCH = { events: 1_000, bytes: 400 * 1024, retainedBytes: 64 * 1024 };
const BURST_MS = 1_000; // after a batch
const NO_BATCHES_MS = 10_000; // after the route was refused; the agent can be upgraded meanwhile
const TURN_BYTES = 4_096; // the least that the agent reads of a request in one turn of its loop
const TRANSIT = { ms: 500, bytesPerMs: 100 }; // assumed if a request's arrival cannot be seen

const DETAIL_BYTES = 256; // of the reason for a failed query

// After these errors, the same request can work later.
export const PASSING = new Set(['unreachable', 'lost', 'timeout', 'busy', 'unavailable']);

// An exception of `onWarning` fails only these kinds of request, which have changed nothing.
const LISTS = new Set(['members', 'services', 'owner', 'owners', 'retained']);

// After these events, the list of members or of services differs.
const CHANGES = {
  members: ['joined', 'suspected', 'refuted', 'away', 'failed', 'leaving', 'left',
    'returned', 'restarted', 'updated', 'reaped']
    .map((name) => `member.${name}`).concat('conflict').join(),
  services: 'service.up,service.draining,service.down,instance.changed',
};

export class MusterError extends Error {
  constructor(code, message, { cause, ...details } = {}) {
    super(message, cause && { cause });
    Object.assign(this, { name: 'MusterError', code, ...details });
  }
}

// The private methods of each client, for the modules that only Node loads.
export const connections = new WeakMap();

export class Client {
  #open;
  #token;
  #onRetry;
  #onWarning;
  #warnings = {}; // those of the last response of each kind
  #sender;

  constructor(agent, open, { token, onRetry, onWarning } = {}) {
    this.agent = agent;
    this.#open = open;
    this.#token = token;
    this.#onRetry = onRetry ?? ((error, attempt) => {
      if (attempt === 1) console.warn(`muster: ${error.message}; trying again`);
    });
    this.#onWarning = onWarning ?? ((warning) => console.warn(`muster: ${warning}`));
    this.#sender = new Sender((...request) => this.#call(...request), this.#onRetry);
    const [call, read, warn] = [this.#call, this.#read, this.#warn].map((each) => each.bind(this));
    connections.set(this, { call, read, warn, onRetry: this.#onRetry });
  }

  status({ signal } = {}) {
    return this.#call('GET', '/v1/status', { signal });
  }

  async member(name, { signal } = {}) {
    // With an empty name, the path would be that of the list.
    if (name === '') {
      throw new MusterError('bad_request', 'the member name is empty',
        { hint: 'pass a name, or call members() for the list' });
    }
    return this.#call('GET', `/v1/members/${encodeURIComponent(name)}`, { signal });
  }

  async members({ signal, ...filter } = {}) {
    return this.#list('members', await this.#get('members', filter, signal));
  }

  async services({ signal, ...filter } = {}) {
    return this.#list('services', await this.#get('services', filter, signal));
  }

  async owner(key, { signal, ...filter } = {}) {
    return this.#get(`owner/${encodeURIComponent(key)}`, filter, signal);
  }

  async owners(key, { signal, ...rest } = {}) {
    return this.#list('owners', await this.#get(`owners/${encodeURIComponent(key)}`, rest, signal));
  }

  #get(route, filter, signal) {
    return this.#call('GET', `/v1/${route}${query(filter)}`, { signal });
  }

  // Reports the warnings of a response, unless the last response of its kind had them, too.
  #warn(kind, ...warnings) {
    const last = this.#warnings[kind];
    this.#warnings[kind] = warnings;
    for (const warning of new Set(warnings)) {
      try {
        if (warning && !last?.includes(warning)) this.#onWarning(warning);
      } catch (error) {
        if (LISTS.has(kind)) throw error;
        console.error('muster: onWarning failed:', error);
      }
    }
  }

  #list(what, { [what]: items, warning }) {
    return warning ? Object.defineProperty(items, 'warning', { value: warning }) : items;
  }

  watch(filter) {
    return this.#watch('members', filter);
  }

  watchServices(filter) {
    return this.#watch('services', filter);
  }

  async *#watch(what, { signal, ...filter } = {}) {
    const read = (more) => this.#persist(
      () => this.#get(what, { ...filter, ...more }, signal), signal);
    let seen; // version of the list
    // What is near also changes when a member moves to another zone.
    const moves = filter.near || filter.nearMin ? ['member.updated', 'member.restarted'] : [];
    const changes = { type: [CHANGES[what], ...moves].join() };
    // Each connection is followed by a read of the list, which reports the warning.
    for await (const events of this.#events(changes, { signal, isQuiet: true })) {
      // After `hello` and `reset`, any change can have been missed. So versions are compared only
      // within one connection, and never across a restart of the agent.
      const isOld = ({ type, version }) =>
        type.includes('.') && !moves.includes(type) && version && BigInt(version) <= seen;
      if (events.every(isOld)) continue;
      let list = await read();
      yield this.#list(what, list);
      // No event tells that a warning has ended.
      while (list.warning) {
        const { version, warning } = list;
        list = await read({ wait: '1s', index: version });
        if (list.version !== version || list.warning !== warning) yield this.#list(what, list);
      }
      seen = list.version && BigInt(list.version);
    }
  }

  async send(name, payload = '', { key, retain, wait, timeout = 5_000, retry, signal } = {}) {
    const body = { name, key, retain, ...payloadField(payload) };
    if (wait !== undefined) Object.assign(body, { wait: String(wait), timeout: `${timeout}ms` });
    signal?.throwIfAborted();
    return this.#sender.add(body, REQUEST_MS + timeout, retry, signal);
  }

  async retained({ name, signal } = {}) {
    const answer = await this.#get('retained', { name }, signal);
    return this.#list('events', { ...answer, events: answer.events.map(withPayload) });
  }

  async confirm(cursor, id, { signal } = {}) {
    const path = `/v1/cursors/${encodeURIComponent(cursor)}`;
    await this.#call('PUT', path, { body: JSON.stringify({ after: id }), signal });
  }

  async subscribe(options = {}) {
    const events = this.#userEvents(options);
    const { value: hello } = await events.next();
    return Object.assign(events, { hasNewCursor: hello.new_cursor === true });
  }

  async query(name, payload = '', { tags, members, timeout = 5_000, onResult, signal } = {}) {
    const body = JSON.stringify(
      { name, ...payloadField(payload), tags, members, timeout: `${timeout}ms` });
    const headers = { 'content-type': 'application/json' };
    const options = { headers, body, patience: REQUEST_MS + timeout, signal, progress: {} };
    const results = [];
    const path = `/v1/queries${query({ stream: 1, negation: negation(tags) })}`;
    for await (const lines of this.#lines('POST', path, options)) {
      for (const line of lines) {
        signal?.throwIfAborted();
        if (line.asked !== undefined) return withWarning({ ...line, results }, options.progress);
        results.push(withPayload(line));
        await onResult?.(results.at(-1));
      }
    }
    throw new MusterError('lost', `the agent at ${this.agent} stopped before the end of the query`);
  }

  async answer(name, handler, { signal } = {}) {
    if (typeof handler !== 'function') {
      throw new MusterError('bad_request', `the handler for '${name}' is not a function`,
        { hint: 'call answer(name, (query) => payload)' });
    }
    signal?.throwIfAborted();
    const abort = new AbortController();
    const stop = () => abort.abort();
    signal?.addEventListener('abort', stop);
    let ended;
    await new Promise((resolve, reject) => {
      let isOpen = false;
      ended = this.#answerAll(name, handler, abort.signal, () => {
        isOpen = true;
        resolve();
      }).catch((error) => {
        if (!isOpen) reject(signal?.aborted ? signal.reason : error);
        else if (!abort.signal.aborted) throw error;
      }).finally(() => signal?.removeEventListener('abort', stop));
    });
    return {
      ended,
      stop() {
        stop();
        return ended;
      },
    };
  }

  // Ends only with an error.
  async #answerAll(name, handler, signal, onOpen) {
    const retries = this.#retries(signal);
    for (;;) {
      signal.throwIfAborted();
      const connection = new AbortController();
      const close = (error) => connection.abort(error);
      const cancel = () => close(signal.reason);
      signal.addEventListener('abort', cancel);
      const running = new Set();
      try {
        const options = { patience: SILENCE_MS, signal: connection.signal };
        for await (const lines of this.#lines('GET', `/v1/queries${query({ name })}`, options)) {
          retries.reset();
          for (const line of lines) {
            connection.signal.throwIfAborted();
            if (line.type === 'hello') onOpen();
            else if (line.type === 'query') this.#answerOne(line, handler, running).catch(close);
          }
        }
        throw new MusterError('lost', `the agent at ${this.agent} closed the stream of queries`);
      } catch (error) {
        // Queries end with their connection. No late answer may reach the agent's next run.
        for (const abort of running) abort.abort(error);
        await retries.wait(error);
      } finally {
        signal.removeEventListener('abort', cancel);
      }
    }
  }

  // Throws if the agent takes neither the answer nor a failure.
  async #answerOne(line, handler, running) {
    const abort = new AbortController();
    const { signal } = abort;
    running.add(abort);
    // Both times are the agent's, whose clock can differ from this one.
    const timer = setTimeout(() => abort.abort(new MusterError('timeout',
      'the query has timed out')), Date.parse(line.deadline) - Date.parse(line.time));
    signal.addEventListener('abort', () => {
      clearTimeout(timer);
      running.delete(abort);
    });
    const path = `/v1/queries/${encodeURIComponent(line.id)}/answer`;
    const reply = (fields) => this.#persist(
      () => this.#call('POST', path, { body: JSON.stringify(fields), signal }), signal,
    ).catch((error) => {
      if (!signal.aborted && error.code !== 'not_found') throw error; // else nobody waits
    });
    try {
      const payload = await handler({ ...withPayload(line), signal }) ?? '';
      if (typeof payload !== 'string' && !(payload instanceof Uint8Array)) {
        throw new TypeError(`the handler returned a value of type ${typeof payload}; `
          + 'return a string or a Uint8Array, such as JSON.stringify(value)');
      }
      await reply(payloadField(payload));
    } catch (error) {
      await reply({ error: detailOf(error) });
    } finally {
      clearTimeout(timer);
      running.delete(abort);
    }
  }

  // The first result is the event `hello`, when the stream is open.
  async *#userEvents({ name, cursor, fromStart, skipPrefix, signal }) {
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
    const skip = skipPrefix || undefined;
    const filter = { type: 'user', name, cursor, from_start: fromStart && 1, skip_prefix: skip };
    let isOpen = false;
    let host; // The agent gets another id with a new data directory.
    try {
      for await (const events of this.#events(filter, place)) {
        for (const event of events) {
          if (event.type === 'user' || event.type === 'gap' || event.type === 'skipped') {
            if (!isSkipped(event, skip)) yield withPayload(event);
            place.after = event.id;
            if (cursor && Date.now() - confirmed.at > CONFIRM_MS) await confirm();
          } else if (event.type === 'hello' && (!place.after || event.self !== host)) {
            host = event.self;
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
    const { signal, isQuiet } = place;
    const { type } = filter; // Each reconnection asks for all types, in case of an upgrade.
    const retries = this.#retries(signal);
    for (;;) {
      try {
        const headers = { accept: 'application/jsonl' };
        if (place.after) headers['last-event-id'] = place.after;
        const options = { headers, patience: SILENCE_MS, signal, isQuiet };
        for await (const events of this.#lines('GET', `/v1/events${query(filter)}`, options)) {
          retries.reset();
          filter.type = type;
          yield events;
        }
        throw new MusterError('lost', `the agent at ${this.agent} closed the event stream`);
      } catch (error) {
        if (error.code === 'not_found' && place.after) place.after = undefined;
        else if (error.message === "unknown parameter 'skip_prefix'") delete filter.skip_prefix;
        else if (error.message === "unknown event type 'instance.changed'") {
          filter.type = type.replace(',instance.changed', ''); // before 1.1.0
        } else await retries.wait(error);
      }
    }
  }

  // An answer of JSON lines, as lists of values that arrived together.
  async *#lines(method, path, { isQuiet, progress = {}, ...options }) {
    let rest = '';
    let isFirst = true;
    for await (const text of this.#read(method, path, { ...options, progress })) {
      // A large value comes in many pieces. Only the new piece is searched.
      const lines = text.split('\n');
      lines[0] = rest + lines[0];
      rest = lines.pop();
      if (lines.length === 0) continue;
      const values = lines.map((line) => this.#parse(line, progress));
      const warning = values.find((value) => value.warning)?.warning;
      if (!isQuiet && (isFirst || warning)) this.#warn(kindOf(path), progress.warning, warning);
      isFirst = false;
      yield values;
    }
  }

  async #call(method, path, {
    body, patience = REQUEST_MS, signal, progress = {}, kind = kindOf(path), isBackground,
  }) {
    const headers = body && { 'content-type': 'application/json' };
    const options = { headers, body, patience, signal, progress, isBackground };
    let text = '';
    for await (const piece of this.#read(method, path, options)) text += piece;
    const answer = this.#parse(text, progress);
    this.#warn(kind, progress.warning, answer?.warning);
    return withWarning(answer, progress);
  }

  // A proxy can send a page of its own with any status. The agent may have received the request.
  #parse(text, { status }) {
    try {
      return JSON.parse(text);
    } catch (error) {
      throw new MusterError('lost',
        `the response from ${this.agent} has status ${status}, but is not JSON`,
        { hint: 'check the address of the agent, and any proxy in front of it', cause: error });
    }
  }

  // The text of an answer, in pieces. An agent that is silent for `patience` ms counts as lost.
  // `progress` gets the `status` and the `warning` of the header, and the text of a `refusal`. If
  // `open` can see when the whole request is at the agent, it calls `progress.onArrival` with a
  // promise of that. A request with `isBackground` does not keep a Node process alive.
  async *#read(method, path, { headers, body, patience, signal, progress, isBackground }) {
    signal?.throwIfAborted();
    const abort = new AbortController();
    const cancel = () => abort.abort(signal.reason);
    signal?.addEventListener('abort', cancel);
    const soon = async (promise) => {
      const timer = setTimeout(() => abort.abort(new MusterError('timeout',
        `the agent at ${this.agent} did not respond for ${patience / 1000} s`)), patience);
      if (isBackground) timer.unref();
      try {
        return await promise;
      } catch (error) {
        if (abort.signal.aborted) throw abort.signal.reason;
        if (error instanceof MusterError) throw error;
        throw new MusterError('lost',
          `lost the connection to the agent at ${this.agent}: ${error.message}`, { cause: error });
      } finally {
        clearTimeout(timer);
      }
    };
    try {
      const authorization = this.#token && { authorization: `Bearer ${this.#token}` };
      const answer = await soon(this.#open(path,
        { method, headers: { ...headers, ...authorization }, body, signal: abort.signal },
        progress.onArrival, isBackground));
      progress.status = answer.status;
      progress.warning = answer.warning ? headerText(answer.warning) : undefined;
      // It stays out of the result, where a warning means that a list may be stale.
      if (answer.filterWarning) {
        this.#warn(`${kindOf(path)} filter`, headerText(answer.filterWarning));
      }
      if (answer.status >= 400) this.#warn('error', progress.warning);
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
      progress.refusal = refusal;
      if (answer.status >= 400) throw refused(answer, refusal, progress.warning);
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
      reset() { attempt = 0; },
      wait: async (error) => {
        if (!PASSING.has(error.code)) throw error;
        attempt += 1;
        this.#onRetry(error, attempt);
        await pause(retryDelay(error, attempt), signal);
      },
    };
  }
}

// Sends events in the order of the calls: one request at a time, with all events that wait.
class Sender {
  #ask;
  #onRetry;
  #calls = new Set(); // all that have not ended, in order
  #signals = new Map(); // the calls of each signal: a signal is slow with many listeners
  #current; // the request that later calls wait for
  #pause; // the timer before the next attempt
  #attempt = 0;
  #batchAt = -Infinity;
  #noBatchesAt = -Infinity;

  constructor(ask, onRetry) {
    this.#ask = ask;
    this.#onRetry = onRetry;
  }

  add(event, patience, retry, signal) {
    return new Promise((resolve, reject) => {
      const json = JSON.stringify(event);
      const bytes = utf8Length(json);
      const hasWait = event.wait !== undefined;
      const isSingle = hasWait || (event.retain && bytes > BATCH.retainedBytes);
      const call =
        { json, bytes, hasWait, isSingle, patience, retry, signal, resolve, reject, request: null };
      if (signal) this.#callsOf(signal).add(call);
      this.#calls.add(call);
      // This call does not wait for the agent, so the calls before it are tried now.
      if (!retry) this.#endPause();
      this.#advance();
    });
  }

  #advance() {
    if (this.#pause || (this.#current && !this.#current.mayBePassed)) return;
    const calls = this.#next();
    if (calls.length === 0) return;
    if (this.#current) this.#pass(this.#current);
    else this.#post(calls);
  }

  // The calls of the next request.
  #next() {
    const most = performance.now() - this.#noBatchesAt < NO_BATCHES_MS ? 1 : BATCH.events;
    const calls = [];
    let bytes = batchOf([]).length - 1; // the first event needs no comma
    for (const call of this.#calls) {
      if (call.request) continue; // It waits for receipts.
      bytes += call.bytes + 1;
      if (calls.length > 0 && (call.isSingle || bytes > BATCH.bytes)) break;
      calls.push(call);
      if (call.isSingle || calls.length === most) break;
    }
    return calls;
  }

  async #post(calls) {
    const request = { open: calls.length, abort: new AbortController(), mayBePassed: false };
    this.#current = request;
    for (const call of calls) call.request = request;
    let timer;
    if (calls[0].hasWait) {
      request.unread = calls[0].bytes;
      const letPass = () => {
        request.mayBePassed = true;
        this.#advance();
      };
      timer = setTimeout(letPass, TRANSIT.ms + calls[0].bytes / TRANSIT.bytesPerMs);
      request.onArrival = (arrival) => {
        clearTimeout(timer);
        arrival.then(letPass);
      };
    }
    // A burst can fill the cluster. Only the route for batches waits for room.
    const isInBurst = performance.now() - this.#batchAt < BURST_MS;
    const isBatch = calls.length > 1 || (isInBurst && !calls[0].isSingle);
    let answer;
    let failure;
    try {
      answer = await this.#ask('POST', isBatch ? '/v1/user-events/batch' : '/v1/user-events', {
        body: isBatch ? batchOf(calls) : calls[0].json,
        patience: Math.max(...calls.map(({ patience }) => patience)),
        signal: request.abort.signal,
        progress: request,
      });
    } catch (error) {
      failure = error;
    }
    clearTimeout(timer);
    for (const call of calls) call.request = null;
    if (request.open > 0) { // or all were cancelled
      if (isBatch) this.#onBatchAnswer(calls, request, answer, failure);
      else if (failure) this.#onFailure(calls, failure);
      else this.#onTaken(calls[0], answer);
    }
    if (request.isAsking) request.abort.abort();
    if (this.#current === request) this.#current = undefined;
    this.#advance();
  }

  // The answer to a call with `wait` comes only with the receipts. But the agent reads a piece of
  // each request in each turn, and a later request takes a turn. So after enough of these, the
  // agent has read the event. If it has not refused it by then, it has taken it.
  async #pass(request) {
    Object.assign(request, { mayBePassed: false, isAsking: true });
    const progress = {};
    const { signal } = request.abort;
    const failure = await this.#ask('GET', '/v1/health/live', { signal, progress })
      .then(() => {}, (error) => error);
    request.isAsking = false;
    if (this.#current !== request || request.status || signal.aborted) return;
    request.mayBePassed = true;
    if (progress.status) {
      request.unread -= TURN_BYTES;
      if (request.unread <= 0) this.#current = undefined;
    } else {
      this.#setBack(failure);
    }
    this.#advance();
  }

  #onBatchAnswer(calls, { status, refusal }, answer, failure) {
    const { ids, unsaved, warning = failure?.warning } = answer ?? parsed(refusal) ?? {};
    this.#batchAt = Array.isArray(ids) ? performance.now() : -Infinity;
    if (Array.isArray(ids)) {
      const notes = { ...(unsaved && { unsaved }), ...(warning && { warning }) };
      calls.slice(0, ids.length)
        .forEach((call, at) => this.#onTaken(call, { id: ids[at], ...notes }));
      const rest = calls.slice(ids.length);
      if (rest.length === 0) return;
      if (failure) {
        this.#onFailure(PASSING.has(failure.code) ? rest : rest.slice(0, 1), failure);
        return;
      }
    }
    const isNotJson = failure?.cause instanceof SyntaxError;
    if (!status || (PASSING.has(failure?.code) && !isNotJson)) {
      this.#onFailure(calls, failure);
    } else if (status === 400) {
      // One of the events is malformed. The answer to its own request says why.
      for (const call of calls) call.isSingle = true;
    } else {
      // An agent before 0.10.0, or a server that does not forward this route.
      this.#batchAt = -Infinity;
      this.#noBatchesAt = performance.now();
      if (status >= 400) return;
      this.#onFailure(calls, new MusterError('lost',
        `the response to ${calls.length} events has status ${status}, but lacks their ids`));
    }
  }

  #onTaken(call, sent) {
    this.#attempt = 0;
    if (this.#forget(call)) call.resolve(sent);
  }

  #onFailure(calls, error) {
    const isPassing = PASSING.has(error.code);
    for (const call of calls) if (!isPassing || !call.retry) this.#fail(call, error);
    const isRetried = calls.some((call) => this.#calls.has(call));
    if (isRetried || error.code === 'timeout') this.#setBack(error);
  }

  // Calls with `retry` wait for the next attempt. Other calls may neither wait for that nor
  // overtake them, so they fail.
  #setBack(error) {
    const unsent = error.code !== 'lost' && error.code !== 'timeout' ? error : new MusterError(
      'unreachable', `the event was not sent, because ${error.message}`, { cause: error });
    let isRetried = false;
    for (const call of this.#calls) {
      if (call.request) continue;
      if (call.retry) isRetried = true;
      else this.#fail(call, unsent);
    }
    if (!isRetried || this.#pause) return;
    this.#attempt += 1;
    this.#pause = setTimeout(() => {
      this.#endPause();
      this.#advance();
    }, retryDelay(error, this.#attempt));
    try {
      this.#onRetry(error, this.#attempt);
    } catch (thrown) {
      for (const call of this.#calls) if (!call.request) this.#fail(call, thrown);
    }
  }

  #endPause() {
    clearTimeout(this.#pause);
    this.#pause = undefined;
  }

  #callsOf(signal) {
    if (!this.#signals.has(signal)) {
      this.#signals.set(signal, new Set());
      signal.addEventListener('abort', this.#cancel);
    }
    return this.#signals.get(signal);
  }

  #cancel = ({ target: signal }) => {
    for (const call of this.#signals.get(signal)) {
      this.#fail(call, signal.reason);
      if (!call.request) continue;
      call.request.open -= 1;
      if (call.request.open === 0) call.request.abort.abort();
    }
  };

  #fail(call, error) {
    if (this.#forget(call)) call.reject(error);
  }

  // False if the call has already ended.
  #forget(call) {
    if (!this.#calls.delete(call)) return false;
    const sharing = this.#signals.get(call.signal);
    if (sharing?.delete(call) && sharing.size === 0) {
      this.#signals.delete(call.signal);
      call.signal.removeEventListener('abort', this.#cancel);
    }
    if (this.#calls.size === 0) {
      this.#attempt = 0;
      this.#endPause();
    }
    return true;
  }
}

const batchOf = (calls) => `{"events":[${calls.map(({ json }) => json).join()}]}`;

const utf8Length = (text) => (
  /[\u0080-\uffff]/.test(text) ? new TextEncoder().encode(text).length : text.length);

function retryDelay(error, attempt) {
  const longest = Math.min(RETRY_MS.first * 2 ** (attempt - 1), RETRY_MS.longest);
  return error.retryAfter ?? longest * (0.5 + Math.random() / 2);
}

function parsed(text) {
  try {
    return JSON.parse(text);
  } catch {
    return undefined; // A proxy has answered, not the agent.
  }
}

// The first part of the route, such as 'services'. One member is not a list.
const kindOf = (path) => /^\/v1\/(members\/|[\w-]+)/.exec(path)[1];

// Many responses have their warning only in the header.
const withWarning = (answer, { warning }) => (
  warning && !answer?.warning ? { ...answer, warning } : answer);

// The agent sends UTF-8, but Node and browsers read each byte of a header as one character.
const headerText = (value) => (
  new TextDecoder().decode(Uint8Array.from(value, (byte) => byte.charCodeAt(0))));

function refused({ status, retryAfter }, text, warning) {
  // A proxy can send any body, and a date in Retry-After.
  const error = parsed(text)?.error;
  const { code, message = `the response has status ${status}`, ...details } =
    typeof error === 'object' && error !== null ? error : {};
  if (retryAfter && Number.isFinite(Number(retryAfter))) details.retryAfter = retryAfter * 1000;
  if (warning) details.warning = warning;
  if (message === "unknown parameter 'negation'") {
    details.hint = 'the tag filters KEY!=VALUE and !KEY require Muster 0.14.0; upgrade the agent';
  }
  if (typeof code === 'string') return new MusterError(code, message, details);
  const kind = status === 408 || status >= 500 ? 'unavailable' : 'bad_request';
  return new MusterError(status === 429 ? 'busy' : kind, message, details);
}

// An agent before 0.14.0 would match nothing with a negated tag, but it rejects this parameter.
const negation = (tags) => (
  [tags].flat().some((tag) => /^(![\w./-]+$|[\w./-]+!=)/.test(tag)) ? 1 : undefined);

export function query({ nearMin, ...values }) {
  const set = Object.entries({ near_min: nearMin, negation: negation(values.tag), ...values })
    .flatMap(([key, value]) => (key === 'tag' ? [value].flat() : [value]).map((one) => [key, one]))
    .filter(([, value]) => value !== undefined);
  return set.length ? `?${new URLSearchParams(set)}` : '';
}

// Short and valid UTF-8, so that the agent takes it.
function detailOf(error) {
  const bytes = new TextEncoder().encode(String(error) || 'the handler has failed');
  return new TextDecoder().decode(bytes.subarray(0, DETAIL_BYTES), { stream: true });
}

const payloadField = (payload) => (
  payload instanceof Uint8Array ? { payload_base64: toBase64(payload) } : { payload });

// An agent before 1.0.0 cannot skip events, so the client checks the prefix, too.
function isSkipped({ type, payload, payload_base64: base64 }, prefix) {
  if (type !== 'user' || !prefix) return type === 'skipped';
  return (payload ?? headerText(atob(base64.slice(0, 4 * prefix.length)))).startsWith(prefix);
}

function withPayload(event) {
  if (event.payload_base64 === undefined) return event;
  const { payload_base64: base64, ...rest } = event;
  const binary = atob(base64);
  const bytes = new Uint8Array(binary.length);
  for (let at = 0; at < bytes.length; at += 1) bytes[at] = binary.charCodeAt(at);
  return { ...rest, payload: bytes };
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
