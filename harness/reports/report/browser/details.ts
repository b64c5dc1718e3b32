/**
 * # The details panel of the selected step
 *
 * Shows the step's dependencies, and its effects at each level side by side: implementation, protocol and
 * specification.
 */
import type {
  PageBehaviour,
  PagePacket,
  PageStep,
  PageValue,
  PageViolation,
  SourceNote,
  SourceNotes,
  ValueChange,
} from '../pageData.ts';
import { element } from './dom.ts';
import { statementDetails, statementsAt } from './statements.ts';
import { groupSentPackets, nameOf, titleOf } from './stepText.ts';

type SelectStep = (step: number) => void;
type Part = HTMLElement | false | undefined;

/** The parts of the panel for a step. */
export function detailsOf(
  behaviour: PageBehaviour,
  stepIndex: number,
  select: SelectStep,
): readonly HTMLElement[] {
  const step = behaviour.steps[stepIndex];
  if (step === undefined) return [];
  const { action, clock, time, note } = step;
  const isProgram = behaviour.level === 'program';
  const notes = action === undefined || isProgram ? [] : (behaviour.notes.actions[action] ?? []);
  const comment = notes[0]?.text?.split('\n\n')[0];
  const facts = [
    ...(clock === undefined ? [] : [isProgram ? `after ${clock} ms` : `its clock read ${clock}`]),
    ...(step.source === undefined ? [] : [`resumes ${step.source}`]),
    ...(time === undefined ? [] : [`time ${time}`]),
    ...(note === undefined ? [] : [note]),
  ];
  const isHost = action !== undefined;
  // Models without hosts record no dependencies.
  const areDependenciesKnown = behaviour.steps.some(({ dependsOn = [] }) => dependsOn.length > 0);
  const isViolationHere =
    behaviour.violation?.step === stepIndex && isHostBoundary(behaviour.violation.boundary);
  const statements = statementsAt(behaviour, stepIndex).map((statement) =>
    statementDetails(behaviour, statement, (to) => stepLink(behaviour, to, select)),
  );
  return [
    element(
      'header',
      {},
      element('h2', {}, titleOf(behaviour, stepIndex)),
      element('span', { class: 'facts' }, facts.join(', ')),
      step.mistake !== undefined && mistakeBox(behaviour, step.mistake),
      comment !== undefined && step.mistake === undefined && showProse(comment),
    ),
    element(
      'div',
      { class: 'levels' },
      statements.length > 0 && section('Statement', ...statements),
      areDependenciesKnown
        && section('Depends on', ...dependencySection(behaviour, stepIndex, select)),
      isHost
        && !isProgram
        && step.io !== undefined
        && section('Implementation', ...implementationSection(step, notes[1], isViolationHere)),
      isProgram
        ? section('Program', ...programSection(behaviour, stepIndex, select))
        : section(
            isHost ? 'Protocol' : 'Packets',
            ...protocolSection(behaviour, stepIndex, select, notes[0]),
          ),
      isHost && specificationSection(behaviour, stepIndex),
    ),
  ];
}

const section = (name: string, ...parts: readonly Part[]): HTMLElement =>
  element('section', {}, element('h3', {}, name), ...parts);

/** Takes the place of the action's comment, which describes the correct rule. */
const mistakeBox = ({ mistake }: PageBehaviour, difference: string): HTMLElement =>
  element(
    'p',
    { class: 'planted' },
    'Planted mistake: ',
    element('strong', {}, mistake),
    `. ${difference}`,
  );

const mutedText = (text: string): HTMLElement => element('p', { class: 'quiet' }, text);

const stepLink = (behaviour: PageBehaviour, stepIndex: number, select: SelectStep, text?: string) =>
  element(
    'button',
    { type: 'button', class: 'link', click: () => select(stepIndex) },
    text ?? titleOf(behaviour, stepIndex),
  );

function dependencySection(
  behaviour: PageBehaviour,
  stepIndex: number,
  select: SelectStep,
): readonly Part[] {
  const { dependsOn = [], received } = behaviour.steps[stepIndex] ?? {};
  const packet = received === undefined ? undefined : behaviour.packets[received];
  const cause = behaviour.level === 'program' ? dependsOn[0]?.steps[0] : undefined;
  const before = stateBefore(behaviour, stepIndex);
  const sorted = [...dependsOn].sort((a, b) => Number(!!a.onlyGuard) - Number(!!b.onlyGuard));
  const rows = sorted.flatMap(({ field, steps, onlyGuard }) => {
    if (field === undefined) return [];
    const path = field.split('.');
    const links = steps
      .slice(0, 4)
      .flatMap((from, position) => [position > 0 && ', ', stepLink(behaviour, from, select)]);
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
          steps.length === 0 ? 'initial value' : 'set in ',
          ...links,
          steps.length > 4 && ` and ${steps.length - 4} more`,
          onlyGuard && '; it only enabled the step',
        ),
      ),
    ];
  });
  return [
    packet && packetLine(behaviour, 'received', [packet], stepIndex, select),
    rows.length > 0 && element('dl', {}, ...rows),
    !packet
      && cause !== undefined
      && element('p', {}, 'follows from ', stepLink(behaviour, cause, select)),
    !packet && cause === undefined && rows.length === 0 && mutedText('No earlier step.'),
  ];
}

