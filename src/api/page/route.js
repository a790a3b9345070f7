// The URL holds the state of a view: #/services/shop?tag=v%3D2&instances=-since. The parameters
// `at`, `span` and `by` apply to all views, and are in the query string.

/** @returns {{view: string, name: string, options: URLSearchParams}} */
export function route() {
  const [, view, name, options] = location.hash.match(/^#?\/?([^/?]*)\/?([^?]*)\??(.*)$/);
  // Unlike decodeURIComponent, this accepts a malformed escape sequence.
  const decoded = new URLSearchParams(`name=${name}`).get('name');
  return { view: view || 'overview', name: decoded, options: new URLSearchParams(options) };
}

/** @type {(view: string, name?: string, options?: object) => string} Omits empty options. */
export function href(view, name = '', options = {}) {
  const query = String(new URLSearchParams(Object.entries(options).filter(([, value]) => value)));
  return `#/${view}${name && `/${encodeURIComponent(name)}`}${query && `?${query}`}`;
}

/** @type {(changes: object) => string} The current view with other options. */
export function amend(changes) {
  const { view, name, options } = route();
  return href(view, name, { ...Object.fromEntries(options), ...changes });
}

/** @type {(key: string) => string|null} */
export const parameter = (key) => new URLSearchParams(location.search).get(key);

/** @type {(key: string, value: string|null, hash?: string) => string} Null removes it. */
export function withParameter(key, value, hash = location.hash) {
  const url = new URL(location);
  if (value === null) url.searchParams.delete(key);
  else url.searchParams.set(key, value);
  url.hash = hash;
  return url.href;
}

/** @type {(t: number, hash?: string) => string} The cluster at a point in time. */
export const hrefAt = (t, hash = '') => withParameter('at', new Date(t).toISOString(), hash);
