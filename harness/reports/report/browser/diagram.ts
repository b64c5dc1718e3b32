/**
 * # The space-time diagram
 *
 * Each participant has a lane and each step a row; time runs downwards. Next to the lanes are a summary of the step and
 * the resulting state of the specification. Hidden steps collapse into a gap that can be expanded. All sizes are in
 * pixels.
 */
import type { PageBehaviour, PagePacket } from '../pageData.ts';
import { element, svgElement } from './dom.ts';
import {
  arrow,
  inFlightArrow,
  line,
  lostArrow,
  type Point,
  type StepMark,
  stepMark,
  stubArrow,
} from './marks.ts';
import { drawLabels, drawWaits, sourceOf } from './statements.ts';
import { countOf, summariseStep } from './stepText.ts';
import { type DrawnRows, VirtualList } from './virtualList.ts';

const ROW_HEIGHT = 30;
/** With at most this many steps, their text is shown in full. */
const MAX_UNCLIPPED_STEPS = 50;
const GAP_HEIGHT = 16;

/** Up to this width, the packets of a step wrap onto extra lines, at most `MAX_LINES`. */
const NARROW_WIDTH = 800;
const MAX_LINES = 2;
const LINE_HEIGHT = 17;
/** In the narrow layout, the violating step has an extra line of this height for its verdict. */
const VERDICT_HEIGHT = 23;
/** For the narrow layout: an upper bound on the average character width, and the space beside the text. */
const CHAR_WIDTH = 7;
const TEXT_MARGINS = 54;
const TIME_COLUMN_WIDTH = 44;

export const MISTAKE_MARK = 'planted mistake';

/** Returns the number of lines that `text` needs when wrapped, at spaces where possible. */
function countWrappedLines(text: string, charsPerLine: number): number {
  let lines = 0;
  let used = Number.POSITIVE_INFINITY;
  for (const { length } of text === '' ? [] : text.split(' ')) {
    if (used + 1 + length <= charsPerLine) {
      used += 1 + length;
    } else {
      lines += Math.ceil(length / charsPerLine);
      used = length % charsPerLine || charsPerLine;
    }
  }
  return lines;
}

/** A step, or a range of hidden steps. */
interface Row {
  readonly first: number;
  readonly last: number;
  readonly isGap: boolean;
}

/** The current filter result and selection. */
export interface DiagramState {
  /** The steps that are shown, in order. */
  readonly shown: readonly number[];
  readonly chosen: number;
  /** The steps on which the selected step directly depends. */
  readonly used: ReadonlySet<number>;
  /** True if the behaviour is short enough to show all hosts, and the full text of each step. */
  readonly isShort?: boolean;
}

/** Callbacks for clicks on a step and on a gap. */
interface Listener {
  choose(step: number): void;
  open(first: number, last: number): void;
}

export class Diagram {
  readonly #behaviour: PageBehaviour;
  readonly #listener: Listener;
  readonly #headers: HTMLElement;
  readonly #list: HTMLElement;
  readonly #rows: VirtualList;
  /** The specification's state after each step, as text. */
  readonly #specs: readonly string[];
  readonly #reordered: ReadonlySet<number>;
  #view: DiagramState = { shown: [], chosen: 0, used: new Set() };
  #layout: readonly Row[] = [];
  #lanes: ReadonlyMap<number, Lane> = new Map();
  /** The total width of the lanes. */
  #width = 0;

  /** Draws into a list that scrolls in its parent, and the names of the lanes into `headers`. */
  constructor(
    behaviour: PageBehaviour,
    list: HTMLElement,
    headers: HTMLElement,
    listener: Listener,
  ) {
    this.#behaviour = behaviour;
    this.#listener = listener;
    this.#headers = headers;
    this.#list = list;
    this.#reordered = reorderedPackets(behaviour.packets);
    let spec = behaviour.initial?.text ?? '';
    this.#specs = behaviour.steps.map(({ specText }) => (spec = specText ?? spec));
    const scroller = list.parentElement ?? list;
    this.#rows = new VirtualList(scroller, list, (first, end) => this.#draw(first, end));
  }

