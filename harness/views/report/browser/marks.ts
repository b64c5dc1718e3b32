/**
 * # Marks of the diagram
 *
 * What is different has another form, too, not only another colour.
 */
import { drawing } from './dom.ts';

export interface Point {
  readonly x: number;
  readonly y: number;
}

/** How a packet fared. */
export type Fate = 'received' | 'again' | 'late' | 'lost' | 'cut off';

/** How far arrows stay away from the marks of steps. */
const CLEARANCE = 8;

/** From where a packet was sent to where it arrived. */
export function arrow(from: Point, to: Point, kind: string): SVGElement {
  const mark = drawing('g', { class: `arrow ${kind}` });
  if (from.x === to.x) {
    const out = from.x + Math.min(34, 14 + (to.y - from.y) / 3);
    const path = `M${from.x + CLEARANCE},${from.y} C${out},${from.y} ${out},${to.y} ${to.x + CLEARANCE},${to.y}`;
    mark.append(drawing('path', { d: path }), head({ x: to.x + CLEARANCE, y: to.y }, Math.PI));
    return mark;
  }
  const angle = Math.atan2(to.y - from.y, to.x - from.x);
  const [start, end] = [shifted(from, angle, CLEARANCE), shifted(to, angle, -CLEARANCE)];
  mark.append(line(start, shifted(end, angle, -4)), head(end, angle));
  return mark;
}

/** A packet that leaves for somewhere out of sight, or comes from there. */
export function stub(at: Point, towards: number, isSent: boolean, kind: string): SVGElement {
  const far = { x: at.x + 26 * (Math.sign(towards - at.x) || 1), y: at.y + (isSent ? 11 : -11) };
  return isSent ? arrow(at, far, `${kind} stub`) : arrow(far, at, `${kind} stub`);
}

/** A packet that did not arrive: it ends in a cross if it was lost, at a bar if a link was cut. */
export function lost(from: Point, towards: number, kind: string): SVGElement {
  const far = short(from, towards);
  const angle = Math.atan2(far.y - from.y, far.x - from.x);
  const end = kind.includes('cut') ? 'M0,-5v10M3,-5v10' : 'M-4,-4l8,8M4,-4l-8,8';
  return drawing(
    'g',
    { class: `arrow ${kind}` },
    line(shifted(from, angle, CLEARANCE), far),
    drawing('path', { d: end, transform: `translate(${far.x},${far.y})` }),
  );
}

/** A packet that may yet arrive. */
export const onItsWay = (from: Point, towards: number, kind: string): SVGElement =>
  arrow(from, short(from, towards), `${kind} flying`);

/** A point a little short of where a packet goes, past all other hosts on the way. */
function short({ x, y }: Point, towards: number): Point {
  const way = towards - x || 60;
  return { x: x + way - Math.sign(way) * Math.min(26, Math.abs(way) * 0.45), y: y + 13 };
}

const shifted = ({ x, y }: Point, angle: number, by: number): Point => ({
  x: x + by * Math.cos(angle),
  y: y + by * Math.sin(angle),
});

export const line = (from: Point, to: Point, kind?: string): SVGElement =>
  drawing('line', { class: kind, x1: from.x, y1: from.y, x2: to.x, y2: to.y });

const head = ({ x, y }: Point, angle: number): SVGElement =>
  drawing('path', {
    class: 'head',
    d: 'M0,0l-7,-3.5v7z',
    transform: `translate(${x},${y}) rotate(${(angle * 180) / Math.PI})`,
  });

/** What happened at one moment of a lane. */
export type StepMark = 'changed' | 'unchanged' | 'restarted' | 'client' | 'stranger' | 'refused';

const SHAPES: Readonly<Record<StepMark, string>> = {
  changed: 'M-5,0a5,5 0 1,0 10,0a5,5 0 1,0 -10,0',
  unchanged: 'M-4,0a4,4 0 1,0 8,0a4,4 0 1,0 -8,0',
  restarted: 'M-6,5h12l-6,-11z',
  client: 'M-4,-4h8v8h-8z',
  stranger: 'M0,-6l6,6l-6,6l-6,-6z',
  refused: 'M-8,0a8,8 0 1,0 16,0a8,8 0 1,0 -16,0',
};

export const stepMark = ({ x, y }: Point, kind: StepMark): SVGElement =>
  drawing(
    'g',
    { class: `mark ${kind}`, transform: `translate(${x},${y})` },
    drawing('path', { d: SHAPES[kind] }),
    kind === 'refused' && drawing('path', { class: 'cross', d: 'M-3,-3l6,6M3,-3l-6,6' }),
  );
