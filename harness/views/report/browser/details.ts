/**
 * # The chosen step
 *
 * What it depended on, and then what it did at each level, side by side: the host that runs, the
 * protocol and the specification.
 */
import type {
  Change,
  Note,
  Notes,
  PageBehaviour,
  PagePacket,
  PageRefusal,
  PageStep,
  Shown,
} from '../pageData.ts';
import { element } from './dom.ts';
import { statementDetails, statementsAt } from './statements.ts';
import { nameOf, sentBy, titleOf } from './words.ts';

type Choose = (step: number) => void;
type Part = HTMLElement | false | undefined;

/** The parts of the panel for a step. */
export function detailsOf(
  behaviour: PageBehaviour,
  at: number,
  choose: Choose,
): readonly HTMLElement[] {
  const step = behaviour.steps[at];
  if (step === undefined) return [];
  const { action, clock, time, note } = step;
  const isProgram = behaviour.level === 'program';
  const notes = action === undefined || isProgram ? [] : (behaviour.notes.actions[action] ?? []);
  const says = notes[0]?.text?.split('\n\n')[0];
  const facts = [
    ...(clock === undefined ? [] : [isProgram ? `after ${clock} ms` : `its clock read ${clock}`]),
    ...(step.source === undefined ? [] : [`resumes ${step.source}`]),
    ...(time === undefined ? [] : [`time ${time}`]),
    ...(note === undefined ? [] : [note]),
  ];
  const level = (name: string, ...parts: readonly Part[]): HTMLElement =>
    element('section', {}, element('h3', {}, name), ...parts.map((part) => part || undefined));
  const isHost = action !== undefined;
  // Of a model without hosts, it is not known what a step depends on.
  const areDependenciesKnown = behaviour.steps.some(({ dependsOn = [] }) => dependsOn.length > 0);
  const isRefusedHere = behaviour.refusal?.step === at && isOfHost(behaviour.refusal.boundary);
  const statements = statementsAt(behaviour, at).map((statement) =>
    statementDetails(behaviour, statement, (to) => stepLink(behaviour, to, choose)),
  );
  return [
    element(
      'header',
      {},
      element('h2', {}, titleOf(behaviour, at)),
      element('span', { class: 'facts' }, facts.join(', ')),
      says !== undefined && showProse(says),
    ),
    element(
      'div',
      { class: 'levels' },
      statements.length > 0 && level('Statement', ...statements),
      areDependenciesKnown && level('Depends on', ...dependencies(behaviour, at, choose)),
      isHost
        && !isProgram
        && step.io !== undefined
        && level('Implementation', ...implementation(step, notes[1], isRefusedHere)),
      isProgram
        ? level('Program', ...program(behaviour, at, choose))
        : level(isHost ? 'Protocol' : 'Packets', ...protocol(behaviour, at, choose, notes[0])),
      isHost && level('Specification', ...specification(behaviour, at)),
    ),
  ];
}

const quiet = (text: string): HTMLElement => element('p', { class: 'quiet' }, text);

const stepLink = (behaviour: PageBehaviour, at: number, choose: Choose, text?: string) =>
  element(
    'button',
    { type: 'button', class: 'link', click: () => choose(at) },
    text ?? titleOf(behaviour, at),
  );

function dependencies(behaviour: PageBehaviour, at: number, choose: Choose): readonly Part[] {
  const { dependsOn = [], received } = behaviour.steps[at] ?? {};
  const packet = received === undefined ? undefined : behaviour.packets[received];
  const cause = behaviour.level === 'program' ? dependsOn[0]?.steps[0] : undefined;
  const before = stateBefore(behaviour, at);
  const sorted = [...dependsOn].sort((a, b) => Number(!!a.onlyGuard) - Number(!!b.onlyGuard));
  const rows = sorted.flatMap(({ field, steps, onlyGuard }) => {
    if (field === undefined) return [];
    const path = field.split('.');
    const links = steps
      .slice(0, 4)
      .flatMap((from, place) => [place > 0 && ', ', stepLink(behaviour, from, choose)]);
    const value = path.reduce(partOf, before);
    return [
      element('dt', {}, fieldName(path, behaviour.notes)),
      element(
        'dd',
        { class: onlyGuard ? 'guard' : undefined },
        showValue(value, 3),
        element(
          'div',
          { class: 'from' },
          steps.length === 0 ? 'as it was at first' : 'set in ',
          ...links,
          steps.length > 4 && ` and ${steps.length - 4} more`,
          onlyGuard && '; it only made the step possible',
        ),
      ),
    ];
  });
  return [
    packet && packetLine(behaviour, 'received', [packet], at, choose),
    rows.length > 0 && element('dl', {}, ...rows),
    !packet
      && cause !== undefined
      && element('p', {}, 'follows from ', stepLink(behaviour, cause, choose)),
    !packet && cause === undefined && rows.length === 0 && quiet('Nothing that came before.'),
  ];
}

