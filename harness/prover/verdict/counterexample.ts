/** # A counterexample of the prover, as text and as a record for the other views */
import { plural, showCount } from '../../../impl/commandLine/counts.ts';
import { describe } from '../../../protocol/framework/described/handlerProtocol.ts';
import { show } from '../../../spec/framework/difference.ts';
import type { Packet } from '../../../spec/framework/environment.ts';
import { equal } from '../../../spec/framework/equal.ts';
import type { AnyMessage } from '../../../spec/framework/support/messages.ts';
import { explain } from '../../../spec/framework/verdict.ts';
import type { BehaviourRecord, RecordedStep } from '../../evidence/record/record.ts';
import { transcriptOf } from '../../evidence/record/transcript.ts';
import { explainFailure } from '../../search/campaign/counterexamples/explainFailure.ts';
import {
  findAction,
  findClause,
  formatLocation,
  loadedSources,
} from '../../search/campaign/counterexamples/sourceLocation.ts';
import { formatStepTable } from '../../search/campaign/report.ts';
import { campaignAt } from '../../system/system.ts';
import type { Counterexample } from '../proof/outcome.ts';
import type { ConcreteState } from '../systems/subject.ts';
import type { Claim, Configuration } from './claim.ts';
import { type Reachability, searchReachable } from './reachability.ts';

export interface ExplainedCounterexample extends Reachability {
  /** True if a violation is known to be reachable. */
  readonly isReachable: boolean;
  readonly text: string;
  readonly record: BehaviourRecord;
}

const MAX_VALUE_LENGTH = 2_000;

const WRONG = 'The system is wrong, or the violated condition is. No further invariant can help.';

/** Shows a reachable violation if a short search finds one, and otherwise the counterexample to induction. */
export async function explainCounterexample(
  claim: Claim,
  configuration: Configuration,
  hosts: readonly string[],
  counterexample: Counterexample,
): Promise<ExplainedCounterexample> {
  const { state, step, violation } = counterexample;
  const title = `${claim.system.name}, ${configuration.name}`;
  const search = step ? await searchReachable(claim, configuration) : NO_SEARCH;
  if (search.failure !== undefined) {
    const { text, record } = explainFailure(
      campaignAt(claim.system, 'protocol'),
      search.failure,
      false,
      true,
    );
    const verdict = `COUNTEREXAMPLE: ${title}: this violation is reachable.`;
    return { ...search, isReachable: true, record, text: [text, '', verdict, WRONG].join('\n') };
  }
  const record = recordOf(claim.system.name, hosts, counterexample);
  const lines = [
    step ? 'All invariants hold in this state:' : 'This is an initial state:',
    ...hosts.map((name, index) => `  ${name}: ${show(state.hosts[index], MAX_VALUE_LENGTH)}`),
    ...formatEnvironment(state).map((line) => `  ${line}`),
    '',
    ...(step ? [formatStepTable(transcriptOf(record)), ''] : []),
    explain(violation, '  '),
    ...formatLocations(claim.system.name, counterexample),
    '',
    ...(step
      ? [`COUNTEREXAMPLE to induction: ${title}.`, ...adviceFor(search)]
      : [`COUNTEREXAMPLE: ${title}: an initial state has this violation.`, WRONG]),
    ...(step && claim.timedActions.includes(step.action)
      ? [
          `The proof lets timers fire at any time, so the handler of ${step.action} must check the state itself.`,
        ]
      : []),
  ];
  return { ...search, isReachable: !step || search.isOnlyExplored, record, text: lines.join('\n') };
}

const NO_SEARCH: Reachability = {
  states: 0,
  behaviours: 0,
  failure: undefined,
  isOnlyExplored: false,
};

const adviceFor = ({ states, behaviours, isOnlyExplored }: Reachability): readonly string[] =>
  isOnlyExplored
    ? [
        '`ironfleet explore`, whose timers fire at any time, reaches a violation. No further invariant can help.',
      ]
    : [
        `The state may be unreachable: ${states > 0 ? `${showCount(states)} explored states and ` : ''}${plural(behaviours, 'random behaviour')} had no violation.`,
        'If it is, an invariant is missing: add one that excludes it. Otherwise the system is wrong.',
      ];

const formatEnvironment = ({ ghost, packets }: ConcreteState): readonly string[] => [
  ...(ghost === undefined ? [] : [`ghost: ${show(ghost, MAX_VALUE_LENGTH)}`]),
  ...packets.map(({ src, dst, msg }) => `in flight: ${describe(msg)} from ${src} to ${dst}`),
];

function formatLocations(system: string, { step, violation }: Counterexample): readonly string[] {
  const sources = loadedSources(system);
  const [action, clause] = [
    step && findAction(sources, step.action),
    findClause(sources, violation),
  ];
  return [
    ...(action ? [`  ${step?.action} in the protocol: ${formatLocation(action)}`] : []),
    ...(clause ? [`  clause: ${formatLocation(clause)}`] : []),
  ];
}

function recordOf(
  system: string,
  hosts: readonly string[],
  { state, step, violation }: Counterexample,
): BehaviourRecord {
  const received = step?.packet;
  const earlier: readonly Packet<AnyMessage>[] = [
    ...(received ? [received] : []),
    ...state.packets.filter((packet) => !equal(packet, received)),
  ];
  const names = [...new Set([...hosts, ...earlier.map(({ src }) => src)])];
  // The views show the fields of a host that has the form of a described one.
  const hostIn = ({ hosts: states }: ConcreteState, index: number) => ({
    state: states[index],
    timers: {},
  });
  const recorded: RecordedStep | undefined = step && {
    ...{ participant: step.host, number: 0, action: step.action, dependsOn: [] },
    ...{ before: hostIn(state, step.host), after: hostIn(step.after, step.host) },
    chose: step.chose.length > 0 ? step.chose : undefined,
    received: received && 0,
    sent: step.sends.map((_, index) => earlier.length + index),
  };
  const [heading, ...note] = step
    ? ['The step violates:', 'The state before it may be unreachable.']
    : ['The initial state violates:'];
  return {
    ...{ system, level: 'protocol', source: 'prover', faults: [], omitted: 0 },
    initial: { state: state.ghost, text: '' },
    participants: names.map((name, index) =>
      index < hosts.length
        ? { name, kind: 'host', initial: hostIn(state, index) }
        : { name, kind: 'stranger' },
    ),
    steps: recorded ? [recorded] : [],
    packets: [...earlier, ...(step?.sends ?? [])].map(({ src, dst, msg }, index) => ({
      from: names.indexOf(src),
      to: names.includes(dst) ? names.indexOf(dst) : dst,
      message: msg,
      text: describe(msg),
      sentBy: index < earlier.length ? undefined : 0,
      receivedBy: index === recorded?.received ? [0] : [],
    })),
    refusal: {
      step: recorded?.number,
      refusal: violation,
      message: [heading, explain(violation, '  '), ...note, ...formatEnvironment(state)].join('\n'),
    },
  };
}
