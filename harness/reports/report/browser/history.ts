/**
 * # The view of a client history
 *
 * Each call is a bar on a time axis, in its own row. A line through the bar marks a possible linearization point. Calls
 * that no order can explain are highlighted.
 */
import type { HistoryRecord } from '../../../record/history.ts';
import { byId, element, svgElement } from './dom.ts';
import { onLayoutChange } from './printing.ts';
import { countOf } from './stepText.ts';
import { type DrawnRows, VirtualList } from './virtualList.ts';

const CALL_ROW_HEIGHT = 28;

/** When a call may have taken effect, its index in the linearization, and the resulting state. */
interface LinearizationPoint {
  readonly time: number;
  readonly index: number;
  readonly state: string;
}

export class HistoryView {
  readonly #history: HistoryRecord;
  readonly #rows: VirtualList;
  readonly #points = new Map<number, LinearizationPoint>();
  readonly #unexplained: ReadonlySet<number>;
  #shown: readonly number[] = [];

  constructor(history: HistoryRecord) {
    this.#history = history;
    this.#unexplained = new Set(history.partitions.flatMap(({ unexplained }) => unexplained));
    for (const { order } of history.partitions) this.#findLinearizationPoints(order);
    const list = byId('calls');
    this.#rows = new VirtualList(list.parentElement ?? list, list, (first, end) =>
      this.#draw(first, end),
    );
    this.#addFilters();
  }

  /** A call takes effect no earlier than its invocation, and no earlier than its predecessor in the order. */
  #findLinearizationPoints(order: HistoryRecord['partitions'][number]['order']): void {
    let time = 0;
    for (const [index, { call, state }] of order.entries()) {
      time = Math.max(time, this.#history.calls[call]?.invoked ?? 0);
      this.#points.set(call, { time, index, state });
    }
  }

  /** Adds a selector that shows the unexplained calls, all calls, or one partition. */
  #addFilters(): void {
    const { calls, partitions } = this.#history;
    const writers = new Set(partitions.flatMap((each) => each.writers ?? []));
    const select = element('select', { 'aria-label': 'Which calls are shown' });
    const filters: (readonly [string, (call: number) => boolean])[] = [
      ...(this.#unexplained.size > 0
        ? [
            [
              `the fewest calls that no order explains${writers.size > 0 ? ', and the writes that they observed' : ''}`,
              (call: number) => this.#unexplained.has(call) || writers.has(call),
            ] as const,
          ]
        : []),
      ['all calls', () => true],
      ...(partitions.length > 1
        ? partitions.map(
            ({ name, verdict }, index) =>
              [`${name}: ${verdict}`, (call: number) => calls[call]?.partition === index] as const,
          )
        : []),
    ];
    select.append(...filters.map(([text]) => element('option', {}, text)));
    const show = (): void => {
      const isVisible = filters[select.selectedIndex]?.[1] ?? (() => true);
      this.#shown = [...calls.keys()].filter(isVisible);
      this.#rows.layOut(this.#shown.map(() => CALL_ROW_HEIGHT));
      this.#rows.paint();
      count.textContent = `${this.#shown.length} of ${countOf(calls.length + this.#history.omitted, 'call')}`;
    };
    const count = element('span', { role: 'status', class: 'quiet' });
    select.addEventListener('change', show);
    onLayoutChange(show);
    byId('callTools').append(select, count);
    show();
  }

  /** Scales the time axis to the visible rows. */
  #draw(first: number, end: number): DrawnRows {
    const { calls } = this.#history;
    const rows = this.#shown.slice(first, end);
    const times = rows.flatMap((call) => {
      const { invoked = 0, completed = invoked } = calls[call] ?? {};
      return [invoked, completed, this.#points.get(call)?.time ?? invoked];
    });
    const from = times.reduce((a, b) => Math.min(a, b), Number.POSITIVE_INFINITY);
    const until = times.reduce((a, b) => Math.max(a, b), 0);
    const percent = (time: number): number => (98 * (time - from)) / Math.max(1, until - from) + 1;
    return { rows: rows.map((call) => this.#drawCall(call, percent)) };
  }

  #drawCall(index: number, percent: (time: number) => number): HTMLElement {
    const call = this.#history.calls[index];
    if (call === undefined) return element('div');
    const { client, partition, request, reply, invoked, completed } = call;
    const { partitions } = this.#history;
    const name = partitions.length > 1 && partitions[partition]?.name;
    const point = this.#points.get(index);
    const isUnexplained = this.#unexplained.has(index);
    const start = percent(invoked);
    const end = completed === undefined ? 100 : percent(completed);
    const x = `${start}%`;
    const width = `${Math.max(0.3, end - start)}%`;
    const pointX = point && `${percent(point.time)}%`;
    const tooltip = `from ${this.#formatTime(invoked)} to ${completed === undefined ? 'no answer' : this.#formatTime(completed)}`;
    return element(
      'div',
      { class: `call${isUnexplained ? ' refused' : ''}`, role: 'listitem', title: tooltip },
      element('b', {}, client),
      element(
        'span',
        {},
        isUnexplained && element('strong', {}, '✗ '),
        name && element('b', {}, name, ' '),
        `${request} → ${reply ?? 'no answer'}`,
      ),
      element('span', { class: 'quiet' }, point ? `${point.index + 1}. ${point.state}` : ''),
      svgElement(
        'svg',
        { 'aria-hidden': 'true', height: CALL_ROW_HEIGHT },
        svgElement('rect', {
          class: completed === undefined ? 'open' : undefined,
          x,
          width,
          y: 7,
          height: 14,
          rx: 3,
        }),
        pointX !== undefined && svgElement('line', { x1: pointX, x2: pointX, y1: 3, y2: 25 }),
      ),
    );
  }

  #formatTime(time: number): string {
    return this.#history.unit === 'events' ? `event ${time}` : `${(time / 1e6).toFixed(3)} ms`;
  }
}
