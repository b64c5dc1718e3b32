/**
 * # Printing
 *
 * Browsers compute the print layout after `beforeprint`, and fire no event afterwards. The page therefore applies the
 * print width and styles itself during that event, and redraws.
 */
import { svgElement } from './dom.ts';

const PRINT_CLASS = 'paper';

export const isPrinting = (): boolean => document.documentElement.classList.contains(PRINT_CLASS);

/** Calls `layOut` on resize, and before and after printing. */
export function onLayoutChange(layOut: () => void): void {
  addEventListener('resize', layOut);
  for (const event of ['beforeprint', 'afterprint']) {
    addEventListener(event, () => {
      document.documentElement.classList.toggle(PRINT_CLASS, event === 'beforeprint');
      layOut();
    });
  }
}

/** Splits the background picture into one slice per row, so that a page break can follow any row. */
export function slicePicture(rows: readonly HTMLElement[], picture: Element): void {
  const start = picture.getBoundingClientRect().top;
  const parts = Array.from(picture.children, (part) => {
    const { top, bottom } = part.getBoundingClientRect();
    return { part, top, bottom };
  });
  const measuredRows = rows.map((row) => ({ row, bounds: row.getBoundingClientRect() }));
  picture.remove();
  for (const { row, bounds } of measuredRows) {
    const overlapping = parts.filter(
      ({ top, bottom }) => top <= bounds.bottom && bottom >= bounds.top,
    );
    const translation = { transform: `translate(0,${start - bounds.top})` };
    row.append(
      svgElement(
        'svg',
        { 'aria-hidden': 'true', height: bounds.height },
        svgElement('g', translation, ...overlapping.map(({ part }) => part.cloneNode(true))),
      ),
    );
  }
}
