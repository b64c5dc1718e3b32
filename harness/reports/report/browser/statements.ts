/** # Statements in the diagram, and in the details of a step */
import type { PageBehaviour } from '../pageData.ts';
import { element, svgElement } from './dom.ts';
import { line, type Point } from './marks.ts';
import { nameOf } from './stepText.ts';

type Statement = NonNullable<PageBehaviour['statements']>[number];

/** The character width and the margin to the lane are in pixels. */
const LABEL_CHAR_WIDTH = 6.4;
const LABEL_MARGIN = 20;
const MIN_LABEL_CHARS = 5;
const MAX_LABEL_CHARS = 34;

/** The statements that a step sends, receives, blocks or completes. */
export const statementsAt = (
  { statements = [] }: PageBehaviour,
  stepIndex: number,
): readonly Statement[] =>
  statements.filter(
    ({ sentBy, step, waits, result }) =>
      [sentBy, step, result?.step].includes(stepIndex)
      || waits.some((wait) => wait.step === stepIndex),
  );

/** Returns the source line of the statement that a step sends or receives, or else the line at which it resumes. */
export function sourceOf(
  { steps, statements }: PageBehaviour,
  stepIndex: number,
): string | undefined {
  if (statements === undefined) return steps[stepIndex]?.source;
  const statement = statements.find(
    ({ sentBy, step }) => sentBy === stepIndex || step === stepIndex,
  );
  // Next to a statement, the resumed line would be mistaken for the line that sent it.
  return statement ? statement.source : steps[stepIndex]?.source;
}

/** Text at a connection's end of an arrow. A step has a row of its own, so labels do not overlap. */
function arrowLabel(text: string, { x, y }: Point, targetX: number): SVGElement {
  const availableChars = Math.floor((Math.abs(targetX - x) - LABEL_MARGIN) / LABEL_CHAR_WIDTH);
  const maxChars = Math.min(MAX_LABEL_CHARS, availableChars);
  const truncated = maxChars < MIN_LABEL_CHARS ? '' : `${text.slice(0, maxChars - 1)}…`;
  const shown = text.length > maxChars ? truncated : text;
  const [side, anchor] = targetX < x ? [-1, 'end'] : [1, 'start'];
  const position = { x: x + side * LABEL_MARGIN, y, 'text-anchor': anchor };
  return svgElement('text', { class: 'statement', ...position }, shown);
}

/** The labels of the packets that a step of a connection receives and sends. */
export function drawLabels(
  { steps, packets }: PageBehaviour,
  stepIndex: number,
  point: Point,
  laneOf: (participant: number) => number | undefined,
): readonly SVGElement[] {
  const { connection, received = -1, sent = [] } = steps[stepIndex] ?? {};
  if (connection === undefined) return [];
  const request = packets[received];
  const reply = packets[sent.at(-1) ?? -1];
  const label = (text: string | undefined, peer: number | string | undefined, offset: number) => {
    const targetX = typeof peer === 'number' ? laneOf(peer) : undefined;
    if (text === undefined || targetX === undefined) return [];
    return [arrowLabel(text, { x: point.x, y: point.y + offset }, targetX)];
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
      const y = heightOf(step);
      const end = waits[index + 1]?.step ?? result?.step ?? steps.length - 1;
      const numbers = holders.map((holder) => `#${connections[holder]?.number}`).join(', ');
      const label = numbers === '' ? 'waits' : `waits for ${numbers}`;
      return [
        line({ x, y }, { x, y: heightOf(end) }, 'band lock'),
        svgElement('text', { class: 'fault lock', x, y: y + 19 }, label),
      ];
    }),
  );
}

/** Renders the full text of a statement, with its lock waits and its result. */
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