/** A message, who had a part in it, and what became of it. */
function packetLine(
  behaviour: PageBehaviour,
  how: 'received' | 'sent',
  group: readonly [PagePacket, ...PagePacket[]],
  at: number,
  choose: Choose,
): HTMLElement {
  const [{ text, type, from, sentBy: sender, receivedBy, repeats, forged }] = group;
  const said = type === undefined ? undefined : behaviour.notes.messages[type];
  const isAgain = how === 'received' && receivedBy.indexOf(at) > 0;
  const others =
    how === 'received'
      ? [
          ' from ',
          sender === undefined
            ? nameOf(behaviour, from)
            : stepLink(behaviour, sender, choose, titleOf(behaviour, sender)),
        ]
      : [' to ', ...group.flatMap((packet, place) => [place > 0 && ', ', ...receiver(packet)])];
  function receiver({ to, receivedBy: [first], fate }: PagePacket) {
    const name = nameOf(behaviour, to);
    if (first !== undefined) return [stepLink(behaviour, first, choose, name)];
    return [
      name,
      fate !== undefined && element('em', {}, ` (${fate === 'cut off' ? 'link cut' : fate})`),
    ];
  }
  return element(
    'p',
    { class: 'packet' },
    `${how} `,
    element('code', { title: said }, text),
    ...others,
    isAgain && element('em', {}, ' (a second time)'),
    repeats !== undefined && element('em', {}, ' (sent again by a stranger)'),
    forged && element('em', {}, ' (forged)'),
  );
}

const implementation = (
  { io = [] }: PageStep,
  note: Note | undefined,
  isRefused: boolean,
): readonly Part[] => [
  io.length > 0
    ? element('ol', {}, ...io.map((operation) => element('li', {}, operation)))
    : quiet('No input or output.'),
  note && source(note, isRefused),
];

function protocol(
  behaviour: PageBehaviour,
  at: number,
  choose: Choose,
  note: Note | undefined,
): readonly Part[] {
  const step = behaviour.steps[at];
  if (step === undefined) return [];
  const { participant, changes, choice, action, isOpen = false } = step;
  const { refusal, notes } = behaviour;
  const isRefusedHere = refusal?.step === at && isOfHost(refusal.boundary);
  return [
    isRefusedHere && refused(refusal),
    ...sentBy(behaviour, step).map((group) => packetLine(behaviour, 'sent', group, at, choose)),
    isChoice(choice) && element('p', {}, 'chose ', showValue(choice)),
    isRefusedHere && changes.length > 0 && quiet('The protocol would change:'),
    changes.length > 0 && changesOf(changes, notes),
    changes.length === 0 && action !== undefined && quiet(sayUnchanged(isRefusedHere, isOpen)),
    note && source(note, refusal?.step === at && !isIn(refusal.note, note)),
    action !== undefined
      && onDemand(
        `The state of ${nameOf(behaviour, participant)} ${isOpen ? 'before' : 'after'} the step`,
        () => showValue(changes.reduce(apply, stateBefore(behaviour, at)), 2),
      ),
  ];
}

/** What a whole program did, with all that it printed. */
function program(behaviour: PageBehaviour, at: number, choose: Choose): readonly Part[] {
  const step = behaviour.steps[at];
  if (step === undefined) return [];
  const { output = [], io = [] } = step;
  return [
    ...output.map((text) => !text.startsWith('prints ') && element('p', {}, text)),
    ...sentBy(behaviour, step).map((group) => packetLine(behaviour, 'sent', group, at, choose)),
    io.length > 0
      ? element('pre', { 'aria-label': 'What it printed' }, io.join('\n'))
      : quiet('It prints nothing.'),
  ];
}

