/**
 * # The stepper's user interface
 *
 * The top shows the possible next steps: each host's enabled actions, and the packets in flight. Below is the behaviour
 * so far, drawn as in a report.
 */
import { RESTART } from '../../../refinement/framework/systemRefinement.ts';
import type { Packet } from '../../../spec/framework/environment.ts';
import { displayNames } from '../../record/displayNames.ts';
import { element } from '../../reports/report/browser/dom.ts';
import { nameOf, summariseStep, titleOf } from '../../reports/report/browser/stepText.ts';
import pageStyle from '../../reports/report/browser/style/page.css?raw';
import { showBehaviour } from '../../reports/report/browser/view.ts';
import type { PageBehaviour } from '../../reports/report/pageData.ts';
import { isMarkedIgnored } from '../stepper/annotateSteps.ts';
import { clauseOf, type Demonstration, type Demonstrations } from '../stepper/demonstration.ts';
import { NO_MUTATION, type SteppedSystem } from '../stepper/steppedSystem.ts';
import { type Choice, Stepper } from '../stepper/stepper.ts';
import stepStyle from './step.css?raw';

/** The delay between the steps of a demonstration. A long one is faster, so that it ends in time. */
const DEMO_INTERVAL_MS = 1_200;
const MAX_DEMO_MS = 20_000;

/** A participant with more choices for one action gets a list of them, instead of buttons. */
const MAX_BUTTONS = 2;

/** Without a mistake that breaks liveness, the steps end only because the example is bounded. */
const ENDS = {
  stopped: { outcome: 'violation', verdict: 'No host can make progress.' },
  finished: {
    outcome: 'nothing',
    verdict: 'This small example has no further steps, and no safety rule was violated.',
  },
} as const;

/** A system may have too many initial states for a list. */
const MAX_LISTED_INITIALS = 100;

type Step = () => void;

