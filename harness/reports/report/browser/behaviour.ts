/** # The interactive view of a behaviour: filters, selection and keyboard navigation */
import type { PageBehaviour } from '../pageData.ts';
import { detailsOf } from './details.ts';
import { Diagram, MISTAKE_MARK } from './diagram.ts';
import { element, svgElement } from './dom.ts';
import { arrow, line, lostArrow, type StepMark, stepMark } from './marks.ts';
import { sourceOf } from './statements.ts';
import { countOf, summariseStep, titleOf } from './stepText.ts';

export interface ViewOptions {
  /** The initially selected step. Default: the violating step, or else the last. */
  readonly chosen?: number | undefined;
  /** Called whenever a step is selected. */
  readonly onChoose?: (step: number) => void;
  /** Whether to show the search box and the step filters. */
  readonly hasFilters: boolean;
}

const MAX_ROWS_IN_VIEW = 40;

export class BehaviourView {
  readonly #behaviour: PageBehaviour;
  readonly #options: ViewOptions;
  readonly #diagram: Diagram;
  readonly #tools = element('div', { id: 'tools' });
  readonly #steps = element('div', {
    id: 'steps',
    role: 'listbox',
    tabindex: 0,
    'aria-label': 'Steps, in the order in which they happened',
  });
  readonly #details = element('div', {
    id: 'details',
    role: 'region',
    tabindex: 0,
    'aria-label': 'The selected step',
  });
  readonly #status = element('span', { role: 'status', class: 'quiet' });
  readonly #search = element('input', {
    type: 'search',
    placeholder: 'Find',
    'aria-label': 'Find steps by host, action or message',
    input: () => this.#filter(),
  });
  readonly #depth: HTMLInputElement;
  /** The violating or last step, and the causal distance of each step that led to it. */
  readonly #finalStep: number;
  readonly #causes: ReadonlyMap<number, number>;
  readonly #expanded = new Set<number>();
  /** The steps that are hidden at first, so that a planted mistake is in view. */
  readonly #folded = new Set<number>();
  #onlyCauses: boolean;
  #shown: readonly number[] = [];
  #selected: number;

  /** Renders into `app`, which must be attached to the document. */
  constructor(behaviour: PageBehaviour, app: HTMLElement, options: ViewOptions) {
    const { steps, violation, led } = behaviour;
    this.#behaviour = behaviour;
    this.#options = options;
    this.#finalStep = violation?.step ?? steps.length - 1;
    this.#causes = new Map(led.distances);
    this.#onlyCauses = options.hasFilters && violation !== undefined && this.#causes.size > 1;
    this.#selected = options.chosen ?? this.#finalStep;
    this.#depth = element('input', {
      type: 'range',
      min: 1,
      max: Math.max(1, ...this.#causes.values()),
      value: led.near,
      input: () => this.#unfold(),
    });
    app.classList.toggle('timed', behaviour.level === 'program');
    app.classList.toggle('connected', behaviour.statements !== undefined);
    app.classList.toggle('unspecified', behaviour.initial === undefined);
    const lanes = element('div', { id: 'lanes' });
    const headers = element(
      'div',
      { class: 'heads' },
      ...[element('span'), lanes],
      behaviour.level === 'program' && element('span', { class: 'time' }, 'ms'),
      ...['what each step did', behaviour.initial ? 'specification' : ''].map((text) =>
        element('span', {}, text),
      ),
    );
    const parts = [headers, element('div', { class: 'scroller' }, this.#steps), this.#details];
    if (options.hasFilters) this.#addFilters();
    const hasInFlight = behaviour.packets.some(({ fate }) => fate === 'in flight');
    this.#tools.append(legend({ hasFilters: options.hasFilters, hasFlying: hasInFlight }));
    app.replaceChildren(
      ...(options.hasFilters ? [this.#tools, ...parts] : [...parts, this.#tools]),
    );
    this.#diagram = new Diagram(behaviour, this.#steps, lanes, {
      choose: (step) => this.select(step),
      open: (first, last) => {
        for (let step = first; step <= last; step++) this.#expanded.add(step);
        this.#filter();
      },
    });
    this.#filter();
    this.select(this.#selected);
    if (options.hasFilters && this.#selected === this.#finalStep) this.#revealMistake();
  }

  /** Folds the steps after the latest one with a planted mistake, until that is in view with the final one. */
  #revealMistake(): void {
    const { steps } = this.#behaviour;
    const planted =
      this.#shown.findLast((index) => steps[index]?.mistake !== undefined) ?? this.#finalStep;
    const between = this.#shown.filter((index) => planted < index && index < this.#finalStep);
    for (const index of between.slice(0, -MAX_ROWS_IN_VIEW)) this.#folded.add(index);
    for (const index of between.slice(-MAX_ROWS_IN_VIEW)) {
      if (this.#diagram.isInView(planted)) return;
      this.#folded.add(index);
      this.#filter();
    }
  }

  #unfold(): void {
    this.#folded.clear();
    this.#filter();
  }

  focus(): void {
    this.#steps.focus({ preventScroll: true });
  }

  /** Redraws after a resize. */
  layOut(): void {
    this.#diagram.layOut();
  }

  #addFilters(): void {
    const filterButton = (text: string, onlyCauses: boolean): HTMLElement => {
      const button = element('button', { type: 'button' }, text);
      button.addEventListener('click', () => {
        this.#onlyCauses = onlyCauses;
        this.#expanded.clear();
        this.#unfold();
      });
      button.dataset['causes'] = String(onlyCauses);
      return button;
    };
    const causes = [
      element(
        'span',
        { class: 'choice', role: 'group', 'aria-label': 'Which steps are shown' },
        filterButton('What led here', true),
        filterButton('All steps', false),
      ),
      element('label', { class: 'depth' }, 'how far back ', this.#depth),
    ];
    this.#tools.append(...(this.#causes.size > 1 ? causes : []), this.#search, this.#status);
  }

  /** Applies the filters. The selected step and the final step are always shown. */
  #filter(): void {
    const { steps } = this.#behaviour;
    const query = this.#search.value.trim().toLowerCase();
    const depth = Number(this.#depth.value);
    const isVisible = (index: number): boolean => {
      if (index === this.#selected || index === this.#finalStep || this.#expanded.has(index))
        return true;
      if (query !== '') return this.#searchTextOf(index).includes(query);
      if (this.#behaviour.shown?.includes(index) === false || this.#folded.has(index)) return false;
      return !this.#onlyCauses || (this.#causes.get(index) ?? Number.POSITIVE_INFINITY) <= depth;
    };
    this.#shown = [...steps.keys()].filter(isVisible);
    for (const button of this.#tools.querySelectorAll<HTMLElement>('[data-causes]')) {
      const isOn = query === '' && button.dataset['causes'] === String(this.#onlyCauses);
      button.setAttribute('aria-pressed', String(isOn));
    }
    this.#depth.disabled = !this.#onlyCauses || query !== '';
    this.#status.textContent =
      this.#shown.length === steps.length
        ? countOf(steps.length, 'step')
        : `${this.#shown.length} of ${countOf(steps.length, 'step')}`;
    this.#diagram.show({
      shown: this.#shown,
      chosen: this.#selected,
      used: this.#directCauses(),
      isShort: !this.#options.hasFilters,
    });
  }

  #searchTextOf(index: number): string {
    const step = this.#behaviour.steps[index];
    if (step === undefined) return '';
    const mistake = step.mistake === undefined ? '' : `${MISTAKE_MARK} ${step.mistake}`;
    return `${titleOf(this.#behaviour, index)} ${mistake} ${sourceOf(this.#behaviour, index) ?? ''} ${summariseStep(this.#behaviour, step)}`.toLowerCase();
  }

  /** Returns the steps on which the selected step directly depends. */
  #directCauses(): ReadonlySet<number> {
    const { dependsOn = [] } = this.#behaviour.steps[this.#selected] ?? {};
    return new Set(dependsOn.flatMap(({ steps }) => steps));
  }

  select(step: number): void {
    this.#selected = step;
    if (this.#shown.includes(step)) this.#diagram.select(step, this.#directCauses());
    else this.#filter();
    this.#details.replaceChildren(
      ...detailsOf(this.#behaviour, step, (to) => {
        this.select(to);
        this.focus(); // The focused link has just been removed.
      }),
    );
    this.#details.scrollTop = 0;
    this.#options.onChoose?.(step);
  }

  /** Handles keyboard shortcuts, and ignores other keys. */
  onKeyDown(event: KeyboardEvent): void {
    const { target, key, ctrlKey, metaKey, altKey } = event;
    if (ctrlKey || metaKey || altKey) return;
    if (
      target instanceof HTMLInputElement
      && (target.type !== 'range' || key.startsWith('Arrow'))
    ) {
      if (key === 'Escape') this.focus();
      return;
    }
    if (key === '/' && this.#options.hasFilters) this.#search.focus();
    else {
      const to = this.#stepFor(key);
      if (to === undefined) return;
      this.select(to);
    }
    event.preventDefault();
  }

  #stepFor(key: string): number | undefined {
    const { steps, packets } = this.#behaviour;
    const index = this.#shown.indexOf(this.#selected);
    const { received, sent = [], dependsOn = [] } = steps[this.#selected] ?? {};
    switch (key) {
      case 'ArrowUp':
      case 'k':
        return this.#shown[index - 1];
      case 'ArrowDown':
      case 'j':
        return this.#shown[index + 1];
      case 'ArrowLeft': {
        const sender = received === undefined ? undefined : packets[received]?.sentBy;
        const causes = dependsOn.filter(({ steps: earlier }) => earlier.length > 0);
        return sender ?? (causes.find(({ onlyGuard }) => !onlyGuard) ?? causes[0])?.steps[0];
      }
      case 'ArrowRight': {
        const arrivals = sent.flatMap((packet) => packets[packet]?.receivedBy ?? []);
        return arrivals.length === 0 ? undefined : Math.min(...arrivals);
      }
      case 'Home':
        return this.#shown[0];
      case 'End':
        return this.#shown.at(-1);
      case 'x':
        return this.#finalStep;
      default:
        return undefined;
    }
  }
}

