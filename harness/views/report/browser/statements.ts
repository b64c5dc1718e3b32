/** # Statements in the diagram, and in the details of a step */
import type { PageBehaviour } from '../pageData.ts';
import { drawing, element } from './dom.ts';
import { line, type Point } from './marks.ts';
import { nameOf } from './words.ts';

type Statement = NonNullable<PageBehaviour['statements']>[number];

/** How wide a letter of a label is, how far a label stays from its lane, and how many letters it has. */
const [LABEL_LETTER, LABEL_MARGIN, MIN_LABEL, MAX_LABEL] = [6.4, 20, 5, 34];

/** The statements that a step sends, receives, blocks or completes. */
export const statementsAt = (
  { statements = [] }: PageBehaviour,
  at: number,
): readonly Statement[] =>
  statements.filter(
    ({ sentBy, step, waits, result }) =>
      [sentBy, step, result?.step].includes(at) || waits.some((wait) => wait.step === at),
  );

/** The line of the statement that a step sends or receives, or else the line that it resumes. */
export function sourceOf({ steps, statements }: PageBehaviour, at: number): string | undefined {
  if (statements === undefined) return steps[at]?.source;
  const own = statements.find(({ sentBy, step }) => sentBy === at || step === at);
  // Beside a statement, the line that was resumed would be taken for the one that sent it.
  return own ? own.source : steps[at]?.source;
}

/** Text at a connection's end of an arrow. A step has a row of its own, so labels do not overlap. */
function arrowLabel(text: string, { x, y }: Point, towards: number): SVGElement {
  const fits = Math.floor((Math.abs(towards - x) - LABEL_MARGIN) / LABEL_LETTER);
  const letters = Math.min(MAX_LABEL, fits);
  const start = letters < MIN_LABEL ? '' : `${text.slice(0, letters - 1)}…`;
  const shown = text.length > letters ? start : text;
  const [side, anchor] = towards < x ? [-1, 'end'] : [1, 'start'];
  const position = { x: x + side * LABEL_MARGIN, y, 'text-anchor': anchor };
  return drawing('text', { class: 'statement', ...position }, shown);
}

/** The labels of the packets that a step of a connection receives and sends. */
export function drawLabels(
  { steps, packets }: PageBehaviour,
  at: number,
  point: Point,
  laneOf: (participant: number) => number | undefined,
): readonly SVGElement[] {
  const { connection, received = -1, sent = [] } = steps[at] ?? {};
  if (connection === undefined) return [];
  const [request, reply] = [packets[received], packets[sent.at(-1) ?? -1]];
  const label = (text: string | undefined, peer: number | string | undefined, offset: number) => {
    const towards = typeof peer === 'number' ? laneOf(peer) : undefined;
    if (text === undefined || towards === undefined) return [];
    return [arrowLabel(text, { x: point.x, y: point.y + offset }, towards)];
  };
  return [...label(request?.text, request?.from, -1), ...label(reply?.text, reply?.to, 11)];
}

/** A band along a connection's lane for as long as a statement waits for a lock. */
export function drawWaits(
  { statements = [], connections = [], steps }: PageBehaviour,
  laneOf: (participant: number) => number | undefined,
  heightOf: (step: number) => number,
): readonly SVGElement[] {
  return statements.flatMap(({ waits, result }) =>
    waits.flatMap(({ step, holders }, index) => {
      const x = laneOf(steps[step]?.participant ?? -1);
      if (x === undefined) return [];
      const [y, end] = [heightOf(step), waits[index + 1]?.step ?? result?.step ?? steps.length - 1];
      const numbers = holders.map((holder) => `#${connections[holder]?.number}`).join(', ');
      const words = numbers === '' ? 'waits' : `waits for ${numbers}`;
      return [
        line({ x, y }, { x, y: heightOf(end) }, 'band lock'),
        drawing('text', { class: 'fault lock', x, y: y + 19 }, words),
      ];
    }),
  );
}

/** The whole of a statement, and what became of it. */
export function statementDetails(
  behaviour: PageBehaviour,
  { text, parameters, source, client, step, waits, result }: Statement,
  link: (step: number) => HTMLElement,
): HTMLElement {
  const fact = (name: string, ...parts: readonly (HTMLElement | string)[]): HTMLElement =>
    element('p', {}, element('span', { class: 'quiet' }, `${name} `), ...parts);
  return element(
    'div',
    { class: 'statement' },
    element('pre', {}, text),
    parameters.length > 0 && fact('parameters', element('code', {}, parameters.join(', '))),
    source !== undefined && fact('sent by', element('code', {}, source)),
    client !== undefined && fact('for', nameOf(behaviour, client)),
    fact('received in', link(step)),
    ...waits.map((wait) => fact('waits for a lock from', link(wait.step))),
    result === undefined
      ? fact('no result')
      : fact('result', element('code', {}, result.text), ' in ', link(result.step)),
  );
}