  layOut(): void {
    this.show(this.#view);
  }

  show(view: DiagramState): void {
    const { steps } = this.#behaviour;
    this.#view = view;
    const layout: Row[] = [];
    let next = 0;
    for (const step of [...view.shown, steps.length]) {
      if (step > next) layout.push({ first: next, last: step - 1, isGap: true });
      if (step < steps.length) layout.push({ first: step, last: step, isGap: false });
      next = step + 1;
    }
    this.#layout = layout;
    this.#layOutLanes();
    const { isShort = false } = view;
    const isFew = isShort || view.shown.length <= MAX_UNCLIPPED_STEPS;
    const isUnclipped = isShort || (isFew && this.#list.clientWidth > NARROW_WIDTH);
    this.#list.classList.toggle('short', isShort);
    this.#list.classList.toggle('whole', isUnclipped);
    const heights = layout.map((row) => (row.isGap ? GAP_HEIGHT : this.#heightOf(row.first)));
    this.#rows.layOut(heights, isFew);
    this.select(view.chosen, view.used);
  }

  /** True if the row of a step is not above the visible ones. */
  isInView(step: number): boolean {
    return this.#rows.topOf(this.#rowOf(step)) >= (this.#list.parentElement?.scrollTop ?? 0);
  }

  select(chosen: number, used: ReadonlySet<number>): void {
    this.#view = { ...this.#view, chosen, used };
    this.#rows.reveal(this.#rowOf(chosen));
    // Makes screen readers announce the selected row.
    this.#list.setAttribute('aria-activedescendant', `step-${chosen}`);
  }

  #heightOf(index: number): number {
    const { clientWidth } = this.#list;
    const step = this.#behaviour.steps[index];
    if (clientWidth > NARROW_WIDTH || step === undefined) return ROW_HEIGHT;
    const margins = TEXT_MARGINS + (this.#behaviour.level === 'program' ? TIME_COLUMN_WIDTH : 0);
    const charsPerLine = Math.floor((clientWidth - this.#width - margins) / CHAR_WIDTH);
    const text =
      `${sourceOf(this.#behaviour, index) ?? ''} ${summariseStep(this.#behaviour, step)}`.trimStart();
    const mark = step.mistake === undefined ? '' : `${MISTAKE_MARK} `;
    const lines = Math.min(countWrappedLines(mark + text, charsPerLine), MAX_LINES);
    const verdictHeight = this.#behaviour.violation?.step === index ? VERDICT_HEIGHT : 0;
    return ROW_HEIGHT + LINE_HEIGHT * lines + verdictHeight;
  }

  #layOutLanes(): void {
    const { steps, packets, participants } = this.#behaviour;
    const { shown, isShort = false } = this.#view;
    const isPresent = (participant: number) =>
      isShort && participants[participant]?.kind === 'host';
    const present = new Set([...participants.keys()].filter(isPresent));
    for (const index of shown) {
      const { participant, received, sent = [] } = steps[index] ?? {};
      if (participant !== undefined) present.add(participant);
      const from = received === undefined ? undefined : packets[received]?.from;
      if (from !== undefined) present.add(from);
      for (const { to } of sent.flatMap((packet) => packets[packet] ?? [])) {
        if (isClient(participants, to)) present.add(to);
      }
    }
    const share = this.#behaviour.statements === undefined ? 0.36 : 0.48;
    const availableWidth =
      this.#list.clientWidth * (this.#list.clientWidth < NARROW_WIDTH ? 0.3 : share);
    const { lanes, width } = lanesOf(this.#behaviour, present, availableWidth);
    this.#lanes = lanes;
    this.#width = width;
    const root = this.#list.closest<HTMLElement>('.app') ?? this.#list;
    root.style.setProperty('--lanes', `${width}px`);
    const distinct = new Map([...lanes.values()].map((lane) => [lane.x, lane]));
    this.#headers.replaceChildren(
      ...Array.from(distinct.values(), ({ name, kind, x }) => {
        const isTooLong = kind === 'host' && name.length * CHAR_WIDTH > width / distinct.size;
        // Hosts of one role differ in their last character.
        const text = isTooLong ? `${name.at(0)}…${name.at(-1)}` : name;
        const head = element('span', { title: `${kind} ${name}`, class: kind }, text);
        if (kind === 'connection') head.style.width = `${width / distinct.size}px`;
        head.style.left = `${x}px`;
        return head;
      }),
    );
  }

  /** Returns the row that contains a step, which may be a gap. */
  #rowOf(step: number): number {
    let low = 0;
    let high = Math.max(0, this.#layout.length - 1);
    while (low < high) {
      const middle = Math.ceil((low + high) / 2);
      if ((this.#layout[middle]?.first ?? 0) <= step) low = middle;
      else high = middle - 1;
    }
    return low;
  }

  /** Returns the position of a step on a lane, or `undefined` if it is hidden. */
  readonly #pointOf = (step: number, participant: number): Point | undefined => {
    const row = this.#rowOf(step);
    const lane = this.#lanes.get(participant);
    if (lane === undefined || this.#layout[row]?.isGap !== false) return undefined;
    return { x: lane.x, y: this.#rows.topOf(row) + ROW_HEIGHT / 2 };
  };

  #draw(first: number, end: number): DrawnRows {
    const rows = this.#layout.slice(first, end);
    const steps = rows.flatMap((row) => (row.isGap ? [] : [row.first]));
    const top = this.#rows.topOf(first);
    const bottom = this.#rows.topOf(end);
    const lines = new Set(Array.from(this.#lanes.values(), ({ x }) => x));
    const laneOf = (participant: number) => this.#lanes.get(participant)?.x;
    const picture = svgElement(
      'svg',
      { 'aria-hidden': 'true', height: this.#rows.topOf(this.#layout.length) },
      ...Array.from(lines, (x) => line({ x, y: top }, { x, y: bottom }, 'lane')),
      ...drawFaults(this.#behaviour, this.#lanes, (step) => {
        const row = this.#rowOf(step);
        return { row, y: this.#rows.topOf(row), isSeen: row >= first && row <= end };
      }),
      ...drawPackets(this.#behaviour, steps, this.#view.chosen, this.#reordered, {
        pointOf: this.#pointOf,
        laneOf,
      }),
      ...drawWaits(
        this.#behaviour,
        laneOf,
        (step) => this.#rows.topOf(this.#rowOf(step)) + ROW_HEIGHT / 2,
      ),
      ...steps.flatMap((step) => {
        const point = this.#pointOf(step, this.#behaviour.steps[step]?.participant ?? -1);
        return point ? drawLabels(this.#behaviour, step, point, laneOf) : [];
      }),
      ...steps.map((step) => this.#markOf(step)),
    );
    return { rows: rows.map((row) => this.#drawRow(row)), picture };
  }

  #markOf(index: number): SVGElement {
    const { participant = 0, action, changes = [] } = this.#behaviour.steps[index] ?? {};
    const kind = (): StepMark => {
      if (index === this.#behaviour.violation?.step) return 'refused';
      if (action === undefined) {
        return this.#behaviour.participants[participant]?.kind === 'stranger'
          ? 'stranger'
          : 'client';
      }
      if (action === 'restart') return 'restarted';
      return changes.length > 0 ? 'changed' : 'unchanged';
    };
    return stepMark(this.#pointOf(index, participant) ?? { x: 0, y: 0 }, kind());
  }

  #drawRow({ first, last, isGap }: Row): HTMLElement {
    return isGap ? this.#drawGap(first, last) : this.#drawStep(first);
  }

  #drawGap(first: number, last: number): HTMLElement {
    const count = last - first + 1;
    const label = `show ${countOf(count, 'other step')}`;
    return element(
      'button',
      {
        class: 'gap',
        type: 'button',
        tabindex: -1,
        'aria-hidden': 'true',
        click: () => this.#listener.open(first, last),
      },
      element('span', { class: 'number' }, `+${count}`),
      element('span', { class: 'words' }, label),
    );
  }

  #drawStep(index: number): HTMLElement {
    const { steps, violation, level } = this.#behaviour;
    const step = steps[index];
    if (step === undefined) return element('div');
    const { chosen, used, shown } = this.#view;
    const isViolation = violation?.step === index;
    const summary = summariseStep(this.#behaviour, step);
    const source = sourceOf(this.#behaviour, index);
    const spec = this.#specs[index] ?? '';
    const isNew = index === shown[0] || step.specText !== undefined;
    const classes = ['step', isViolation && 'refused', used.has(index) && 'used', isNew && 'new'];
    return element(
      'div',
      {
        id: `step-${index}`,
        class: classes.filter(Boolean).join(' '),
        role: 'option',
        'aria-selected': index === chosen ? 'true' : 'false',
        'aria-posinset': shown.indexOf(index) + 1,
        'aria-setsize': shown.length,
        click: () => this.#listener.choose(index),
      },
      element('span', { class: 'number' }, step.number ?? step.label ?? ''),
      level === 'program' && element('span', { class: 'time' }, step.clock ?? ''),
      element(
        'span',
        { class: 'did', title: summary },
        element(
          'b',
          {},
          `${this.#behaviour.participants[step.participant]?.name ?? ''} ${step.action ?? ''}`,
        ),
        ' ',
        step.mistake !== undefined && element('mark', {}, MISTAKE_MARK),
        source !== undefined && element('code', {}, `${source} `),
        summary,
      ),
      element(
        'span',
        { class: 'spec', title: spec, 'aria-hidden': !isNew && !isViolation && 'true' },
        element('span', { class: 'spoken' }, 'specification: '),
        isViolation ? '✗ not allowed' : spec,
      ),
    );
  }
}

// A lane for each participant, or one for many clients.

export interface Lane {
  readonly name: string;
  readonly kind: PageBehaviour['participants'][number]['kind'];
  /** The distance from the left edge. */
  readonly x: number;
}

const KINDS = ['client', 'administrator', 'host', 'connection', 'stranger'] as const;

/** More clients than this share one lane; in a narrow diagram all do. The rows still name each client. */
const MAX_SEPARATE_LANES = 3;
const NARROW_LANES_WIDTH = 300;
/** How far apart lanes are, in pixels. Statements on the arrows need more. */
const MIN_SPACING = 34;
const MAX_SPACING = 92;
const MAX_WITH_STATEMENTS = 130;
/** More connections than this share a lane. */
const MAX_CONNECTIONS = 6;

/** Assigns a lane to each participant in `present`. Also returns the total width. */
export function lanesOf(
  { participants, statements }: PageBehaviour,
  present: ReadonlySet<number>,
  availableWidth: number,
): { readonly lanes: ReadonlyMap<number, Lane>; readonly width: number } {
  const groups = KINDS.flatMap((kind) => {
    const members = [...present].filter((index) => participants[index]?.kind === kind);
    members.sort((a, b) => a - b);
    const max = kind === 'connection' ? MAX_CONNECTIONS : MAX_SEPARATE_LANES;
    const isShared =
      kind !== 'host'
      && members.length > (availableWidth < NARROW_LANES_WIDTH ? Math.floor(max / 3) : max);
    return isShared
      ? [{ kind, members, name: `${kind}s` }]
      : members.map((index) => ({ kind, members: [index], name: participants[index]?.name ?? '' }));
  });
  const widest = statements === undefined ? MAX_SPACING : MAX_WITH_STATEMENTS;
  const spacing = Math.max(
    MIN_SPACING,
    Math.min(widest, availableWidth / Math.max(1, groups.length)),
  );
  const lanes = new Map<number, Lane>();
  for (const [index, { kind, members, name }] of groups.entries()) {
    for (const member of members) lanes.set(member, { kind, name, x: spacing * (index + 0.5) });
  }
  return { lanes, width: spacing * groups.length };
}

// Packets in the diagram.

interface Geometry {
  /** Returns the position of a participant's step, or `undefined` if it is hidden. */
  pointOf(step: number, participant: number): Point | undefined;
  laneOf(participant: number): number | undefined;
}

const isClient = (participants: PageBehaviour['participants'], to: number | string): to is number =>
  typeof to === 'number' && ['client', 'administrator'].includes(participants[to]?.kind ?? '');

/** Longer arrows are drawn as two stubs, because many long lines would obscure the diagram. */
const MAX_ARROW_HEIGHT = 360;

/** Draws the packets that the shown steps sent and received. Arrows of the selected step are never shortened. */
export function drawPackets(
  { steps, packets, participants }: PageBehaviour,
  shown: readonly number[],
  chosen: number,
  reordered: ReadonlySet<number>,
  geometry: Geometry,
): readonly SVGElement[] {
  const visible = new Set(shown);
  const drawn = new Set<string>();
  const draw = (index: number, receiver: number | undefined): readonly SVGElement[] => {
    const packet = packets[index];
    const key = `${index} ${receiver}`;
    if (packet === undefined || drawn.has(key)) return [];
    drawn.add(key);
    const { from, to, sentBy, receivedBy, fate, forged, repeats } = packet;
    const start = sentBy === undefined ? undefined : geometry.pointOf(sentBy, from);
    const isSelected = chosen === sentBy || chosen === receiver;
    const isForged = forged || repeats !== undefined || participants[from]?.kind === 'stranger';
    const kind = [isForged && 'forged', isSelected && 'chosen'].filter(Boolean).join(' ');
    const target = typeof to === 'number' ? geometry.laneOf(to) : undefined;
    if (receiver === undefined) {
      if (start === undefined) return [];
      if (fate === undefined) {
        // A client's receipt of a reply is not a step, so the arrow ends at its lane.
        if (target === undefined || !isClient(participants, to)) return [];
        return [arrow(start, { x: target, y: start.y + ROW_HEIGHT / 2 }, `reply ${kind}`)];
      }
      if (fate === 'in flight') return [inFlightArrow(start, target ?? start.x + 60, kind)];
      return [
        lostArrow(start, target ?? start.x + 60, `${fate === 'lost' ? 'lost' : 'cut'} ${kind}`),
      ];
    }
    const end = typeof to === 'number' ? geometry.pointOf(receiver, to) : undefined;
    const delivery = receivedBy[0] !== receiver ? 'again' : reordered.has(index) ? 'late' : '';
    const classes = `${delivery} ${kind}`;
    if (start && end && (isSelected || end.y - start.y <= MAX_ARROW_HEIGHT))
      return [arrow(start, end, classes)];
    return [
      ...(start && visible.has(sentBy ?? -1)
        ? [stubArrow(start, target ?? start.x, true, classes)]
        : []),
      ...(end && visible.has(receiver)
        ? [stubArrow(end, geometry.laneOf(from) ?? end.x, false, classes)]
        : []),
    ];
  };
  return shown.flatMap((step) => {
    const { received, sent = [] } = steps[step] ?? {};
    return [
      ...(received === undefined ? [] : draw(received, step)),
      ...sent.flatMap((index) => {
        const receivers = packets[index]?.receivedBy ?? [];
        return receivers.length === 0
          ? draw(index, undefined)
          : receivers.flatMap((receiver) => draw(index, receiver));
      }),
    ];
  });
}

/** Returns the packets that were overtaken by a later packet on the same link. */
export function reorderedPackets(packets: readonly PagePacket[]): ReadonlySet<number> {
  const reordered = new Set<number>();
  /** For each link, the earliest arrival of any packet that was sent later. */
  const earliestArrival = new Map<string, number>();
  for (let index = packets.length - 1; index >= 0; index--) {
    const { from, to, receivedBy } = packets[index] ?? { from: 0, to: 0, receivedBy: [] };
    const [arrived] = receivedBy;
    if (arrived === undefined) continue;
    const link = `${from} ${to}`;
    const first = earliestArrival.get(link) ?? Number.POSITIVE_INFINITY;
    if (arrived > first) reordered.add(index);
    earliestArrival.set(link, Math.min(arrived, first));
  }
  return reordered;
}

// Faults of hosts, links, clocks and disks.

/** The top of a step's row, and whether the row is visible. */
interface RowPosition {
  readonly row: number;
  readonly y: number;
  readonly isSeen: boolean;
}

/** Other faults use their kind as the label. */
const FAULT_LABELS: Readonly<Partial<Record<PageBehaviour['faults'][number]['kind'], string>>> = {
  'host cut off': 'cut off',
  'host paused': 'paused',
  'host crashed': 'down',
  'host restarted': 'restarts',
};

/** Draws a labelled band for each fault, and dividers where the network heals or a cycle begins. */
export function drawFaults(
  { faults, steps, participants, healed, cycle }: PageBehaviour,
  lanes: ReadonlyMap<number, Lane>,
  positionOf: (step: number) => RowPosition,
): readonly SVGElement[] {
  /** Labels by position. Faults that start at the same point share one. */
  const labels = new Map<
    string,
    { readonly x: number; readonly y: number; readonly words: Set<string> }
  >();
  const marks = faults.flatMap(({ kind, participants: affected, before, until = steps.length }) => {
    const [first, other] = affected;
    const lane = first === undefined ? undefined : lanes.get(first);
    const start = positionOf(before);
    const end = positionOf(until);
    if (lane === undefined || (!start.isSeen && !end.isSeen && start.row === end.row)) return [];
    const { x } = lane;
    if (kind === 'disk flushed') {
      return start.isSeen
        ? [
            svgElement('path', {
              class: 'flush',
              d: 'M-5,-1.5h10M-5,1.5h10',
              transform: `translate(${x},${start.y})`,
            }),
          ]
        : [];
    }
    const to = other === undefined ? '' : ` to ${participants[other]?.name ?? ''}`;
    const label = labels.get(`${x} ${start.y}`) ?? { x: x + 8, y: start.y + 4, words: new Set() };
    labels.set(`${x} ${start.y}`, label);
    label.words.add(`${FAULT_LABELS[kind] ?? kind}${to}`);
    const bottom = Math.max(end.y, start.y + 4);
    return [line({ x, y: start.y }, { x, y: bottom }, `band ${kind.replaceAll(' ', '-')}`)];
  });
  const divider = (step: number | undefined, label: string): readonly SVGElement[] => {
    if (step === undefined || !positionOf(step).isSeen) return [];
    const { y } = positionOf(step);
    return [
      svgElement('line', { class: 'moment', x1: 0, y1: y, x2: '100%', y2: y }),
      svgElement('text', { class: 'moment', x: '100%', y: y + 12 }, label),
    ];
  };
  return [
    ...marks,
    ...Array.from(labels.values(), ({ x, y, words }) =>
      svgElement('text', { class: 'fault', x, y }, [...words].join(', ')),
    ),
    ...divider(healed, 'the network works from here on'),
    ...divider(cycle, 'from here on, this repeats for ever'),
  ];
}
