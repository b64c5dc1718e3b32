/** # The view of a behaviour: which steps are shown, which one is chosen, and the keys for it */
import type { PageBehaviour } from '../pageData.ts';
import { detailsOf } from './details.ts';
import { Diagram } from './diagram.ts';
import { drawing, element } from './dom.ts';
import { arrow, line, lost, type StepMark, stepMark } from './marks.ts';
import { sourceOf } from './statements.ts';
import { packetsOf, titleOf } from './words.ts';

export interface ViewOptions {
  /** Which step is chosen first; by default the refused one, or the last. */
  readonly chosen?: number | undefined;
  /** Called with each step that is chosen. */
  readonly onChoose?: (step: number) => void;
  /** Whether the reader can search, and leave steps out. */
  readonly hasFilters: boolean;
}

export class BehaviourView {
  readonly #behaviour: PageBehaviour;
  readonly #options: ViewOptions;
  readonly #diagram: Diagram;
  readonly #tools = element('div', { id: 'tools' });
  readonly #steps = element('div', {
    ...{ id: 'steps', role: 'listbox', tabindex: 0 },
    'aria-label': 'Steps, in the order in which they happened',
  });
  readonly #details = element('div', {
    ...{ id: 'details', role: 'region', tabindex: 0 },
    'aria-label': 'The chosen step',
  });
  readonly #status = element('span', { role: 'status', class: 'quiet' });
  readonly #search = element('input', {
    type: 'search',
    placeholder: 'Find',
    'aria-label': 'Find steps by host, action or message',
    input: () => this.#filter(),
  });
  readonly #depth: HTMLInputElement;
  /** The step that the behaviour is about, and what led to it: how far back each step is. */
  readonly #last: number;
  readonly #causes: ReadonlyMap<number, number>;
  readonly #opened = new Set<number>();
  #onlyCauses: boolean;
  #shown: readonly number[] = [];
  #chosen: number;

  /** Draws into an element, which must be in the page. */
  constructor(behaviour: PageBehaviour, app: HTMLElement, options: ViewOptions) {
    const { steps, refusal, led } = behaviour;
    this.#behaviour = behaviour;
    this.#options = options;
    this.#last = refusal?.step ?? steps.length - 1;
    this.#causes = new Map(led.distances);
    this.#onlyCauses = options.hasFilters && refusal !== undefined && this.#causes.size > 1;
    this.#chosen = options.chosen ?? this.#last;
    this.#depth = element('input', {
      type: 'range',
      min: 1,
      max: Math.max(1, ...this.#causes.values()),
      value: led.near,
      input: () => this.#filter(),
    });
    app.classList.toggle('timed', behaviour.level === 'program');
    app.classList.toggle('connected', behaviour.statements !== undefined);
    const lanes = element('div', { id: 'lanes' });
    const heads = element(
      'div',
      { class: 'heads' },
      ...[element('span'), lanes],
      behaviour.level === 'program' && element('span', { class: 'time' }, 'ms'),
      ...['what each step did', 'specification'].map((text) => element('span', {}, text)),
    );
    const parts = [heads, element('div', { class: 'scroller' }, this.#steps), this.#details];
    if (options.hasFilters) this.#addFilters();
    const hasFlying = behaviour.packets.some(({ fate }) => fate === 'in flight');
    this.#tools.append(legend({ hasFilters: options.hasFilters, hasFlying }));
    app.replaceChildren(
      ...(options.hasFilters ? [this.#tools, ...parts] : [...parts, this.#tools]),
    );
    this.#diagram = new Diagram(behaviour, this.#steps, lanes, {
      choose: (step) => this.choose(step),
      open: (first, last) => {
        for (let step = first; step <= last; step++) this.#opened.add(step);
        this.#filter();
      },
    });
    this.#filter();
    this.choose(this.#chosen);
  }

  focus(): void {
    this.#steps.focus({ preventScroll: true });
  }

  /** Draws again where there is more or less room. */
  layOut(): void {
    this.#diagram.layOut();
  }

  #addFilters(): void {
    const choice = (text: string, onlyCauses: boolean): HTMLElement => {
      const button = element('button', { type: 'button' }, text);
      button.addEventListener('click', () => {
        this.#onlyCauses = onlyCauses;
        this.#opened.clear();
        this.#filter();
      });
      button.dataset['causes'] = String(onlyCauses);
      return button;
    };
    const causes = [
      element(
        'span',
        { class: 'choice', role: 'group', 'aria-label': 'Which steps are shown' },
        choice('What led here', true),
        choice('All steps', false),
      ),
      element('label', { class: 'depth' }, 'how far back ', this.#depth),
    ];
    this.#tools.append(...(this.#causes.size > 1 ? causes : []), this.#search, this.#status);
  }

  /** Shows what the reader wants to see, and always the chosen step and the refused one. */
  #filter(): void {
    const { steps } = this.#behaviour;
    const words = this.#search.value.trim().toLowerCase();
    const depth = Number(this.#depth.value);
    const isWanted = (at: number): boolean => {
      if (at === this.#chosen || at === this.#last || this.#opened.has(at)) return true;
      if (words !== '') return this.#textOf(at).includes(words);
      return !this.#onlyCauses || (this.#causes.get(at) ?? Number.POSITIVE_INFINITY) <= depth;
    };
    this.#shown = [...steps.keys()].filter(isWanted);
    for (const button of this.#tools.querySelectorAll<HTMLElement>('[data-causes]')) {
      const isOn = words === '' && button.dataset['causes'] === String(this.#onlyCauses);
      button.setAttribute('aria-pressed', String(isOn));
    }
    this.#depth.disabled = !this.#onlyCauses || words !== '';
    this.#status.textContent = `${this.#shown.length} of ${steps.length} steps`;
    this.#diagram.show({
      ...{ shown: this.#shown, chosen: this.#chosen, used: this.#used() },
      isShort: !this.#options.hasFilters,
    });
  }

  #textOf(at: number): string {
    const step = this.#behaviour.steps[at];
    if (step === undefined) return '';
    return `${titleOf(this.#behaviour, at)} ${sourceOf(this.#behaviour, at) ?? ''} ${packetsOf(this.#behaviour, step)}`.toLowerCase();
  }

  /** What the chosen step depended on directly. */
  #used(): ReadonlySet<number> {
    const { dependsOn = [] } = this.#behaviour.steps[this.#chosen] ?? {};
    return new Set(dependsOn.flatMap(({ steps, onlyGuard }) => (onlyGuard ? [] : steps)));
  }

  choose(step: number): void {
    this.#chosen = step;
    if (this.#shown.includes(step)) this.#diagram.choose(step, this.#used());
    else this.#filter();
    this.#details.replaceChildren(
      ...detailsOf(this.#behaviour, step, (to) => {
        this.choose(to);
        this.focus(); // The link is gone, with the focus.
      }),
    );
    this.#details.scrollTop = 0;
    this.#options.onChoose?.(step);
  }

  /** Does what a key is for, if it is for anything. */
  press(event: KeyboardEvent): void {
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
      this.choose(to);
    }
    event.preventDefault();
  }

  #stepFor(key: string): number | undefined {
    const { steps, packets } = this.#behaviour;
    const place = this.#shown.indexOf(this.#chosen);
    const { received, sent = [], dependsOn = [] } = steps[this.#chosen] ?? {};
    switch (key) {
      case 'ArrowUp':
      case 'k':
        return this.#shown[place - 1];
      case 'ArrowDown':
      case 'j':
        return this.#shown[place + 1];
      case 'ArrowLeft': {
        const sender = received === undefined ? undefined : packets[received]?.sentBy;
        return (
          sender
          ?? dependsOn.find(({ steps: [from], onlyGuard }) => !onlyGuard && from !== undefined)
            ?.steps[0]
        );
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
        return this.#last;
      default:
        return undefined;
    }
  }
}

