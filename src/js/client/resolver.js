// A local copy of a service's usable instances, which blocking queries keep current.

import { checkName, isTransient, repeat, waitFor } from './background.js';
import { MusterError, SILENCE_MS, query } from './client.js';

/** @typedef {import('./index.js').Service} Service */

const FIRST_LIST_MS = 5_000;

export class Resolver {
  /** @type {readonly Service[]} */
  instances = Object.freeze([]);
  /** @type {string | undefined} */
  warning;
  #connection;
  #filter;
  #abort = new AbortController();
  #index;
  #zone = '';
  #hasList = false;
  #isStarting = true;
  #error; // of the last request
  #started;

  /**
   * @param {import('./background.js').Connection} connection
   * @param {string} name
   * @param {string | string[]} [tag]
   */
  constructor(connection, name, tag) {
    checkName(name);
    this.#connection = connection;
    this.#filter = { name, tag, usable: 1 };
    this.#started = new Promise((resolve) => {
      repeat(connection, this.#abort.signal, async (onSuccess) => {
        await this.#poll();
        onSuccess();
        if (this.#hasList) resolve();
      }, (error) => {
        this.#index = undefined;
        this.#error = error;
        this.warning = error.message;
        if (!this.#isStarting || isTransient(error)) return;
        this.#abort.abort(error);
        resolve();
      });
    });
  }

  /** @returns {boolean} */
  get isClosed() {
    return this.#abort.signal.aborted;
  }

  /**
   * Waits a limited time for the first list, and throws if the agent rejects the request.
   * @param {AbortSignal} [signal]
   */
  async ready(signal) {
    if (!this.#hasList) await waitFor(this.#started, FIRST_LIST_MS, signal);
    this.#isStarting = false;
    this.#abort.signal.throwIfAborted();
  }

  /**
   * @param {boolean} [near]
   * @param {Map<string, Error>} [failed] The addresses to skip.
   * @returns {Service}
   */
  pick(near, failed) {
    const all = this.instances.filter(({ address }) => !failed?.has(address));
    if (all.length === 0) throw this.#noInstance(failed);
    const local = near && this.#zone ? all.filter(({ zone }) => zone === this.#zone) : [];
    const candidates = local.length > 0 ? local : all;
    let rest = Math.random() * candidates.reduce((sum, { weight }) => sum + (weight ?? 1), 0);
    return candidates.find(({ weight }) => {
      rest -= weight ?? 1;
      return rest < 0;
    });
  }

  close() {
    this.#abort.abort(new MusterError('unavailable',
      `the resolver for '${this.#filter.name}' is closed`));
  }

  async #poll() {
    // The end of a warning does not always end a blocking query.
    const wait = this.#index && (this.warning || !this.#hasList ? '1s' : '10s');
    const path = `/v1/services${query({ ...this.#filter, index: this.#index, wait })}`;
    const response = await this.#connection.call('GET', path, {
      patience: SILENCE_MS,
      signal: this.#abort.signal,
      kind: `resolve ${query(this.#filter)}`,
      isBackground: true,
    }).catch((error) => {
      if (!/^unknown parameter '(usable|negation)'/.test(error.message)) throw error;
      throw new MusterError(error.code, 'resolving a service requires Muster 0.14.0 or newer',
        { hint: 'upgrade the agent', cause: error.cause });
    });
    if (!Array.isArray(response?.services) || !response.version) {
      throw new MusterError('lost', 'the response is not a list of services',
        { hint: 'check the address of the agent, and any proxy in front of it' });
    }
    this.#index = response.version;
    this.#error = undefined;
    this.warning = response.warning;
    // An incomplete list is better than none.
    if (response.keep_last && (this.#hasList || response.services.length === 0)) return;
    this.instances = Object.freeze(response.services);
    this.#zone = response.local_zone;
    this.#hasList = true;
  }

  /** @param {Map<string, Error>} [failed] */
  #noInstance(failed) {
    const { name } = this.#filter;
    const details = { hint: "check its instances with 'muster services'", warning: this.warning };
    if (failed?.size) {
      const [address, cause] = [...failed].at(-1);
      return new MusterError('unreachable', `cannot connect to any instance of '${name}' `
        + `(${failed.size} tried); ${address} failed with: ${cause.message}`,
      { ...details, cause });
    }
    if (!this.#hasList && this.#error) return this.#error;
    return new MusterError('unavailable', this.#hasList
      ? `the service '${name}' has no usable instance`
      : `the agent has not listed the instances of '${name}' yet`, details);
  }
}
