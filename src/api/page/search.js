// Matches members and instances against the words in the search box, ignoring case.

/** @typedef {{text: string}} Searchable */

/**
 * The text that is searched. Control characters delimit the tags, so that a tag filter is a
 * substring search too.
 * @type {(fields: string[], tags: Record<string, string>) => string}
 */
export function searchText(fields, tags) {
  let text = fields.join(' ');
  for (const key of Object.keys(tags)) text += `\0${key}=${tags[key]}`;
  return `${text}\0`.toLowerCase();
}

/** @type {(value: string, parts: string[]) => boolean} `parts` is a glob, split at each `*`. */
function matchesGlob(value, parts) {
  let end = parts[0].length;
  for (const part of parts.slice(1, -1)) {
    const start = value.indexOf(part, end);
    if (start < 0) return false;
    end = start + part.length;
  }
  return value.startsWith(parts[0]) && value.slice(end).endsWith(parts.at(-1));
}

/** @type {(key: string, value: string) => (text: string) => boolean} */
function hasTag(key, value) {
  const [prefix, whole, parts] = [`\0${key}=`, `\0${key}=${value}\0`, value.split('*')];
  if (parts.length === 1) return (text) => text.includes(whole);
  return (text) => {
    const at = text.indexOf(prefix);
    return at >= 0 &&
      matchesGlob(text.slice(at + prefix.length, text.indexOf('\0', at + 1)), parts);
  };
}

/** @type {(word: string) => (text: string) => boolean} */
function parseWord(word) {
  const not = (test) => (text) => !test(text);
  const [, key, negation, value] = word.match(/^([^=]+?)(!?)=(.*)$/) ?? [];
  if (key) return negation ? not(hasTag(key, value)) : hasTag(key, value || '*');
  return word.startsWith('!') ? not(hasTag(word.slice(1), '*')) : (text) => text.includes(word);
}

/** @type {(query: string) => (row: Searchable) => boolean} Every word must match. */
export function matcher(query) {
  const tests = query.toLowerCase().split(/\s+/).filter(Boolean).map(parseWord);
  return ({ text }) => tests.every((test) => test(text));
}
