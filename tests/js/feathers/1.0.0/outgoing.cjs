'use strict';

// Decides what leaves the process. Every member of the cluster stores it on disk.

const CONTEXT_FIELDS = ['path', 'method', 'type', 'event', 'id'];
const PASSWORD = new Set(['password']);

const isObject = (value) => typeof value === 'object' && value !== null;

function pick(object, names) {
  const picked = {};
  for (const name of names) if (name in object) picked[name] = object[name];
  return picked;
}

// The two services of OAuth hold the authentication service in `service`.
const isAuthentication = (service) => [service, service?.service, service?.service?.service]
  .some((each) => typeof each?.createAccessToken === 'function');

// A service of the application can pass on the result of a login.
const isLogin = (record) => Boolean(record?.accessToken && record.authentication);

function checkNames(option, names) {
  if (!Array.isArray(names) || names.some((name) => typeof name !== 'string')) {
    throw new TypeError(`feathers-sync-muster: the option '${option}' is ${JSON.stringify(names)}; `
      + "use a list of names, such as ['user']");
  }
}

// Leaves out the fields with these names at any depth, unless `shown` has them at the same place.
// A value without such fields stays the same object, so a serializer still sees its class.
function without(names, value, shown, parents = []) {
  if (!isObject(value) || value === shown || ArrayBuffer.isView(value)) return value;
  if (parents.includes(value)) return value;
  const plain = typeof value.toJSON === 'function' ? value.toJSON() : value;
  if (!isObject(plain)) return value;
  const path = [...parents, value];
  const entries = Object.entries(plain);
  const kept = entries.filter(([name]) => !names.has(name) || shown?.[name] !== undefined)
    .map(([name, field]) => [name, without(names, field, shown?.[name], path)]);
  const isSame = kept.length === entries.length
    && kept.every(([, field], index) => Object.is(field, entries[index][1]));
  if (isSame) return value;
  return Array.isArray(plain) ? kept.map(([, field]) => field) : Object.fromEntries(kept);
}

module.exports = class Outgoing {
  #app;
  #fields;
  #params;
  #authentications = [];
  #bulkCalls = new WeakMap(); // by the call's `dispatch`: its entries, by record and by id

  constructor(app, { context = [], params = [] }) {
    checkNames('context', context);
    checkNames('params', params);
    if (context.includes('params')) {
      throw new TypeError("feathers-sync-muster: the option 'context' lists 'params', which has "
        + "cookies and tokens; list individual fields in the option 'params', such as ['user']");
    }
    this.#app = app;
    this.#fields = context;
    this.#params = params;
    app.mixins.push((service) => {
      if (isAuthentication(service)) this.#authentications.push(service);
    });
  }

  // What other hosts get of a message of feathers-sync; undefined if it stays here.
  of(message) {
    const { path, data: record, context } = message;
    const { services } = this.#app;
    const service = services[path];
    if (isAuthentication(service) || isLogin(record)) return undefined;
    // The id and the dispatch of a login or logout are its token.
    if (!isObject(context) || isAuthentication(services[context.path])) {
      const { context: _, ...rest } = message;
      return rest;
    }

    const passwords = this.#passwordFields();
    const dispatch = this.#dispatchOf(record, context, service?.id ?? 'id');
    const data = without(passwords, record, dispatch ?? record);
    const named = pick(context, this.#fields);
    named.params = pick(context.params ?? {}, this.#params);
    const travelling = pick(context, CONTEXT_FIELDS);
    // Browsers get `dispatch`, or else `result`. Receivers before 0.10.0 need both in the message.
    travelling.result = data;
    if (dispatch) travelling.dispatch = dispatch;
    const hasNames = this.#fields.length + this.#params.length > 0;
    Object.assign(travelling, hasNames ? without(passwords, named) : named);
    return { ...message, data, context: travelling };
  }

  #passwordFields() {
    if (this.#authentications.length === 0) return PASSWORD;
    const configured = this.#authentications.flatMap((each) => Object.values(each.strategies ?? {}))
      .map((strategy) => strategy.configuration?.entityPasswordField);
    return new Set([...PASSWORD, ...configured]);
  }

  // A record as clients may see it; undefined if the application hides nothing.
  #dispatchOf(record, { result, dispatch }, id) {
    if (!Array.isArray(dispatch) || !Array.isArray(result) || Array.isArray(record)) {
      return dispatch || undefined;
    }
    // A hook can sort or filter the list, so the position counts only for entries without an id.
    const keyOf = (each) => (each?.[id] === undefined ? undefined : String(each[id]));
    if (!this.#bulkCalls.has(dispatch)) {
      const isParallel = dispatch.length === result.length;
      this.#bulkCalls.set(dispatch, new Map(dispatch.map((each, index) => (
        [keyOf(each) ?? (isParallel ? result[index] : each), each]))));
    }
    const entries = this.#bulkCalls.get(dispatch);
    // Without any dispatch, browsers would get the whole record.
    return entries.get(record) ?? entries.get(keyOf(record)) ?? {};
  }
};
