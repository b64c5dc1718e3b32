/**
 * # A virtualised list
 *
 * Only the visible rows are in the DOM, so ten thousand rows are as fast as ten.
 */
import { isPrinting, slicePicture } from './printing.ts';
import { countOf } from './stepText.ts';

/** How far beyond the viewport rows are drawn, in pixels. */
const OVERSCAN = 400;

/** Printing renders all rows up to this limit, which is about 30 pages. */
const MAX_PRINTED_ROWS = 500;

/** Rendered rows, and a background picture that is aligned with the top of the list. */
export interface DrawnRows {
  readonly rows: readonly HTMLElement[];
  readonly picture?: Element;
}

export class VirtualList {
  readonly #scroller: HTMLElement;
  readonly #list: HTMLElement;
  readonly #draw: (first: number, end: number) => DrawnRows;
  /** The top of each row, followed by the bottom of the list. */
  #tops: readonly number[] = [0];
  #isPaintScheduled = false;

  /** `draw` renders the rows from `first` up to, but not including, `end`. */
  constructor(
    scroller: HTMLElement,
    list: HTMLElement,
    draw: (first: number, end: number) => DrawnRows,
  ) {
    this.#scroller = scroller;
    this.#list = list;
    this.#draw = draw;
    scroller.addEventListener('scroll', () => this.#schedulePaint());
  }

  /** Sets the row heights. When printing, or with `fitText`, the heights are measured from the content instead. */
  layOut(heights: readonly number[], fitText = false): void {
    this.#setHeights(heights);
    delete this.#scroller.dataset['omitted'];
    if (!isPrinting() && !fitText) return;
    const first = isPrinting() ? this.#firstPrintedRow : 0;
    if (first > 0)
      this.#scroller.dataset['omitted'] = `Not printed: ${countOf(first, 'earlier row')}.`;
    const { rows } = this.#show(first, heights.length);
    const measured = rows.map((row) => row.getBoundingClientRect().height);
    this.#setHeights(heights.map((_, row) => measured[row - first] ?? 0));
  }

  #setHeights(heights: readonly number[]): void {
    let top = 0;
    this.#tops = [0, ...heights.map((height) => (top += height))];
    this.#list.style.height = isPrinting() ? '' : `${top}px`;
  }

  topOf(row: number): number {
    return this.#tops[row] ?? 0;
  }

  get #count(): number {
    return this.#tops.length - 1;
  }

  get #firstPrintedRow(): number {
    return Math.max(0, this.#count - MAX_PRINTED_ROWS);
  }

  paint(): void {
    if (isPrinting()) {
      const { rows, picture } = this.#show(this.#firstPrintedRow, this.#count);
      if (picture !== undefined) slicePicture(rows, picture);
      return;
    }
    const { scrollTop, clientHeight } = this.#scroller;
    const from = scrollTop - this.#list.offsetTop - OVERSCAN;
    this.#show(this.#rowAt(from), this.#rowAt(from + clientHeight + 2 * OVERSCAN) + 1);
  }

  /** Returns the row at a vertical offset. */
  #rowAt(height: number): number {
    let low = 0;
    let high = Math.max(0, this.#count - 1);
    while (low < high) {
      const middle = Math.ceil((low + high) / 2);
      if (this.topOf(middle) <= height) low = middle;
      else high = middle - 1;
    }
    return low;
  }

  #schedulePaint(): void {
    if (this.#isPaintScheduled) return;
    this.#isPaintScheduled = true;
    requestAnimationFrame(() => {
      this.#isPaintScheduled = false;
      this.paint();
    });
  }

  #show(first: number, end: number): DrawnRows {
    const drawn = this.#draw(first, Math.min(end, this.#count));
    const { rows, picture } = drawn;
    if (!isPrinting()) {
      for (const [offset, row] of rows.entries()) row.style.top = `${this.topOf(first + offset)}px`;
    }
    this.#list.replaceChildren(...rows, ...(picture ? [picture] : []));
    return drawn;
  }

  /** Scrolls as little as possible to make a row visible, with some padding. */
  reveal(row: number): void {
    const { scrollTop, clientHeight } = this.#scroller;
    const top = this.topOf(row) + this.#list.offsetTop;
    const padding = Math.min(80, clientHeight / 4);
    if (top - padding < scrollTop) this.#scroller.scrollTop = top - padding;
    const bottom = this.topOf(row + 1) + this.#list.offsetTop + padding;
    if (bottom > scrollTop + clientHeight) this.#scroller.scrollTop = bottom - clientHeight;
    this.paint();
  }
}
