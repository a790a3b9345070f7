// A sortable table. It shows one page at a time, so its size does not grow with the cluster.

import { $, h, memo, put } from './dom.js';
import { amend, route } from './route.js';
import { collator, number } from './story.js';

/**
 * @typedef {object} Column
 * @property {string} title
 * @property {(row: object) => string|number} value What the column is sorted by.
 * @property {(row: object, data: object) => Node|string|(Node|string)[]} [cell]
 */

/** @param {Column} column */
const keyOf = ({ title }) => title.toLowerCase().replaceAll(' ', '-');

/** @type {(rows: object[], column: Column, sign: number) => object[]} */
function sort(rows, { value }, sign) {
  const compare = (a, b) => (typeof a === 'number' ? a - b : collator.compare(a, b));
  return rows.map((row) => [value(row) ?? '', row]).sort((a, b) => sign * compare(a[0], b[0]))
    .map((each) => each[1]);
}

export class Table {
  #sort = memo(sort);
  #filter = memo((rows, matches) => (matches ? rows.filter(matches) : rows));

  /**
   * @param {string} id Of its section, and of its URL option.
   * @param {string} order The default order, such as `status` or `-time`.
   * @param {Column[]} columns
   */
  constructor(id, order, columns) {
    Object.assign(this, { id, order, columns, count: h('span', { className: 'count' }),
      head: h('tr', {}), body: h('tbody', {}), foot: h('p', { className: 'pager' }) });
    const heading = $(id).querySelector('h2');
    $(id).append(h('table', { ariaLabel: heading.textContent }, h('thead', {}, this.head),
      this.body), this.foot);
    heading.after(this.count);
  }

  /**
   * @param {object[]} all
   * @param {object} data Passed to the cells.
   * @param {{empty: string, size?: number, omit?: string, matches?: Function, first?: string}}
   *   options `first` replaces the default order.
   * @returns {string} The id of the section.
   */
  draw(all, data, { empty, size = 25, omit, matches, first }) {
    const { options } = route();
    const columns = this.columns.filter((each) => each.title !== omit);
    const columnOf = (order) => columns.find((each) => keyOf(each) === order?.replace(/^-/, ''));
    const order = [options.get(this.id), first, this.order].find(columnOf);
    const sign = order.startsWith('-') ? -1 : 1;
    const rows = this.#filter(this.#sort(all, columnOf(order), sign), matches);
    const pageKey = `${this.id}-page`;
    const pages = Math.ceil(rows.length / size);
    const page = Math.max(1, Math.min(pages, Math.trunc(options.get(pageKey)) || 1));
    const shown = rows.slice((page - 1) * size, page * size);
    const direction = sign < 0 ? 'descending' : 'ascending';
    put(this.count, number(rows.length));
    put(this.head, ...columns.map((column) => {
      const key = keyOf(column);
      const href = amend({ [this.id]: key === order ? `-${key}` : key, [pageKey]: '' });
      return h('th', { scope: 'col', ariaSort: column === columnOf(order) ? direction : null },
        h('a', { href }, column.title));
    }));
    put(this.body, ...shown.map((row) => h('tr', {}, ...columns.map((column) => {
      const content = [(column.cell ?? column.value)(row, data)].flat().filter(Boolean);
      const cell = h('td', {}, ...content);
      cell.dataset.label = column.title;
      return cell;
    }))));
    const turn = (text, to) =>
      h('a', to < 1 || to > pages ? {} : { href: amend({ [pageKey]: to }) }, text);
    const range = `${number((page - 1) * size + 1)} to ${number((page - 1) * size + shown.length)}`;
    put(this.foot, ...pages ? [h('span', {}, `Showing ${range} of ${number(rows.length)}.`),
      turn('Previous', page - 1), turn('Next', page + 1)] : [empty]);
    this.foot.hidden = pages === 1;
    this.body.parentNode.hidden = !pages;
    return this.id;
  }
}
