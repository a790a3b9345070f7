// Builds elements. Strings always become text nodes, so they need no escaping.

/** @param {string} id */
export const $ = (id) => document.getElementById(id);

/** @type {(tag: string, properties: object, ...children: (Node|string)[]) => HTMLElement} */
export function h(tag, properties, ...children) {
  const node = Object.assign(document.createElement(tag), properties);
  node.append(...children);
  return node;
}

/**
 * Replaces the content only if `key` has changed, so that a click or a selection is not lost.
 * The keyboard focus moves to the same control in the new content.
 * @type {(node: HTMLElement, key: unknown, build: () => (Node|string)[]) => void}
 */
export function fill(node, key, build) {
  const text = JSON.stringify(key);
  if (node.shown === text) return;
  node.shown = text;
  const focused = document.activeElement;
  const twins = () => [...node.querySelectorAll('a, button')]
    .filter((each) => each.textContent === focused.textContent);
  const index = node.contains(focused) ? twins().indexOf(focused) : -1;
  node.replaceChildren(...build());
  if (index >= 0) twins()[index]?.focus({ preventScroll: true });
}

/** @type {(node: HTMLElement, ...children: (Node|string)[]) => void} Like `fill`, without a key. */
export function put(node, ...children) {
  fill(node, children.map((each) => each.outerHTML ?? each), () => children);
}

/** @type {(compute: Function) => Function} Caches the result for the most recent arguments. */
export function memo(compute) {
  let last = null;
  return (...inputs) => {
    if (!last?.inputs.every((each, index) => each === inputs[index])) {
      last = { inputs, result: compute(...inputs) };
    }
    return last.result;
  };
}