/** Renders a message with its sender or receivers, and whether it was delivered. */
function packetLine(
  behaviour: PageBehaviour,
  direction: 'received' | 'sent',
  group: readonly [PagePacket, ...PagePacket[]],
  stepIndex: number,
  select: SelectStep,
): HTMLElement {
  const [{ text, type, from, sentBy: sender, receivedBy, repeats, forged }] = group;
  const comment = type === undefined ? undefined : behaviour.notes.messages[type];
  const isDuplicate = direction === 'received' && receivedBy.indexOf(stepIndex) > 0;
  const peers =
    direction === 'received'
      ? [
          ' from ',
          sender === undefined
            ? nameOf(behaviour, from)
            : stepLink(behaviour, sender, select, titleOf(behaviour, sender)),
        ]
      : [
          ' to ',
          ...group.flatMap((packet, position) => [position > 0 && ', ', ...receiver(packet)]),
        ];
  function receiver({ to, receivedBy: [first], fate }: PagePacket) {
    const name = nameOf(behaviour, to);
    if (first !== undefined) return [stepLink(behaviour, first, select, name)];
    return [
      name,
      fate !== undefined && element('em', {}, ` (${fate === 'cut off' ? 'link cut' : fate})`),
    ];
  }
  return element(
    'p',
    { class: 'packet' },
    `${direction} `,
    element('code', { title: comment }, text),
    ...peers,
    isDuplicate && element('em', {}, ' (a second time)'),
    repeats !== undefined && element('em', {}, ' (sent again by a stranger)'),
    forged && element('em', {}, ' (forged)'),
  );
}

const implementationSection = (
  { io = [] }: PageStep,
  note: SourceNote | undefined,
  isViolation: boolean,
): readonly Part[] => [
  io.length > 0
    ? element('ol', {}, ...io.map((operation) => element('li', {}, operation)))
    : mutedText('No input or output.'),
  note && sourceExcerpt(note, isViolation),
];

function protocolSection(
  behaviour: PageBehaviour,
  stepIndex: number,
  select: SelectStep,
  note: SourceNote | undefined,
): readonly Part[] {
  const step = behaviour.steps[stepIndex];
  if (step === undefined) return [];
  const { participant, changes, choice, action, isOpen = false } = step;
  const { violation, notes } = behaviour;
  const isViolationHere = violation?.step === stepIndex && isHostBoundary(violation.boundary);
  return [
    isViolationHere && violationBox(behaviour, violation),
    ...groupSentPackets(behaviour, step).map((group) =>
      packetLine(behaviour, 'sent', group, stepIndex, select),
    ),
    isChoice(choice) && element('p', {}, 'chose ', showValue(choice)),
    isViolationHere && changes.length > 0 && mutedText('The protocol would change:'),
    changes.length > 0 && changesOf(changes, notes),
    changes.length === 0
      && action !== undefined
      && mutedText(describeUnchanged(isViolationHere, isOpen)),
    note
      && sourceExcerpt(
        note,
        violation?.step === stepIndex && !isWithinExcerpt(violation.note, note),
        // The mistakes of the built-in protocols are planted from outside.
        step.mistake !== undefined && note.file.startsWith('protocol/')
          ? 'Source, without the mistake'
          : 'Source',
      ),
    action !== undefined
      && lazyDetails(
        `The state of ${nameOf(behaviour, participant)} ${isOpen ? 'before' : 'after'} the step`,
        () => showValue(changes.reduce(applyChange, stateBefore(behaviour, stepIndex)), 2),
      ),
  ];
}

/** Renders a step at the program level, including its output. */
function programSection(
  behaviour: PageBehaviour,
  stepIndex: number,
  select: SelectStep,
): readonly Part[] {
  const step = behaviour.steps[stepIndex];
  if (step === undefined) return [];
  const { output = [], io = [] } = step;
  return [
    ...output.map((text) => !text.startsWith('prints ') && element('p', {}, text)),
    ...groupSentPackets(behaviour, step).map((group) =>
      packetLine(behaviour, 'sent', group, stepIndex, select),
    ),
    io.length > 0
      ? element('pre', { 'aria-label': 'What it printed' }, io.join('\n'))
      : mutedText('It prints nothing.'),
  ];
}

