/**
 * # Marks of the diagram
 *
 * Marks differ in shape, not only in colour.
 */
import { svgElement } from './dom.ts';

export interface Point {
  readonly x: number;
  readonly y: number;
}

/** The gap between an arrow and the mark of a step. */
const CLEARANCE = 8;

/** Draws a delivered packet. A packet to the same lane is drawn as a loop. */
export function arrow(from: Point, to: Point, kind: string): SVGElement {
  const mark = svgElement('g', { class: `arrow ${kind}` });
  if (from.x === to.x) {
    const controlX = from.x + Math.min(34, 14 + (to.y - from.y) / 3);
    const path = `M${from.x + CLEARANCE},${from.y} C${controlX},${from.y} ${controlX},${to.y} ${to.x + CLEARANCE},${to.y}`;
    mark.append(
      svgElement('path', { d: path }),
      arrowHead({ x: to.x + CLEARANCE, y: to.y }, Math.PI),
    );
    return mark;
  }
  const angle = Math.atan2(to.y - from.y, to.x - from.x);
  const start = shifted(from, angle, CLEARANCE);
  const end = shifted(to, angle, -CLEARANCE);
  mark.append(line(start, shifted(end, angle, -4)), arrowHead(end, angle));
  return mark;
}

/** Draws a short arrow for a packet whose other end is not visible. */
export function stubArrow(
  point: Point,
  targetX: number,
  isSent: boolean,
  kind: string,
): SVGElement {
  const tip = {
    x: point.x + 26 * (Math.sign(targetX - point.x) || 1),
    y: point.y + (isSent ? 11 : -11),
  };
  return isSent ? arrow(point, tip, `${kind} stub`) : arrow(tip, point, `${kind} stub`);
}

/** Draws an undelivered packet. It ends in a cross if it was lost, and in a bar if the link was cut. */
export function lostArrow(from: Point, targetX: number, kind: string): SVGElement {
  const tip = pointShortOf(from, targetX);
  const angle = Math.atan2(tip.y - from.y, tip.x - from.x);
  const end = kind.includes('cut') ? 'M0,-5v10M3,-5v10' : 'M-4,-4l8,8M4,-4l-8,8';
  return svgElement(
    'g',
    { class: `arrow ${kind}` },
    line(shifted(from, angle, CLEARANCE), tip),
    svgElement('path', { d: end, transform: `translate(${tip.x},${tip.y})` }),
  );
}

/** Draws a packet that may still arrive. */
export const inFlightArrow = (from: Point, targetX: number, kind: string): SVGElement =>
  arrow(from, pointShortOf(from, targetX), `${kind} flying`);

/** Returns a point just before the destination lane, beyond all lanes in between. */
function pointShortOf({ x, y }: Point, targetX: number): Point {
  const distance = targetX - x || 60;
  return {
    x: x + distance - Math.sign(distance) * Math.min(26, Math.abs(distance) * 0.45),
    y: y + 13,
  };
}

const shifted = ({ x, y }: Point, angle: number, distance: number): Point => ({
  x: x + distance * Math.cos(angle),
  y: y + distance * Math.sin(angle),
});

export const line = (from: Point, to: Point, kind?: string): SVGElement =>
  svgElement('line', { class: kind, x1: from.x, y1: from.y, x2: to.x, y2: to.y });

const arrowHead = ({ x, y }: Point, angle: number): SVGElement =>
  svgElement('path', {
    class: 'head',
    d: 'M0,0l-7,-3.5v7z',
    transform: `translate(${x},${y}) rotate(${(angle * 180) / Math.PI})`,
  });

/** The kinds of step that have distinct marks. */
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
  svgElement(
    'g',
    { class: `mark ${kind}`, transform: `translate(${x},${y})` },
    svgElement('path', { d: SHAPES[kind] }),
    kind === 'refused' && svgElement('path', { class: 'cross', d: 'M-3,-3l6,6M3,-3l-6,6' }),
  );