/** What there is to say of a host's state where nothing is known to have changed. */
function sayUnchanged(isRefused: boolean, isOpen: boolean): string {
  if (isOpen) return 'Its state after the step is not known.';
  return isRefused ? 'The protocol would leave its state as it was.' : 'Its state stays as it was.';
}

function specification(behaviour: PageBehaviour, at: number): readonly Part[] {
  const { refusal, notes, steps } = behaviour;
  // What is refused may be no single step, as where progress never comes.
  const isRefused = refusal !== undefined && (refusal.step ?? steps.length - 1) === at;
  const { specChanges = [] } = steps[at] ?? {};
  return [
    isRefused
      && (isOfHost(refusal.boundary) && behaviour.level !== 'program'
        ? quiet('Not checked, because the protocol refused the step.')
        : refused(refusal)),
    specChanges.length > 0 && changesOf(specChanges, notes),
    specChanges.length === 0 && !isRefused && quiet('Its state stays as it was.'),
    onDemand(`The specification ${isRefused ? 'before' : 'after'} the step`, () =>
      showValue(specChanges.reduce(apply, specBefore(behaviour, at)), 2),
    ),
  ];
}

/** Whether the protocol left anything open; a list of choices may be empty. */
const isChoice = (choice: Shown | undefined): boolean =>
  choice !== undefined && !(Array.isArray(choice) && choice.length === 0);

/** Whether a boundary lies between a host that runs and the protocol. */
const isOfHost = (boundary: string | undefined): boolean => /^B[01256]$/.test(boundary ?? '');

/** What was violated, and where the source says it. */
function refused({ boundary, between, clauses, facts, note }: PageRefusal): HTMLElement {
  // What every host must do is not explained by the source of the checker.
  const isOfSystem = !(isOfHost(boundary) && note?.file.startsWith('refinement/framework/'));
  const where = [
    ...(boundary === undefined ? [] : [`at ${boundary}`]),
    ...(between === undefined ? [] : [between]),
    ...(clauses.length > 1 ? [`as part of “${clauses.slice(0, -1).join(': ')}”`] : []),
  ];
  return element(
    'div',
    { class: 'refusal' },
    element('p', {}, element('strong', {}, '✗ Violated: '), clauses.at(-1) ?? ''),
    isOfSystem && note?.text !== undefined && showProse(note.text),
    facts !== '' && element('pre', {}, facts),
    where.length > 0 && element('p', { class: 'quiet' }, `Checked ${where.join(', ')}.`),
    note && source(note, isOfSystem),
  );
}

/** Whether the line that one note is about is among those of another. */
const isIn = (note: Note | undefined, { file, line, lines }: Note): boolean => {
  const place = note?.file === file ? note.line + note.marked - line : -1;
  return place >= 0 && place < lines.length;
};

/** Lines of source, with the one that matters marked. */
const source = ({ file, line, lines, marked }: Note, isOpen = false): HTMLElement =>
  element(
    'details',
    { class: 'source', open: isOpen },
    element('summary', {}, 'Source ', element('code', {}, `${file}:${line + marked}`)),
    element(
      'pre',
      {},
      ...lines.map((text, at) => element(at === marked ? 'mark' : 'span', {}, text || ' ')),
    ),
  );

/** Something large, which is made when it is opened. */
function onDemand(title: string, make: () => HTMLElement): HTMLElement {
  const details = element('details', {}, element('summary', {}, title));
  const open = (): void =>
    void (details.open && details.children.length < 2 && details.append(make()));
  details.addEventListener('toggle', open);
  return details;
}

// States, put together from where a behaviour began and what each step changed.

/** A host's state before a step. */
export function stateBefore({ participants, steps }: PageBehaviour, at: number): Shown | undefined {
  const who = steps[at]?.participant ?? 0;
  const changes = steps
    .slice(0, at)
    .flatMap((step) => (step.participant === who ? step.changes : []));
  return changes.reduce(apply, participants[who]?.initial);
}

/** The specification's state before a step. */
export const specBefore = ({ initial, steps }: PageBehaviour, at: number): Shown | undefined =>
  steps
    .slice(0, at)
    .flatMap(({ specChanges }) => specChanges)
    .reduce(apply, initial.state);

export const apply = (value: Shown | undefined, { path, after }: Change): Shown | undefined =>
  put(value, path, after);

