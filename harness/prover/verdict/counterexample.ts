/** # A counterexample of the prover, as text and as a record for the other views */
import { plural, showCount } from '../../../impl/support/counts.ts';
import { describe } from '../../../protocol/framework/described/handlerProtocol.ts';
import { show } from '../../../spec/framework/difference.ts';
import { equal } from '../../../spec/framework/equal.ts';
import { explain } from '../../../spec/framework/verdict.ts';
import type { CampaignFailure } from '../../campaign/behaviour/failure.ts';
import { explainFailure } from '../../campaign/counterexamples/explainFailure.ts';
import {
  findAction,
  findClause,
  formatLocation,
  loadedSources,
} from '../../campaign/counterexamples/sourceLocation.ts';
import { formatStepTable } from '../../campaign/report.ts';
import { campaignAt, type System } from '../../models/system.ts';
import { truncatedChanges } from '../../record/describedStates.ts';
import { displayNames, withDisplayNames } from '../../record/displayNames.ts';
import type { BehaviourRecord, RecordedStep } from '../../record/record.ts';
import { transcriptOf } from '../../record/transcript.ts';
import type { Counterexample } from '../proof/outcome.ts';
import { type ConcreteState, type ConcreteStep, FORGE } from '../systems/subject.ts';
import type { Claim, Configuration } from './claim.ts';
import type { Reachability } from './reachability.ts';

export interface ExplainedCounterexample extends Reachability {
  /** True if a violation is known to be reachable. */
  readonly isReachable: boolean;
  readonly text: string;
  /** Absent if it is no behaviour, but a call of one function. */
  readonly record?: BehaviourRecord;
}

const MAX_VALUE_LENGTH = 2_000;

const STRANGER_HINT = 'Strangers may send any message, so a condition on packets must check `src`.';
const CLIENT_HINT =
  'Clients may send any message of `clients.sends`, not only what `request` returns, so handlers must check it.';
const MISSING =
  'If it is, an invariant is missing: add one that excludes it. Otherwise the system is wrong.';
const UNREACHABLE =
  'No behaviour takes this step, so an invariant is missing: add one that excludes its state.';
export const WRONG =
  'The system is wrong, or the violated condition is. No further invariant can help.';

/** Shows the violation that a search has reached, if it has. */
export function explainSearch(
  { system }: Claim,
  configuration: Configuration,
  search: Reachability,
): ExplainedCounterexample | undefined {
  const title = `${system.name}, ${configuration.name}`;
  if (search.failure !== undefined) return explainReachable(system, title, search, search.failure);
  if (search.exploredViolation === undefined) return undefined;
  const verdict = `COUNTEREXAMPLE: ${title}: the explorer, whose timers fire at any time, reaches this violation.`;
  return {
    ...search,
    isReachable: true,
    text: [search.exploredViolation, '', verdict, WRONG].join('\n'),
  };
}

/** Shows a counterexample to induction, after a search that has found no violation. */
export function explainCounterexample(
  claim: Claim,
  configuration: Configuration,
  hosts: readonly string[],
  counterexample: Counterexample,
  search: Reachability,
): ExplainedCounterexample {
  const { state, step, violation } = counterexample;
  const title = `${claim.system.name}, ${configuration.name}`;
  const { strangers } = claim.compiled;
  const record = recordOf(
    claim.system.name,
    hosts,
    counterexample,
    search.isExhaustive ? UNREACHABLE : undefined,
    strangers ? 'stranger' : 'client',
  );
  const rename = displayNames(hosts);
  const lines = [
    step ? 'All invariants hold in this state:' : 'This is an initial state:',
    ...hosts.map(
      (name, index) => `  ${rename(name)}: ${show(state.hosts[index], MAX_VALUE_LENGTH)}`,
    ),
    ...formatEnvironment(state).map((line) => `  ${rename(line)}`),
    '',
    ...(step ? [formatStepTable(transcriptOf(withDisplayNames(record))), ''] : []),
    explain(violation, '  '),
    ...formatLocations(claim.system.name, counterexample),
    '',
    ...(step
      ? [`COUNTEREXAMPLE to induction: ${title}.`, ...adviceFor(search)]
      : [`COUNTEREXAMPLE: ${title}: an initial state has this violation.`, WRONG]),
    ...(strangers && step?.action === FORGE ? [STRANGER_HINT] : []),
    ...(!strangers && step?.packet && !hosts.includes(step.packet.src) ? [CLIENT_HINT] : []),
    ...(step && claim.timedActions.includes(step.action)
      ? [
          `The proof lets timers fire at any time. If ${step.action} relies on its delay, it must check the state instead.`,
        ]
      : []),
  ];
  return { ...search, isReachable: !step, record, text: lines.join('\n') };
}

