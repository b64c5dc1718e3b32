/** # A failed proof of a built-in service, as text and as a record for the other views */
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { plural } from '../../../impl/support/counts.ts';
import type { Packet } from '../../../spec/framework/environment.ts';
import {
  findAction,
  formatLocation,
  loadedSources,
} from '../../campaign/counterexamples/sourceLocation.ts';
import { displayNames } from '../../record/displayNames.ts';
import type { BehaviourRecord } from '../../record/record.ts';
import type {
  CallCounterexample,
  FailedObligation,
  LayeredCounterexample,
  LayeredUndecided,
  LivenessCounterexample,
  StepCounterexample,
} from '../layered/outcome.ts';
import type { AnyPacket, ConcreteState, Fields } from '../systems/subject.ts';
import {
  adviceFor,
  type ExplainedCounterexample,
  explainReachable,
  recordOf,
  WRONG,
} from './counterexample.ts';
import { dataOf, outline, outlineChanges, outlineWhole } from './outline.ts';
import {
  NO_SEARCH,
  type Reachability,
  searchAfterFailure,
  searchReachable,
  withSearchError,
} from './reachability.ts';
import { section } from './report.ts';
import type { ServiceClaim, Variant } from './serviceClaim.ts';

/** The package's folder, whether this module runs from source or from `dist`. */
const ROOT = fileURLToPath(
  new URL('../../../', import.meta.url.replace(/dist\/(?=harness\/prover)/, '')),
);

/** A host's constants follow from the hosts and the settings, which are shown. */
const OMITTED_FIELDS = ['constants'];

const CONTRACT_ADVICE =
  'Correct the function. If no host can pass these arguments, exclude them in `requires` of its contract.';

export interface ServiceCounterexample extends ExplainedCounterexample {
  readonly hosts: number;
}

type FailedOutcome = LayeredCounterexample | LayeredUndecided;

/** True if an initial state is at fault; it is then in `after`. A counterexample to a contract has no `host`. */
const isInitial = (outcome: LayeredCounterexample): boolean =>
  'host' in outcome && outcome.before === undefined;

/** Shows a reachable violation if a short search finds one, and otherwise the counterexample to induction, if any. */
export async function explainFailedProof(
  claim: ServiceClaim,
  variant: Variant,
  outcome: FailedOutcome,
): Promise<{ readonly outcome: FailedOutcome; readonly counterexample?: ServiceCounterexample }> {
  const { system } = claim;
  const title = `${system.name}, ${variant.subject.name}`;
  const isCounterexample = outcome.verdict === 'counterexample';
  const obligation = isCounterexample ? outcome : outcome.obligation;
  // An initial state is known to be reachable. Of the undecided outcomes, only `unproved` suggests a violation.
  const isSearched = isCounterexample ? !isInitial(outcome) : outcome.cause === 'unproved';
  let total = NO_SEARCH;
  for (const hosts of isSearched ? claim.sizes : []) {
    const sized = `${title}, ${plural(hosts, 'host')}`;
    const { search, reached } = await searchAfterFailure(
      () => searchReachable(system, { ...variant.campaignOptions, hosts }, claim.search),
      (each) => each.failure && explainReachable(system, sized, each, each.failure),
    );
    total = together(total, search);
    if (reached === undefined) continue;
    const failed = obligation
      ? [...section('The proof fails:', formatObligation(system.name, obligation)), '']
      : [];
    const text = [...failed, reached.text].join('\n');
    return { outcome, counterexample: { ...reached, hosts, text } };
  }
  return isCounterexample
    ? { outcome, counterexample: explainUnreached(claim, title, outcome, total) }
    : { outcome: withSearchError(outcome, total) };
}

