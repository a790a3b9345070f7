// Decides whether a URL names a service or an ordinary host. The result never depends on what is
// registered, so a request for an absent service cannot leak to DNS.

import { isIPv6 } from 'node:net';

import { MusterError } from './client.js';

export const DIRECT_HOSTS_HINT =
  'if this is an ordinary host, add it to directHosts or MUSTER_DIRECT_HOSTS';

const AUTHORITY = /^(https?):\/\/([^\s/\\?#@:[]+|\[[\da-f:.]+\])(:\d+)?(?:[/?#]|$)/i;
const DEFAULT_PORTS = { http: ':80', https: ':443' }; // A URL object drops them.
const SERVICE_DOMAIN = /\.service\.(muster\.internal|consul)\.?$/i;

/** @param {string} host */
const normalize = (host) => host.toLowerCase().replace(/^\[|[\].]$/g, '');

/**
 * Returns the normalized patterns, or undefined if neither the option nor the variable is set.
 * @param {readonly string[]} [option]
 * @returns {string[] | undefined}
 */
export function parseDirectHosts(option) {
  const patterns = option ?? process.env.MUSTER_DIRECT_HOSTS?.split(',');
  if (patterns === undefined) return undefined;
  if (!Array.isArray(patterns) || patterns.some((each) => typeof each !== 'string')) {
    throw new MusterError('bad_request', `'${patterns}' is not a valid value for directHosts`,
      { hint: "pass an array of strings, such as ['.example.com']" });
  }
  return patterns.filter((each) => each.trim()).map((each) => {
    const pattern = normalize(each.trim());
    if (/^(\*|\.?[\w-][\w.-]*)$/.test(pattern) || isIPv6(pattern)) return pattern;
    throw new MusterError('bad_request',
      `'${each}' is not a valid entry of ${option ? 'directHosts' : 'MUSTER_DIRECT_HOSTS'}`,
      { hint: 'use HOST, .SUFFIX or *, without a scheme or port' });
  });
}

/**
 * Returns NAME or NAME:PORT, or undefined for an ordinary host.
 * @param {string} url Not a URL object, which would convert a numeric name to an IP address.
 * @param {string[]} [directHosts]
 * @returns {string | undefined}
 */
export function serviceOf(url, directHosts = []) {
  const [, scheme, host = '', port = ''] = AUTHORITY.exec(url) ?? [];
  const name = host.replace(SERVICE_DOMAIN, '');
  if (name === host && directHosts.some((each) => matches(each, normalize(host)))) return undefined;
  const hasDefaultPort = port === DEFAULT_PORTS[scheme?.toLowerCase()];
  if (/^[\w.-]+$/.test(name)) return hasDefaultPort ? name : name + port;
  throw new MusterError('bad_request', `'${url}' is not the URL of a service`,
    { hint: host ? DIRECT_HOSTS_HINT : 'use http://NAME/PATH or https://NAME/PATH' });
}

/**
 * @param {string} pattern
 * @param {string} host
 */
function matches(pattern, host) {
  if (pattern === '*') return host === 'localhost' || /[.:]/.test(host);
  return pattern.startsWith('.') ? host.endsWith(pattern) : host === pattern;
}
