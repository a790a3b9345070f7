'use strict';

// The option `converge`: gives the events of each record one order on all hosts.
//
// A stamp is `{time, by, record}`. `time` comes from a hybrid logical clock: it is the wall clock
// in microseconds, but always after each stamp that this process has seen. `by` identifies the
// process, and breaks ties. `record` is a hash of the record's path and id.

const { createHash, randomBytes } = require('node:crypto');

const UPDATES = new Set(['updated', 'patched']);
const RECORD_EVENTS = new Set(['created', 'removed', ...UPDATES]);

// Of one generation; there are two. A character of a text counts as one byte.
const LIMITS = { records: 50_000, bytes: 16 * 1024 * 1024 };
const BEHIND_US = 1_000_000; // a new process whose clock is behind by more is sent the time

const isAfter = (a, b) => a.time > b.time || (a.time === b.time && a.by > b.by);

// Date.now() follows corrections of the clock. The other source adds the microseconds.
function wallClock() {
  const coarse = Date.now();
  const fine = performance.timeOrigin + performance.now();
  return Math.floor(Math.min(Math.max(fine, coarse), coarse + 0.999) * 1000);
}

/** @typedef {{time: number, by: string, record?: string, isNew?: boolean}} Stamp */

module.exports = class Versions {
  #app;
  #idOf;
  #limits;
  #by = randomBytes(6).toString('base64url');
  #time = 0; // of the latest stamp
  #newer = new Map(); // by `record`: the stamp and the serialized message of its latest event
  #newerBytes = 0;
  #older = new Map();
  #olderUntil = 0; // no event in `#older` has a later time
  #forgottenUntil = 0;

  /** @param {true | ((record: any, context: any) => unknown)} converge */
  constructor(app, converge, limits = {}) {
    if (converge !== true && typeof converge !== 'function') {
      throw new TypeError("feathers-sync-muster: the option 'converge' is "
        + `${JSON.stringify(converge)}; use true, or a function that returns the id of a record`);
    }
    this.#app = app;
    this.#idOf = converge === true ? undefined : converge;
    this.#limits = { ...LIMITS, ...limits };
  }

  /** @returns {Stamp | undefined} for an event of this process, if it is about one record */
  stamp({ event, path, data, context }) {
    if (!RECORD_EVENTS.has(event) || !data || Array.isArray(data)) return undefined;
    const field = this.#app.services[path]?.id;
    const ownId = field ? data[field] : data.id ?? data._id;
    const id = this.#idOf ? this.#idOf(data, { path, params: {}, ...context }) : ownId;
    if (id === undefined || id === null) return undefined;
    // Below 'users/:user/notes', the notes of two users can have the same id.
    const place = path.replace(/:(\w+)/g, (name, key) => context?.params?.route?.[key] ?? name);
    const plain = id.toJSON?.() ?? id;
    const name = `${place}\n${typeof plain === 'object' ? JSON.stringify(plain) : plain}`;
    const hash = createHash('sha256').update(name).digest();
    return this.#next({ record: hash.toString('base64', 0, 12) });
  }

  /** @returns {Stamp} what a process announces at its start, when it has seen no stamp yet */
  greeting() {
    return this.#next({ isNew: true });
  }

  /** @returns {Stamp | undefined} the response to a stamp of another process, if it needs one */
  observe({ time, isNew }) {
    if (time > this.#time) this.#time = time;
    return isNew && this.#time - time > BEHIND_US ? this.#next() : undefined;
  }

  /** Whether a later event for this record may have been forgotten. */
  isTooLate({ time, record }) {
    return time <= this.#forgottenUntil && !(this.#latest(record)?.stamp.time > time);
  }

  /**
   * Records an event, and returns the serialized messages to emit for it. An update that is
   * superseded has none. A late `created` or `removed` is followed by the latest event again.
   */
  accept(stamp, event, message) {
    const latest = this.#latest(stamp.record);
    if (latest && !isAfter(stamp, latest.stamp)) {
      return UPDATES.has(event) ? [] : [message, latest.message];
    }
    this.#newerBytes += message.length - (this.#newer.get(stamp.record)?.message.length ?? 0);
    this.#newer.set(stamp.record, { stamp, message });
    if (this.#newer.size >= this.#limits.records || this.#newerBytes >= this.#limits.bytes) {
      [this.#older, this.#newer, this.#newerBytes] = [this.#newer, new Map(), 0];
      [this.#forgottenUntil, this.#olderUntil] = [this.#olderUntil, this.#time];
    }
    return [message];
  }

  #latest(record) {
    return this.#newer.get(record) ?? this.#older.get(record);
  }

  #next(fields) {
    this.#time = Math.max(wallClock(), this.#time + 1);
    return { time: this.#time, by: this.#by, ...fields };
  }
};