/** Returns the text for a step with no known state changes. */
function describeUnchanged(isViolation: boolean, isOpen: boolean): string {
  if (isOpen) return 'Its state after the step is not known.';
  return isViolation ? 'The protocol would leave its state unchanged.' : 'Its state is unchanged.';
}

function specificationSection(behaviour: PageBehaviour, stepIndex: number): Part {
  const { violation, notes, steps, initial } = behaviour;
  // A liveness violation has no step of its own, so it is shown at the last step.
  const isViolation = violation !== undefined && (violation.step ?? steps.length - 1) === stepIndex;
  const { specChanges = [] } = steps[stepIndex] ?? {};
  const verdict =
    isViolation
    && (isHostBoundary(violation.boundary) && behaviour.level !== 'program'
      ? mutedText('Not checked, because the step violates the protocol.')
      : violationBox(behaviour, violation));
  if (initial === undefined) return verdict && section('Properties', verdict);
  return section(
    'Specification',
    verdict,
    specChanges.length > 0 && changesOf(specChanges, notes),
    specChanges.length === 0 && !isViolation && mutedText('Its state is unchanged.'),
    lazyDetails(`The specification ${isViolation ? 'before' : 'after'} the step`, () =>
      showValue(specChanges.reduce(applyChange, specBefore(behaviour, stepIndex)), 2),
    ),
  );
}

/** True if the step made a nondeterministic choice. The list of choices may be empty. */
const isChoice = (choice: PageValue | undefined): boolean =>
  choice !== undefined && !(Array.isArray(choice) && choice.length === 0);

/** True for the boundaries between the implementation and the protocol. */
const isHostBoundary = (boundary: string | undefined): boolean => /^B[01256]$/.test(boundary ?? '');

/** Renders the violated clause, with its source. */
function violationBox(
  behaviour: PageBehaviour,
  { boundary, boundaryLabel, clauses, facts, values, note }: PageViolation,
): HTMLElement {
  const row = (tag: 'th' | 'td', cells: readonly string[]): HTMLElement =>
    element('tr', {}, ...cells.map((text) => element(tag, {}, text)));
  // For a rule that applies to all hosts, the checker's source does not help the reader.
  const isSystemSource = !(
    isHostBoundary(boundary) && note?.file.startsWith('refinement/framework/')
  );
  const where = [
    ...(boundaryLabel === undefined ? [] : [`at ${boundaryLabel}`]),
    ...(clauses.length > 1 ? [`as part of “${clauses.slice(0, -1).join(': ')}”`] : []),
  ];
  return element(
    'div',
    { class: 'violation-box' },
    element('p', {}, element('strong', {}, '✗ Violated: '), clauses.at(-1) ?? ''),
    values
      && element(
        'table',
        { 'aria-label': 'The values that violate it' },
        row('th', ['', ...values.hosts.map((host) => nameOf(behaviour, host))]),
        ...values.rows.map((cells) => row('td', cells)),
      ),
    isSystemSource && note?.text !== undefined && showProse(note.text),
    facts !== '' && element('pre', {}, facts),
    where.length > 0 && element('p', { class: 'quiet' }, `Checked ${where.join(', ')}.`),
    note && sourceExcerpt(note, isSystemSource),
  );
}

/** True if the highlighted line of `note` lies within the other excerpt. */
const isWithinExcerpt = (
  note: SourceNote | undefined,
  { file, line, lines }: SourceNote,
): boolean => {
  const offset = note?.file === file ? note.line + note.marked - line : -1;
  return offset >= 0 && offset < lines.length;
};

/** Renders source lines, with one highlighted. */
const sourceExcerpt = (
  { file, line, lines, marked }: SourceNote,
  isOpen = false,
  title = 'Source',
): HTMLElement =>
  element(
    'details',
    { class: 'source', open: isOpen },
    element('summary', {}, `${title} `, element('code', {}, `${file}:${line + marked}`)),
    element(
      'pre',
      {},
      ...lines.map((text, index) => element(index === marked ? 'mark' : 'span', {}, text || ' ')),
    ),
  );

/** Creates a collapsed element whose content is rendered when it is first opened. */
function lazyDetails(title: string, render: () => HTMLElement): HTMLElement {
  const details = element('details', {}, element('summary', {}, title));
  const open = (): void =>
    void (details.open && details.children.length < 2 && details.append(render()));
  details.addEventListener('toggle', open);
  return details;
}

// Reconstruction of states from the initial state and the changes of each step.

/** A host's state before a step. */
export function stateBefore(
  { participants, steps }: PageBehaviour,
  stepIndex: number,
): PageValue | undefined {
  const participant = steps[stepIndex]?.participant ?? 0;
  const changes = steps
    .slice(0, stepIndex)
    .flatMap((step) => (step.participant === participant ? step.changes : []));
  return changes.reduce(applyChange, participants[participant]?.initial);
}