export function explainReachable(
  system: System,
  title: string,
  search: Reachability,
  failure: CampaignFailure,
): ExplainedCounterexample {
  const { text, record } = explainFailure(campaignAt(system, 'protocol'), failure, false, true);
  const verdict = `COUNTEREXAMPLE: ${title}: this violation is reachable.`;
  return { ...search, isReachable: true, record, text: [text, '', verdict, WRONG].join('\n') };
}

export const counterexampleJson = (
  { failure, isReachable, text, error }: ExplainedCounterexample,
  condition: string | undefined,
) => ({
  verdict: 'counterexample',
  condition: failure?.refusal.clause ?? condition,
  reachability: isReachable ? 'reachable' : 'unknown',
  counterexample: text.split('\n'),
  ...(error !== undefined && { searchErrors: [error] }),
});

export function adviceFor({
  states,
  behaviours,
  exploredViolation,
  isExhaustive,
  error,
}: Reachability): readonly string[] {
  if (exploredViolation !== undefined)
    return [
      '`ironfleet explore`, whose timers fire at any time, reaches a violation. No further invariant can help.',
    ];
  if (error !== undefined) return [error, 'The state may be unreachable.', MISSING];
  if (isExhaustive)
    return [`A complete search of ${plural(states, 'state')} found no violation.`, UNREACHABLE];
  const explored = states > 0 ? `${showCount(states)} explored states and ` : '';
  return [
    `The state may be unreachable: ${explored}${plural(behaviours, 'random behaviour')} had no violation.`,
    MISSING,
  ];
}

const formatEnvironment = ({ ghost, view, packets }: ConcreteState): readonly string[] => [
  ...(ghost === undefined ? [] : [`ghost: ${show(ghost, MAX_VALUE_LENGTH)}`]),
  ...(view === undefined ? [] : [`view: ${show(view, MAX_VALUE_LENGTH)}`]),
  ...packets.map(({ src, dst, msg }) => `in flight: ${describe(msg)} from ${src} to ${dst}`),
];

function formatLocations(system: string, { step, violation }: Counterexample): readonly string[] {
  const sources = loadedSources(system);
  const action = step && findAction(sources, step.action);
  const clause = findClause(sources, violation);
  return [
    ...(action ? [`  ${step?.action} in the protocol: ${formatLocation(action)}`] : []),
    ...(clause ? [`  clause: ${formatLocation(clause)}`] : []),
  ];
}

/** The views show the fields of a host that has the form of a described one. */
const hostIn = ({ hosts }: ConcreteState, index: number) => ({ state: hosts[index], timers: {} });

const hostStep = (before: ConcreteState, { host, action, chose, after }: ConcreteStep) => ({
  participant: host,
  action,
  chose: chose.length > 0 ? chose : undefined,
  before: hostIn(before, host),
  after: hostIn(after, host),
  ghost: truncatedChanges({ ghost: before.ghost }, { ghost: after.ghost }),
});

export function recordOf(
  system: string,
  hosts: readonly string[],
  { state, step, violation }: Counterexample,
  advice = `The state before it may be unreachable.\n${MISSING}`,
  externalSender: 'client' | 'stranger' = 'stranger',
): BehaviourRecord {
  const forged = step?.action === FORGE ? step.packet : undefined;
  const received = forged ? undefined : step?.packet;
  const isInFlight = state.packets.some((packet) => equal(packet, received));
  const earlier = received && !isInFlight ? [...state.packets, received] : state.packets;
  const sends = forged ? [forged] : (step?.sends ?? []);
  const packets = [...earlier, ...sends];
  const names = [...new Set([...hosts, ...packets.map(({ src }) => src)])];
  const recorded: RecordedStep | undefined = step && {
    ...(forged ? { participant: names.indexOf(forged.src) } : hostStep(state, step)),
    number: 0,
    received: received && earlier.findIndex((packet) => equal(packet, received)),
    sent: sends.map((_, index) => earlier.length + index),
    dependsOn: [],
  };
  const [heading, ...note] = step
    ? ['The step violates:', advice]
    : ['The initial state violates:'];
  return {
    system,
    level: 'protocol',
    source: 'prover',
    faults: [],
    omitted: 0,
    initial: { state: undefined, text: '' },
    participants: names.map((name, index) =>
      index < hosts.length
        ? { name, kind: 'host', initial: hostIn(state, index) }
        : { name, kind: externalSender },
    ),
    steps: recorded ? [recorded] : [],
    packets: packets.map(({ src, dst, msg }, index) => ({
      from: names.indexOf(src),
      to: names.includes(dst) ? names.indexOf(dst) : dst,
      message: msg,
      text: describe(msg),
      sentBy: index < earlier.length ? undefined : 0,
      receivedBy: index === recorded?.received ? [0] : [],
    })),
    violation: {
      step: recorded?.number,
      reason: violation,
      message: [heading, explain(violation, '  '), ...note, ...formatEnvironment(state)].join('\n'),
    },
  };
}