// The legend.

const STEP_LEGEND: readonly (readonly [StepMark, string])[] = [
  ['changed', 'a step of a host'],
  ['unchanged', 'a step that leaves its state unchanged'],
  ['restarted', 'a host restarts'],
  ['client', 'a client or an administrator sends'],
  ['stranger', 'a stranger forges or repeats a packet'],
  ['refused', 'the violating step'],
];

const PACKET_LEGEND: readonly (readonly [string, string])[] = [
  ['', 'a packet that arrives'],
  ['late', 'it arrives after one that was sent later'],
  ['again', 'it is duplicated'],
  ['lost', 'the network loses it'],
  ['cut', 'its link is cut'],
];
const IN_FLIGHT_LEGEND = ['flying', 'it may yet arrive'] as const;

const KEY_LEGEND: readonly (readonly [string, string])[] = [
  ['↑ ↓', 'the step before or after'],
  ['←', 'what it depends on: the sender of its packet, or the step that set a field'],
  ['→', 'where its packet arrives'],
  ['x', 'the violating step'],
];
const SEARCH_KEY_LEGEND = ['/', 'find'] as const;

interface LegendOptions {
  readonly hasFilters: boolean;
  readonly hasFlying: boolean;
}

/** Creates the collapsible legend. */
export function legend({ hasFilters, hasFlying: hasInFlight }: LegendOptions): HTMLElement {
  const row = (mark: SVGElement, text: string): HTMLElement =>
    element(
      'li',
      {},
      svgElement('svg', { width: 34, height: 18, 'aria-hidden': 'true' }, mark),
      text,
    );
  const from = { x: -6, y: 9 };
  const to = { x: 40, y: 9 };
  return element(
    'details',
    { class: 'legend' },
    element('summary', {}, 'Marks and keys'),
    element(
      'ul',
      {},
      ...STEP_LEGEND.map(([mark, text]) => row(stepMark({ x: 17, y: 9 }, mark), text)),
      ...[...PACKET_LEGEND, ...(hasInFlight ? [IN_FLIGHT_LEGEND] : [])].map(([kind, text]) =>
        row(
          /lost|cut/.test(kind) ? lostArrow({ x: -6, y: 4 }, 64, kind) : arrow(from, to, kind),
          text,
        ),
      ),
      row(line({ x: 17, y: 0 }, { x: 17, y: 18 }, 'band'), 'a host is paused, cut off or down'),
      row(svgElement('path', { class: 'flush', d: 'M12,7.5h10M12,10.5h10' }), 'a disk is flushed'),
      element(
        'li',
        { class: 'used' },
        element('span', { class: 'number' }),
        'the selected step depends on this one',
      ),
      ...[...KEY_LEGEND, ...(hasFilters ? [SEARCH_KEY_LEGEND] : [])].map(([key, text]) =>
        element('li', {}, element('kbd', {}, key), text),
      ),
    ),
  );
}