/** The specification's state before a step. */
export const specBefore = (
  { initial, steps }: PageBehaviour,
  stepIndex: number,
): PageValue | undefined =>
  steps
    .slice(0, stepIndex)
    .flatMap(({ specChanges }) => specChanges)
    .reduce(applyChange, initial?.state);

export const applyChange = (
  value: PageValue | undefined,
  { path, after }: ValueChange,
): PageValue | undefined => setAtPath(value, path, after);

function setAtPath(
  value: PageValue | undefined,
  [key, ...path]: readonly string[],
  after: PageValue | undefined,
): PageValue | undefined {
  if (key === undefined) return after;
  const child = setAtPath(partOf(value, key), path, after);
  if (Array.isArray(value)) {
    const items: PageValue[] = [...value];
    // A long list may have been truncated for the page.
    items[Math.min(Number(key), items.length)] = child ?? null;
    return items;
  }
  const fields = new Map(Object.entries(value ?? {}));
  if (child === undefined) fields.delete(key);
  else fields.set(key, child);
  return Object.fromEntries(fields);
}

/** Returns `value[key]` if it is an own property. */
export function partOf(value: PageValue | undefined, key: string): PageValue | undefined {
  if (typeof value !== 'object' || value === null || !Object.hasOwn(value, key)) return undefined;
  return (value as Readonly<Record<string, PageValue>>)[key];
}

// Rendering of values and changes.

export function formatInline(value: PageValue | undefined): string {
  if (value === undefined) return 'nothing';
  if (value === null) return 'null';
  if (Array.isArray(value)) return `[${value.map(formatInline).join(', ')}]`;
  if (typeof value !== 'object') return String(value) || '""';
  const fields = Object.entries(value).map(([key, field]) => `${key}: ${formatInline(field)}`);
  return `{${fields.join(', ')}}`;
}

const MAX_INLINE_LENGTH = 60;

/** Renders a short value inline, and a long one as a collapsible tree. */
export function showValue(value: PageValue | undefined, depth = 1): HTMLElement {
  const text = formatInline(value);
  if (typeof value !== 'object' || value === null || text.length <= MAX_INLINE_LENGTH) {
    return element('code', { class: 'value' }, text);
  }
  const items = Object.entries(value).map(([key, item]) => {
    const isShort = typeof item !== 'object' || formatInline(item).length <= MAX_INLINE_LENGTH;
    if (isShort) return element('li', {}, element('code', {}, `${key}: ${formatInline(item)}`));
    const summary = element('summary', {}, element('code', {}, key));
    const details = element('details', { open: depth > 1 }, summary);
    // Collapsed nodes are rendered when they are opened.
    const open = (): void =>
      void (details.children.length < 2 && details.append(showValue(item, depth - 1)));
    if (depth > 1) open();
    details.addEventListener('toggle', open);
    return element('li', {}, details);
  });
  return element('ul', { class: 'value' }, ...items);
}

/** Renders a name such as `acceptor.votes`. It expands to the field's source comment, if there is one. */
export function fieldName(path: readonly string[], notes: SourceNotes): HTMLElement {
  const documented = path.findLast((name) => Object.hasOwn(notes.fields, name));
  const comment = documented === undefined ? undefined : notes.fields[documented];
  // A described host keeps the user's fields under `state`, next to those of the framework.
  const userPath = path[0] === 'state' && path.length > 1 ? path.slice(1) : path;
  const name = userPath.join('.').replace(/^\d+$/, (index) => `item ${Number(index) + 1}`);
  return comment === undefined
    ? element('span', {}, name)
    : element(
        'details',
        { class: 'field' },
        element('summary', { title: comment }, name),
        showProse(comment),
      );
}

/** Renders one line for each changed path. */
export const changesOf = (changes: readonly ValueChange[], notes: SourceNotes): HTMLElement =>
  element(
    'dl',
    { class: 'changes' },
    ...changes.flatMap(({ path, before, after }) => {
      const isLong = formatInline(before).length + formatInline(after).length > MAX_INLINE_LENGTH;
      const kind = isLong && 'long';
      const oldValue = element('del', {}, showValue(before));
      const newValue = element('ins', {}, showValue(after));
      return [
        element('dt', { class: kind }, path.length > 0 && fieldName(path, notes)),
        element('dd', { class: kind }, oldValue, ' → ', newValue),
      ];
    }),
  );

/** Renders a source comment: a paragraph with code in backticks, optionally followed by a list. */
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
  text.split('`').map((part, index) => (index % 2 === 1 ? element('code', {}, part) : part));
