/**
 * # The stepper's user interface
 *
 * The top shows the possible next steps: each host's enabled actions, and the packets in flight. Below is the behaviour
 * so far, drawn as in a report.
 */
import { RESTART } from '../../../../refinement/framework/systemRefinement.ts';
import type { Packet } from '../../../../spec/framework/environment.ts';
import { clausesOf } from '../../../campaign/counterexamples/sourceLocation.ts';
import { element } from '../../../reports/report/browser/dom.ts';
import { summariseStep, titleOf } from '../../../reports/report/browser/stepText.ts';
import pageStyle from '../../../reports/report/browser/style/page.css?raw';
import { showBehaviour } from '../../../reports/report/browser/view.ts';
import type { PageBehaviour } from '../../../reports/report/pageData.ts';
import { isMarkedIgnored } from './annotateSteps.ts';
import stepStyle from './step.css?raw';
import { NO_MUTATION, type SteppedSystem } from './steppedSystem.ts';
import { type Choice, Stepper } from './stepper.ts';

/** The delay between the steps of a demonstration. */
const DEMO_INTERVAL_MS = 1_200;

/** Without a mistake that breaks liveness, the steps end only because the example is bounded. */
const ENDS = {
  stopped: 'No host can make progress.',
  finished: 'This small example has no further steps, and no rule was violated.',
};

type Step = () => void;

export class StepView {
  readonly #system: SteppedSystem;
  readonly #rules: HTMLSelectElement;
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
  readonly #specification = element('span');
  readonly #status = element('p', { role: 'status' });
  readonly #diagram = element('div', { class: 'diagram' });
  #stepper: Stepper;
  /** The first button that the last step enabled, if any. */
  #newlyEnabled: HTMLButtonElement | undefined;
  /** The button highlighted as the suggested next step. */
  #suggested: HTMLButtonElement | undefined;
  /** Schedules the next step of a running demonstration. */
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(system: SteppedSystem) {
    this.#system = system;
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
        element('label', {}, 'Rules: ', this.#rules),
        this.#demoButton,
      ),
      element(
        'div',
        { class: 'bar' },
        element('h2', {}, 'What happens next?'),
        element('span', {}, this.#undo, ' ', this.#restart),
      ),
      this.#status,
      this.#nextSteps,
      element(
        'p',
        { class: 'specification' },
        element('span', { class: 'quiet' }, 'Specification: '),
        this.#system.specificationLabel,
        this.#specification,
      ),
      this.#diagram,
    );
    this.#draw();
  }

  #newStepper(): Stepper {
    return new Stepper(this.#system, this.#rules.value);
  }