function explainUnreached(
  claim: ServiceClaim,
  title: string,
  outcome: LayeredCounterexample,
  search: Reachability,
): ServiceCounterexample {
  const failed = ['', ...formatObligation(claim.system.name, outcome), ''];
  if ('callee' in outcome) {
    const verdict = `COUNTEREXAMPLE to a contract: ${title}.`;
    const errors = search.error === undefined ? [] : [search.error];
    const text = [...formatCall(outcome), ...failed, verdict, ...errors, CONTRACT_ADVICE].join(
      '\n',
    );
    return {
      ...search,
      // A call involves no hosts, so the first searched number is reported.
      hosts: claim.sizes[0] as number,
      isReachable: search.exploredViolation !== undefined,
      text,
    };
  }
  const verdict = isInitial(outcome)
    ? [`COUNTEREXAMPLE: ${title}: an initial state has this violation.`, WRONG]
    : [`COUNTEREXAMPLE to induction: ${title}.`, ...adviceFor(search)];
  return {
    ...search,
    hosts: outcome.hosts.length,
    isReachable: isInitial(outcome) || search.exploredViolation !== undefined,
    record: recordOfStep(claim.system.name, outcome),
    text: [...formatStep(outcome), ...failed, ...verdict].join('\n'),
  };
}

const LIVENESS_ADVICE = [
  'The state may be unreachable, and the protocol may make progress in another way.',
  'If no host can be in this state, cite more of the safety proof in `using`, or add an invariant before this line.',
];

export function explainLiveness(
  { system }: ServiceClaim,
  { subject }: Variant,
  outcome: LivenessCounterexample,
): ServiceCounterexample {
  const { hosts, host, live, constants, disabled, part, after } = outcome;
  const text = [
    ...section('The premises of the line hold in this state (without empty parts):', [
      ...formatState(outcome),
      `live: ${live.join(', ')}`,
      ...outline('constants of the proof', constants),
      ...(after === undefined ? formatInput(outcome) : []),
    ]),
    ...section(
      `\nThe real code of ${part} ran on ${nameOf(hosts, host)}:`,
      after === undefined ? [] : formatEffects(outcome),
    ),
    ...section(
      `\nThe real guards ran on ${nameOf(hosts, host)}, and these clauses are false:`,
      Object.entries(disabled).map(([action, clause]) => `${action}: ${clause}`),
    ),
    '',
    ...formatObligation(system.name, outcome),
    '',
    `COUNTEREXAMPLE to the proof of liveness: ${system.name}, ${subject.name}.`,
    ...LIVENESS_ADVICE,
  ].join('\n');
  // Without `after`, the obligation is about one state. It is recorded as an initial state, without a step.
  const shown =
    after === undefined ? { ...outcome, before: undefined, after: outcome.before } : outcome;
  return {
    ...NO_SEARCH,
    hosts: hosts.length,
    isReachable: false,
    record: recordOfStep(system.name, shown),
    text,
  };
}

const together = (earlier: Reachability, later: Reachability): Reachability => ({
  states: earlier.states + later.states,
  behaviours: earlier.behaviours + later.behaviours,
  failure: later.failure,
  exploredViolation: earlier.exploredViolation ?? later.exploredViolation,
  isExhaustive: false,
  error: earlier.error ?? later.error,
});

const located = (location: string | undefined): string =>
  location === undefined ? '' : ` (${relative('.', location)})`;

/** A proof only refers to a numbered invariant, such as `L4`. This finds its statement. */
function locateNumbered(system: string, condition: string): string | undefined {
  if (!/^[A-Z]\d+$/.test(condition)) return undefined;
  for (const source of loadedSources(system)) {
    const line = source.lines.findIndex((each) => each.trimStart().startsWith(`${condition}:`));
    if (source.isOwn && line >= 0) return join(ROOT, formatLocation({ source, line }));
  }
  return undefined;
}

function formatGuards(system: string, actions: readonly string[]): readonly string[] {
  const sources = loadedSources(system);
  return actions.map((action) => {
    const found = findAction(sources, action);
    return `  in the guard of ${action}${located(found && join(ROOT, formatLocation(found)))}`;
  });
}

export function formatObligation(system: string, failed: FailedObligation): readonly string[] {
  const { condition, conditionLocation, part, partLocation, guards, within = [] } = failed;
  return [
    ...within.map((sentence, depth) => (depth === 0 ? `Theorem: ${sentence}` : `› ${sentence}`)),
    `✗ ${condition}${located(locateNumbered(system, condition) ?? conditionLocation)}`,
    ...(guards ? formatGuards(system, guards) : [`  in ${part}${located(partLocation)}`]),
  ];
}