// What the marks and the keys mean.

const STEPS: readonly (readonly [StepMark, string])[] = [
  ['changed', 'a step of a host'],
  ['unchanged', 'a step that leaves its state as it was'],
  ['restarted', 'a host starts again'],
  ['client', 'a client or an administrator sends'],
  ['stranger', 'a stranger forges or repeats a packet'],
  ['refused', 'the refused step'],
];

const PACKETS: readonly (readonly [string, string])[] = [
  ['', 'a packet that arrives'],
  ['late', 'it arrives after one that was sent later'],
  ['again', 'it arrives once more'],
  ['lost', 'the network loses it'],
  ['cut', 'its link is cut'],
];
const FLYING = ['flying', 'it may yet arrive'] as const;

const KEYS: readonly (readonly [string, string])[] = [
  ['↑ ↓', 'the step before or after'],
  ['←', 'what it depends on: the sender of its packet, or who set a field'],
  ['→', 'where its packet arrives'],
  ['x', 'the refused step'],
];
const FIND = ['/', 'find'] as const;

interface Explained {
  readonly hasFilters: boolean;
  readonly hasFlying: boolean;
}

/** The explanation, which opens. */
export function legend({ hasFilters, hasFlying }: Explained): HTMLElement {
  const row = (mark: SVGElement, text: string): HTMLElement =>
    element('li', {}, drawing('svg', { width: 34, height: 18, 'aria-hidden': 'true' }, mark), text);
  const [from, to] = [
    { x: -6, y: 9 },
    { x: 40, y: 9 },
  ];
  return element(
    'details',
    { class: 'legend' },
    element('summary', {}, 'Marks and keys'),
    element(
      'ul',
      {},
      ...STEPS.map(([mark, text]) => row(stepMark({ x: 17, y: 9 }, mark), text)),
      ...[...PACKETS, ...(hasFlying ? [FLYING] : [])].map(([kind, text]) =>
        row(/lost|cut/.test(kind) ? lost({ x: -6, y: 4 }, 64, kind) : arrow(from, to, kind), text),
      ),
      row(line({ x: 17, y: 0 }, { x: 17, y: 18 }, 'band'), 'a host is paused, cut off or down'),
      row(drawing('path', { class: 'flush', d: 'M12,7.5h10M12,10.5h10' }), 'a disk is flushed'),
      element(
        'li',
        { class: 'used' },
        element('span', { class: 'number' }),
        'the chosen step depends on this one',
      ),
      ...[...KEYS, ...(hasFilters ? [FIND] : [])].map(([key, text]) =>
        element('li', {}, element('kbd', {}, key), text),
      ),
    ),
  );
}