  #changeRules(): void {
    this.#perform(() => {
      this.#stepper = this.#newStepper();
    });
  }

  /** Runs the reader's choice, redraws, and moves the scroll position and focus to the newly enabled step. */
  #perform(step: Step): void {
    this.#stopDemo();
    const { activeElement: focused } = this.#status.getRootNode() as ShadowRoot;
    step();
    this.#draw();
    const hasEnded = this.#status.className !== '';
    const scrollTarget = hasEnded ? this.#status : this.#newlyEnabled?.closest('li, section');
    scrollTarget?.scrollIntoView({ block: 'nearest' });
    if (!(focused instanceof HTMLButtonElement) || (focused.isConnected && !focused.disabled))
      return;
    const replacement = this.#buttons().find((each) => keyOf(each) === keyOf(focused));
    const next = hasEnded
      ? this.#undo
      : (this.#newlyEnabled ?? replacement ?? this.#suggested ?? this.#undo);
    next.focus({ preventScroll: true });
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
    this.#undo.disabled = !canUndo;
    this.#restart.disabled = !canUndo;
    const [valid, violating] = specification;
    this.#specification.replaceChildren(
      element('strong', {}, valid),
      ...(violating === undefined
        ? []
        : ['; this step would make it ', element('strong', {}, violating)]),
    );
    this.#drawNext();
    const behaviour = this.#stepper.behaviour();
    this.#diagram.hidden = behaviour.steps.length === 0;
    if (!this.#diagram.hidden) showBehaviour(this.#diagram, behaviour);
    const violated = violation && clausesOf(violation)[0];
    const end = this.#stepper.breaksLiveness ? 'stopped' : 'finished';
    this.#status.className = violated !== undefined ? 'refused' : isDeadEnd ? end : '';
    const verdict = violated !== undefined ? `✗ Violated: ${violated}.` : ENDS[end];
    this.#status.replaceChildren(
      this.#formatLastEvent(behaviour),
      ...(this.#status.className === ''
        ? []
        : [element('strong', {}, verdict), 'Undo, or start again.']),
    );
  }

  #formatLastEvent(behaviour: PageBehaviour): string {
    const { fault } = this.#stepper;
    if (fault !== undefined) {
      const { packet, fate } = fault;
      return `${this.#stepper.describe(packet)} from ${packet.src} to ${packet.dst} is ${fate}.`;
    }
    const last = behaviour.steps.at(-1);
    if (last === undefined) return `Start with “${this.#suggested?.textContent}”.`;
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
    const { hosts, violation, canUndo } = this.#stepper;
    const previousKeys = new Set(canUndo ? this.#buttons().map(keyOf) : []);
    const choices = this.#stepper.choices();
    this.#nextSteps.replaceChildren(
      element(
        'div',
        { class: 'hosts' },
        ...hosts.map(([name, state]) => this.#drawHost(name, state, choices)),
      ),
      ...(violation === undefined ? [this.#drawPackets(choices)] : []),
    );
    const stepButtons = this.#buttons().filter((each) => !each.matches('.fault'));
    this.#newlyEnabled = stepButtons.find((each) => !previousKeys.has(keyOf(each)));
    this.#suggested = this.#newlyEnabled ?? stepButtons[0];
    this.#suggested?.classList.add('suggested');
  }

  #drawHost(name: string, state: unknown, choices: readonly Choice[]): HTMLElement {
    const spontaneous = choices.filter(({ who, packet }) => who === name && packet === undefined);
    const describedBy = `host-${name}`;
    return element(
      'section',
      {},
      element('h3', { id: describedBy }, `host ${name}`),
      ...this.#system.formatHost(state).map(({ text }) => element('p', {}, text)),
      ...spontaneous.map((choice) => {
        const { action, sends } = choice;
        const [sent] = sends;
        const text = (sent && this.#system.formatAction(action, sent)) ?? action;
        const onClick = (): void => this.#perform(() => this.#stepper.take(choice));
        return action === RESTART
          ? button('crash and restart', action, onClick, { describedBy, isFault: true })
          : button(text, action, onClick, { describedBy });
      }),
    );
  }

  #drawPackets(choices: readonly Choice[]): HTMLElement {
    const { inFlight } = this.#stepper;
    if (inFlight.size === 0) return element('p', { class: 'quiet' }, 'No packets are in flight.');
    return element(
      'ul',
      { 'aria-label': 'Packets in flight' },
      ...Array.from(inFlight, ([packet, count]) => {
        const deliveries = choices.filter((choice) => choice.packet === packet);
        return this.#drawPacket(packet, count, deliveries);
      }),
    );
  }

  #drawPacket(packet: Packet<unknown>, count: number, deliveries: readonly Choice[]): HTMLElement {
    const { src, dst } = packet;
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
        ` ${src} → ${dst}`,
        count > 1 && ` ×${count}`,
      ),
      ...deliveries.map((choice) => {
        const [sent] = choice.sends;
        const actionText =
          (sent && this.#system.formatAction(choice.action, sent)) ?? choice.action;
        const suffix = deliveries.length > 1 ? `, to ${actionText}` : '';
        const take = (): void => this.#perform(() => this.#stepper.take(choice));
        return button(`deliver to ${dst}${suffix}`, `deliver${suffix}`, take, { describedBy });
      }),
      button(
        'duplicate',
        'copy',
        () => this.#perform(() => this.#stepper.duplicate(packet)),
        fault,
      ),
      button('lose', 'lose', () => this.#perform(() => this.#stepper.lose(packet)), fault),
    );
  }

  /** Starts or stops the demonstration. */
  #toggleDemo(): void {
    if (this.#timer !== undefined) {
      this.#perform(() => {});
      return;
    }
    this.#status.textContent = 'Searching all behaviours for the shortest …';
    const find = (): void => {
      const steps = this.#stepper.example();
      this.#stepper.reset();
      this.#play(steps);
    };
    // Let the browser paint the message before the search blocks it.
    this.#timer = setTimeout(find, 50);
  }

  #play([step, ...others]: readonly Step[]): void {
    step?.();
    const isAnimated = !matchMedia('(prefers-reduced-motion: reduce)').matches;
    if (!isAnimated) for (const other of others) other();
    const hasMore = isAnimated && others.length > 0;
    this.#timer = hasMore ? setTimeout(() => this.#play(others), DEMO_INTERVAL_MS) : undefined;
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