function formatPacket(prefix: string, { msg }: Packet<unknown>): readonly string[] {
  const lines = outline(prefix, msg);
  return lines.length > 0 ? lines : [prefix];
}

function formatCall(counterexample: CallCounterexample): readonly string[] {
  const { callee, args, result } = counterexample;
  return section(`The real code of ${callee} ran, with arguments that satisfy its precondition:`, [
    ...args.flatMap((arg, index) => outlineWhole(`argument ${index + 1}`, arg)),
    ...('result' in counterexample ? outlineWhole('result', result) : ['throws']),
  ]);
}

function formatState(counterexample: StepCounterexample): readonly string[] {
  const { hosts, host, settings, history, before, after } = counterexample;
  return [
    `hosts: ${hosts.map(displayNames(hosts)).join(', ')}`,
    ...outline('settings', settings),
    ...outlineChanges(settings, counterexample.hostSettings, `on ${nameOf(hosts, host)}, settings`),
    ...outline('history', history),
    ...outline(`state of ${nameOf(hosts, host)}`, before ?? after, OMITTED_FIELDS),
  ];
}

function formatStep(counterexample: StepCounterexample): readonly string[] {
  const { hosts, host, before, part } = counterexample;
  const state = formatState(counterexample);
  if (before === undefined)
    return section('This is an initial state (without empty parts):', state);
  return [
    ...section('The premises of the proof hold in this state (without empty parts):', state),
    '',
    ...section(
      `The real code of ${part} ran on ${nameOf(hosts, host)}:`,
      formatEffects(counterexample),
    ),
  ];
}

const nameOf = (hosts: readonly string[], name: string): string =>
  hosts.includes(name) ? displayNames(hosts)(name) : `${name} (not a host)`;

function formatInput(counterexample: StepCounterexample): readonly string[] {
  const { hosts, packet, now, choice } = counterexample;
  const { hostSettings, restartSettings = hostSettings } = counterexample;
  return [
    ...outlineChanges(hostSettings, restartSettings, 'settings'),
    ...(packet ? formatPacket(`receives from ${nameOf(hosts, packet.src)}`, packet) : []),
    ...outline('clock', now),
    ...outline('choice', choice),
  ];
}

function formatEffects(counterexample: StepCounterexample): readonly string[] {
  const { hosts, history, before, after, sends, nextHistory } = counterexample;
  const input = formatInput(counterexample);
  if (after === undefined) return [...input, 'throws'];
  const effects = [
    ...outlineChanges(before, after, 'state'),
    ...outlineChanges(history, nextHistory ?? history, 'history'),
    ...sends.flatMap((sent) => formatPacket(`sends to ${nameOf(hosts, sent.dst)}`, sent)),
  ];
  return [...input, ...(effects.length > 0 ? effects : ['changes nothing, and sends nothing'])];
}

/** The states of the other hosts are not part of a counterexample, so they are empty. */
function recordOfStep(system: string, counterexample: StepCounterexample): BehaviourRecord {
  const { hosts, host, history, before, after, nextHistory = history, condition } = counterexample;
  const stateWith = (state: unknown, ghost: unknown): ConcreteState => ({
    hosts: hosts.map((name) => (name === host ? (dataOf(state ?? {}) as Fields) : {})),
    ghost: dataOf(ghost),
    packets: [],
  });
  const step = {
    host: hosts.indexOf(host),
    action: counterexample.part,
    packet: counterexample.packet as AnyPacket | undefined,
    chose: counterexample.choice === undefined ? [] : [counterexample.choice],
    sends: counterexample.sends as readonly AnyPacket[],
    after: stateWith(after ?? before, nextHistory),
  };
  return recordOf(system, hosts, {
    verdict: 'counterexample',
    condition,
    violation: { failed: condition },
    state: stateWith(before ?? after, history),
    ...(before !== undefined && { step }),
  });
}