function put(
  value: Shown | undefined,
  [key, ...path]: readonly string[],
  after: Shown | undefined,
): Shown | undefined {
  if (key === undefined) return after;
  const inside = put(partOf(value, key), path, after);
  if (Array.isArray(value)) {
    const items: Shown[] = [...value];
    // Of a long list the page may have only the first items.
    items[Math.min(Number(key), items.length)] = inside ?? null;
    return items;
  }
  const fields = new Map(Object.entries(value ?? {}));
  if (inside === undefined) fields.delete(key);
  else fields.set(key, inside);
  return Object.fromEntries(fields);
}

/** What a value has under a key. */
export function partOf(value: Shown | undefined, key: string): Shown | undefined {
  if (typeof value !== 'object' || value === null || !Object.hasOwn(value, key)) return undefined;
  return (value as Readonly<Record<string, Shown>>)[key];
}

// Values and changes for a reader.

/** A value in one line. */
export function inLine(value: Shown | undefined): string {
  if (value === undefined) return 'nothing';
  if (value === null) return 'null';
  if (Array.isArray(value)) return `[${value.map(inLine).join(', ')}]`;
  if (typeof value !== 'object') return String(value) || '""';
  const fields = Object.entries(value).map(([key, field]) => `${key}: ${inLine(field)}`);
  return `{${fields.join(', ')}}`;
}

/** The longest value that is shown in one line. */
const SHORT = 60;

/** A value; what is long opens by parts. */
export function showValue(value: Shown | undefined, depth = 1): HTMLElement {
  const text = inLine(value);
  if (typeof value !== 'object' || value === null || text.length <= SHORT) {
    return element('code', { class: 'value' }, text);
  }
  const items = Object.entries(value).map(([key, item]) => {
    const isShort = typeof item !== 'object' || inLine(item).length <= SHORT;
    if (isShort) return element('li', {}, element('code', {}, `${key}: ${inLine(item)}`));
    const summary = element('summary', {}, element('code', {}, key));
    const details = element('details', { open: depth > 1 }, summary);
    // What is closed is put together when it is opened.
    const open = (): void =>
      void (details.children.length < 2 && details.append(showValue(item, depth - 1)));
    if (depth > 1) open();
    details.addEventListener('toggle', open);
    return element('li', {}, details);
  });
  return element('ul', { class: 'value' }, ...items);
}

/** A name such as `acceptor.votes`. If the source explains it, it opens. */
export function fieldName(path: readonly string[], notes: Notes): HTMLElement {
  const known = path.findLast((name) => Object.hasOwn(notes.fields, name));
  const says = known === undefined ? undefined : notes.fields[known];
  // A described host has its own state there, beside what the framework keeps.
  const own = path[0] === 'state' && path.length > 1 ? path.slice(1) : path;
  const name = own.join('.').replace(/^\d+$/, (index) => `item ${Number(index) + 1}`);
  return says === undefined
    ? element('span', {}, name)
    : element(
        'details',
        { class: 'field' },
        element('summary', { title: says }, name),
        showProse(says),
      );
}

/** What was different afterwards, a place a line. */
export const changesOf = (changes: readonly Change[], notes: Notes): HTMLElement =>
  element(
    'dl',
    { class: 'changes' },
    ...changes.flatMap(({ path, before, after }) => {
      const isLong = inLine(before).length + inLine(after).length > SHORT;
      const kind = isLong && 'long';
      const [was, is] = [
        element('del', {}, showValue(before)),
        element('ins', {}, showValue(after)),
      ];
      return [
        element('dt', { class: kind }, path.length > 0 && fieldName(path, notes)),
        element('dd', { class: kind }, was, ' → ', is),
      ];
    }),
  );

/** A comment from the source, in which names stand between backticks, and lists may follow a paragraph. */
export function showProse(text: string): HTMLElement {
  const [first = '', ...items] = text.split(/\n *- /);
  const list = element('ul', {}, ...items.map((item) => element('li', {}, ...withCode(item))));
  return element(
    'div',
    { class: 'prose' },
    element('p', {}, ...withCode(first)),
    items.length > 0 && list,
  );
}

const withCode = (text: string): readonly (HTMLElement | string)[] =>
  text.split('`').map((part, at) => (at % 2 === 1 ? element('code', {}, part) : part));