export class StepView {
  readonly #system: SteppedSystem;
  readonly #demonstrations: Demonstrations;
  readonly #rules: HTMLSelectElement;
  readonly #settings: ReadonlyMap<string, HTMLSelectElement>;
  readonly #initials: HTMLSelectElement = element('select', {
    change: () => this.#perform(() => this.#stepper.reset(Number(this.#initials.value))),
  });
  readonly #initialsLabel = element('label', {}, 'Initial state: ', this.#initials);
  readonly #demoButton = element('button', { type: 'button', click: () => this.#toggleDemo() });
  readonly #undo = button('Undo', 'undo', () => this.#perform(() => this.#stepper.undo()));
  readonly #restart = button('Start again', 'again', () =>
    this.#perform(() => this.#stepper.reset()),
  );
  readonly #nextSteps = element('div', {
    class: 'next',
    role: 'group',
    'aria-label': 'What happens next',
  });
  readonly #specification = element('p', { class: 'specification' });
  readonly #notChecked = element('p', { class: 'quiet' });
  readonly #status = element('p', { role: 'status' });
  readonly #diagram = element('div', { class: 'diagram' });
  #stepper: Stepper;
  /** The first button that the last step enabled, if any. */
  #newlyEnabled: HTMLButtonElement | undefined;
  /** The button highlighted as the suggested next step. */
  #suggested: HTMLButtonElement | undefined;
  /** The demonstration that has just ended. */
  #demonstrated: Demonstration | undefined;
  /** Schedules the next step of a running demonstration. */
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(system: SteppedSystem, demonstrations: Demonstrations) {
    this.#system = system;
    this.#demonstrations = demonstrations;
    this.#rules = element(
      'select',
      { change: () => this.#changeRules() },
      element('option', { value: NO_MUTATION }, 'the right ones'),
      element(
        'optgroup',
        { label: 'with a mistake' },
        ...system.mutations.map(([value, description]) =>
          element('option', { value }, description),
        ),
      ),
    );
    this.#settings = new Map(
      Object.entries(system.settings ?? {}).map(([name, values]) => {
        const options = values.map((value) => element('option', { value }, value));
        return [name, element('select', { change: () => this.#changeRules() }, ...options)];
      }),
    );
    this.#stepper = this.#newStepper();
    // A step replaces the buttons, so the second click of a double click would hit another one.
    this.#nextSteps.addEventListener(
      'click',
      (event) => event.detail > 1 && event.stopPropagation(),
      { capture: true },
    );
  }

  showIn(root: ShadowRoot): void {
    const sheet = new CSSStyleSheet();
    sheet.replaceSync(`${pageStyle}\n${stepStyle}`);
    root.adoptedStyleSheets = [sheet];
    root.replaceChildren(
      element(
        'div',
        { class: 'bar' },
        this.#system.mutations.length > 0 && element('label', {}, 'Rules: ', this.#rules),
        ...Array.from(this.#settings, ([name, select]) =>
          element('label', { class: 'setting' }, `${name}: `, select),
        ),
        this.#initialsLabel,
      ),
      // The controls stay in view for as long as any of the next steps is.
      element(
        'div',
        {},
        element(
          'div',
          { class: 'controls' },
          element('div', { class: 'bar' }, this.#demoButton, this.#undo, this.#restart),
          this.#status,
        ),
        this.#nextSteps,
        this.#specification,
      ),
      this.#diagram,
      this.#notChecked,
    );
    this.#draw();
  }

  #newStepper(): Stepper {
    const settings = Array.from(this.#settings, ([name, { value }]) => [name, value]);
    return new Stepper(this.#system, this.#rules.value, Object.fromEntries(settings));
  }

  #changeRules(): void {
    this.#perform(() => {
      this.#stepper = this.#newStepper();
    });
  }

  /** Runs the reader's choice, redraws, and moves the scroll position and focus to the newly enabled step. */
  #perform(step: Step): void {
    this.#stopDemo();
    this.#demonstrated = undefined;
    const { activeElement: focused } = this.#status.getRootNode() as ShadowRoot;
    this.#reportingErrors(() => {
      step();
      this.#draw();
    });
    const hasEnded = this.#status.className !== '';
    if (hasEnded) this.#status.scrollIntoView({ block: 'nearest' });
    else this.#newlyEnabled?.scrollIntoView({ block: 'nearest' });
    if (!(focused instanceof HTMLButtonElement) || (focused.isConnected && !focused.disabled))
      return;
    const replacement = this.#buttons().find((each) => keyOf(each) === keyOf(focused));
    const next = hasEnded
      ? this.#undo
      : (this.#newlyEnabled ?? replacement ?? this.#suggested ?? this.#undo);
    next.focus({ preventScroll: true });
  }

  /** A description may throw, or have too many choices. */
  #reportingErrors(work: Step): void {
    try {
      work();
    } catch (error) {
      this.#stopDemo();
      this.#status.className = 'violation';
      this.#status.textContent = String(error);
    }
  }

  #drawInitials(): void {
    const { instance, initialIndex } = this.#stepper;
    const { initialNames = [] } = instance;
    this.#initialsLabel.hidden = initialNames.length < 2;
    this.#initials.replaceChildren(
      ...initialNames.flatMap((name, value) =>
        value < MAX_LISTED_INITIALS || value === initialIndex
          ? element('option', { value, selected: value === initialIndex }, name)
          : [],
      ),
    );
  }

  #draw(): void {
    const { violation, canUndo, specification, isDeadEnd } = this.#stepper;
    const isCorrect = this.#rules.value === NO_MUTATION;
    this.#demoButton.textContent =
      this.#timer !== undefined
        ? 'Stop'
        : isCorrect
          ? 'Show me how it works'
          : 'Show me what goes wrong';
    this.#drawInitials();
    this.#undo.disabled = !canUndo;
    const recorded = this.#demonstrated?.recorded;
    this.#restart.disabled = !canUndo && recorded === undefined;
    this.#nextSteps.hidden = recorded !== undefined;
    const [valid, violating] = specification;
    this.#specification.hidden =
      recorded !== undefined || (valid === '' && violating === undefined);
    this.#specification.replaceChildren(
      element('span', { class: 'quiet' }, 'Specification: '),
      this.#system.specificationLabel,
      element('strong', {}, valid),
      ...(violating === undefined
        ? []
        : ['; this step would make it ', element('strong', {}, violating)]),
    );
    this.#drawNext();
    const { notChecked = [] } = this.#stepper.instance;
    this.#notChecked.hidden = notChecked.length === 0;
    this.#notChecked.textContent = `Steps by hand leave out: ${notChecked.join('; ').replaceAll('`', '')}.`;
    const behaviour = recorded ?? this.#stepper.behaviour();
    this.#diagram.hidden = behaviour.steps.length === 0;
    if (!this.#diagram.hidden) showBehaviour(this.#diagram, behaviour);
    const end: Demonstration | undefined =
      this.#demonstrated
      ?? (violation && { outcome: 'violation', verdict: `✗ Violated: ${clauseOf(violation)}.` })
      ?? (isDeadEnd ? ENDS[this.#stepper.breaksLiveness ? 'stopped' : 'finished'] : undefined);
    this.#status.className = end?.outcome ?? '';
    this.#status.replaceChildren(
      element('span', { class: 'event' }, recorded ? '' : this.#formatLastEvent(behaviour)),
      ...(end ? [element('strong', {}, end.verdict), end.explanation ?? ''] : []),
    );
  }

  #formatLastEvent(behaviour: PageBehaviour): string {
    const { fault } = this.#stepper;
    if (fault !== undefined) {
      const { packet, fate } = fault;
      return `${this.#stepper.describe(packet)} from ${this.#nameOf(packet.src)} to ${this.#nameOf(packet.dst)} is ${fate}.`;
    }
    const last = behaviour.steps.at(-1);
    if (last === undefined)
      return this.#suggested?.matches('section > *')
        ? `Start with “${this.#suggested.textContent}”.`
        : 'Choose a step.';
    if (last.action === undefined)
      return `${nameOf(behaviour, last.participant)} ${summariseStep(behaviour, last)}.`;
    const title = titleOf(behaviour, behaviour.steps.length - 1).replace('step', 'Step');
    const details = isMarkedIgnored(last) && last.note ? last.note : summariseStep(behaviour, last);
    return `${title}${details === '' ? '' : `: ${details}`}.`;
  }

  /** The buttons for the next step, packets first. */
  #buttons(): readonly HTMLButtonElement[] {
    const queryAll = (selector: string) => [
      ...this.#nextSteps.querySelectorAll<HTMLButtonElement>(selector),
    ];
    return [...queryAll('li button'), ...queryAll('section button')];
  }

  #drawNext(): void {
    const { hosts, instance, violation, canUndo } = this.#stepper;
    const previousKeys = new Set(canUndo ? this.#buttons().map(keyOf) : []);
    const choices = this.#stepper.choices();
    const clients = (instance.clients ?? []).map((name) =>
      this.#drawParticipant(name, name, this.#drawReplies(name), choices),
    );
    this.#nextSteps.replaceChildren(
      element(
        'div',
        { class: 'hosts' },
        ...hosts.map(([name, state], index) =>
          this.#drawParticipant(
            `host ${this.#nameOf(name)}`,
            name,
            this.#drawState(state, index),
            choices,
          ),
        ),
      ),
      ...(violation === undefined ? [this.#drawPackets(choices)] : []),
      element('div', { class: 'hosts' }, ...clients.filter(({ children }) => children.length > 1)),
    );
    const stepButtons = this.#buttons().filter((each) => !each.matches('.fault'));
    this.#newlyEnabled = stepButtons.find((each) => !previousKeys.has(keyOf(each)));
    this.#suggested = this.#newlyEnabled ?? stepButtons[0];
    this.#suggested?.classList.add('suggested');
  }

  /** Marks the fields that the last event changed, and shows their previous values. */
  #drawState(state: unknown, host: number): readonly HTMLElement[] {
    const { instance, previousStates } = this.#stepper;
    const before = instance.formatHost(previousStates[host]);
    return instance.formatHost(state).map(({ text, value }) => {
      const old = before.find((line) => line.text === text);
      const isChanged = old === undefined || old.value !== value;
      return element(
        'p',
        { class: `${value === undefined ? 'sentence' : 'field'}${isChanged ? ' changed' : ''}` },
        text,
        value !== undefined && element('code', {}, value),
        isChanged && old?.value !== undefined && element('del', {}, element('code', {}, old.value)),
      );
    });
  }

  /** A reply takes effect when it is sent, so the reader does not deliver it. */
  #drawReplies(client: string): readonly HTMLElement[] {
    return [...this.#stepper.inFlight.keys()]
      .filter(({ dst }) => dst === client)
      .map((packet) =>
        element(
          'p',
          { class: 'field' },
          `from ${this.#nameOf(packet.src)}`,
          element('code', {}, this.#stepper.describe(packet)),
        ),
      );
  }

  #drawParticipant(
    title: string,
    name: string,
    lines: readonly HTMLElement[],
    choices: readonly Choice[],
  ): HTMLElement {
    const spontaneous = choices.filter(({ who, packet }) => who === name && packet === undefined);
    const describedBy = `host-${name}`;
    return element(
      'section',
      {},
      element('h3', { id: describedBy }, title),
      ...lines,
      ...Map.groupBy(spontaneous, ({ action }) => action)
        .entries()
        .flatMap(([action, alternatives]) => this.#drawAction(action, alternatives, describedBy)),
    );
  }

  #drawAction(
    action: string,
    choices: readonly Choice[],
    describedBy: string,
  ): readonly HTMLElement[] {
    const take = (choice?: Choice): void =>
      choice && this.#perform(() => this.#stepper.take(choice));
    if (action === RESTART)
      return [
        button('crash and restart', action, () => take(choices[0]), { describedBy, isFault: true }),
      ];
    if (choices.length <= MAX_BUTTONS)
      return choices.map((choice) =>
        button(this.#labelOf(choice), action, () => take(choice), { describedBy }),
      );
    const options = choices.map((choice) => element('option', {}, this.#labelOf(choice)));
    const list = element(
      'select',
      { 'aria-label': action, 'aria-describedby': describedBy },
      ...options,
    );
    const go = button('go', action, () => take(choices[list.selectedIndex]), { describedBy });
    return [element('div', { class: 'list' }, list, go)];
  }

  /** The name that the diagram shows. */
  #nameOf(participant: string): string {
    return displayNames(this.#stepper.hosts.map(([name]) => name))(participant);
  }

  #labelOf(choice: Choice): string {
    return this.#stepper.instance.formatAction(choice) ?? choice.action;
  }

  #drawPackets(choices: readonly Choice[]): HTMLElement {
    const hosts = new Set(this.#stepper.hosts.map(([name]) => name));
    const inFlight = [...this.#stepper.inFlight].filter(([{ dst }]) => hosts.has(dst));
    if (inFlight.length === 0) return element('p', { class: 'quiet' }, 'No packets are in flight.');
    return element(
      'ul',
      { 'aria-label': 'Packets in flight' },
      ...inFlight.map(([packet, count]) => {
        const deliveries = choices.filter((choice) => choice.packet === packet);
        return this.#drawPacket(packet, count, deliveries);
      }),
    );
  }

  #drawPacket(packet: Packet<unknown>, count: number, deliveries: readonly Choice[]): HTMLElement {
    const src = this.#nameOf(packet.src);
    const dst = this.#nameOf(packet.dst);
    const text = this.#stepper.describe(packet);
    const describedBy = `${text}-${src}-${dst}`.replace(/\s/g, '-');
    const fault = { describedBy, isFault: true };
    return element(
      'li',
      {},
      element(
        'span',
        { id: describedBy },
        element('code', {}, text),
        ` ${src}\u00a0→\u00a0${dst}`,
        count > 1 && ` ×${count}`,
      ),
      ...deliveries.map((choice) => {
        const suffix = deliveries.length > 1 ? `, to ${this.#labelOf(choice)}` : '';
        const take = (): void => this.#perform(() => this.#stepper.take(choice));
        return button(`deliver to ${dst}${suffix}`, `deliver${suffix}`, take, { describedBy });
      }),
      deliveries.length === 0 && element('em', { class: 'quiet' }, 'must wait'),
      this.#stepper.mayDuplicate(packet)
        && button(
          'duplicate',
          'copy',
          () => this.#perform(() => this.#stepper.duplicate(packet)),
          fault,
        ),
      this.#stepper.mayLose(packet)
        && button('lose', 'lose', () => this.#perform(() => this.#stepper.lose(packet)), fault),
    );
  }

  /** Starts or stops the demonstration. */
  #toggleDemo(): void {
    if (this.#timer !== undefined) {
      this.#perform(() => {});
      return;
    }
    const demonstration = this.#demonstrations[this.#rules.value];
    const { script } = demonstration ?? {};
    for (const [name, select] of this.#settings)
      select.value = script?.settings?.[name] ?? select.value;
    this.#reportingErrors(() => {
      this.#stepper = this.#newStepper();
      const steps = script ? this.#stepper.replay(script) : [];
      this.#play(steps, Math.min(DEMO_INTERVAL_MS, MAX_DEMO_MS / steps.length), demonstration);
    });
  }

  #play(
    [step, ...others]: readonly Step[],
    intervalMs: number,
    demonstration?: Demonstration,
  ): void {
    step?.();
    const isAnimated = !matchMedia('(prefers-reduced-motion: reduce)').matches;
    if (!isAnimated) for (const other of others) other();
    const hasMore = isAnimated && others.length > 0;
    this.#timer = hasMore
      ? setTimeout(() => this.#play(others, intervalMs, demonstration), intervalMs)
      : undefined;
    this.#demonstrated = hasMore ? undefined : demonstration;
    this.#draw();
  }

  #stopDemo(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }
}

interface ButtonOptions {
  /** The id of the host's or packet's element. It distinguishes buttons with the same text. */
  readonly describedBy?: string;
  /** True if the button injects a network fault or a crash. */
  readonly isFault?: boolean;
}

/** Creates a button. `key` identifies it across redraws, and must be unique per `describedBy`. */
const button = (
  text: string,
  key: string,
  click: () => void,
  { describedBy = '', isFault = false }: ButtonOptions = {},
): HTMLButtonElement =>
  element(
    'button',
    {
      type: 'button',
      'data-key': `${describedBy} ${key}`,
      click,
      class: isFault && 'fault',
      'aria-describedby': describedBy !== '' && describedBy,
    },
    text,
  );

const keyOf = ({ dataset }: HTMLElement): string => dataset['key'] ?? '';
