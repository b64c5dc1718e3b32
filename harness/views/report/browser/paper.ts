/**
 * # Paper
 *
 * Browsers lay out a page for paper after they have told its script, and tell it nothing then. So the page
 * is given the width and the rules of paper before, and what it draws is drawn again.
 */
import { drawing } from './dom.ts';

const PAPER = 'paper';

export const isOnPaper = (): boolean => document.documentElement.classList.contains(PAPER);

/** Calls a function whenever there is more or less room, and before and after the page is printed. */
export function whenRoomChanges(layOut: () => void): void {
  addEventListener('resize', layOut);
  for (const event of ['beforeprint', 'afterprint']) {
    addEventListener(event, () => {
      document.documentElement.classList.toggle(PAPER, event === 'beforeprint');
      layOut();
    });
  }
}

/** Gives each row its part of the picture behind them, so that a sheet of paper can end after any row. */
export function cutPicture(rows: readonly HTMLElement[], picture: Element): void {
  const start = picture.getBoundingClientRect().top;
  const parts = Array.from(picture.children, (part) => {
    const { top, bottom } = part.getBoundingClientRect();
    return { part, top, bottom };
  });
  const places = rows.map((row) => ({ row, place: row.getBoundingClientRect() }));
  picture.remove();
  for (const { row, place } of places) {
    const seen = parts.filter(({ top, bottom }) => top <= place.bottom && bottom >= place.top);
    const moved = { transform: `translate(0,${start - place.top})` };
    row.append(
      drawing(
        'svg',
        { 'aria-hidden': 'true', height: place.height },
        drawing('g', moved, ...seen.map(({ part }) => part.cloneNode(true))),
      ),
    );
  }
}
