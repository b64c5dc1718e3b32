/** # Reports of the induction check */

import { showCount } from '../../impl/support/counts.ts';
import { formatBoundary } from '../../refinement/framework/violation.ts';
import { show } from '../../spec/framework/difference.ts';
import type { Packet } from '../../spec/framework/environment.ts';
import { explain } from '../../spec/framework/verdict.ts';
import { displayNames } from '../record/displayNames.ts';
import { diffFields } from '../simulator/hosts/stateChange.ts';
import { type InductionEvent, isHostStep } from './event.ts';
import type { InductionModel } from './model.ts';
import type { InductionFindings, ModelCounterexample } from './search.ts';
import type { Support } from './supportingInvariants.ts';

const MAX_VALUE_LENGTH = 1_000;

/** Formats the numbers of states and steps that were tried. */
export function formatStatistics<State, Message, Ghost, Spec>(
  models: readonly InductionModel<State, Message, Ghost, Spec>[],
  findings: Omit<InductionFindings<State, Message>, 'counterexamples'>,
  seconds: number,
): readonly string[] {
  const { states, distinct, steps, changing, actions, packets } = findings;
  const taken = Object.entries(actions).sort(([, a], [, b]) => b.changing - a.changing);
  const names = models.flatMap(({ refinement }) =>
    refinement.protocol.actions.map(({ name }) => name),
  );
  const neverTried = [...new Set(names)].filter((name) => actions[name] === undefined);
  const width = Math.max(0, ...taken.map(([name]) => name.length));
  const digits = showCount(steps).length;
  return [
    `${showCount(states)} states (${showCount(distinct)} different) and ${showCount(steps)} steps from them, of`
      + ` which ${showCount(changing)} changed something, in ${seconds.toFixed(1)} s.`,
    `Small systems: ${models.map(({ name }) => name).join('; ')}.`,
    ...[models[0]?.failureModel ?? []].flat(),
    `A state has ${(packets / Math.max(1, states)).toFixed(0)} packets.`,
    'Steps that changed something, of those tried, by action:',
    ...taken.map(
      ([name, counts]) =>
        `  ${name.padEnd(width)}  ${showCount(counts.changing).padStart(digits)} of`
        + ` ${showCount(counts.tried).padStart(digits)}`,
    ),
    ...(neverTried.length === 0 ? [] : [`  never: ${neverTried.join(', ')}`]),
  ];
}

/** Formats the state, the event, and the invariant that no longer holds. */
export function formatCounterexample<State, Message, Ghost, Spec>(
  models: readonly InductionModel<State, Message, Ghost, Spec>[],
  {
    model,
    counterexample: { state, event, invariant, violation },
  }: ModelCounterexample<State, Message>,
): readonly string[] {
  const { name, refinement } = models[model] as InductionModel<State, Message, Ghost, Spec>;
  const { protocol } = refinement;
  const rename = displayNames(protocol.hosts);
  const formatPacket = ({ src, dst, msg }: Packet<Message>): string =>
    rename(`${src} → ${dst}: ${protocol.describe(msg)}`);
  const formatEvent = (event: InductionEvent<State, Message>): string => {
    if (!isHostStep(event)) return `${event.action} ${formatPacket(event.packet)}`;
    const { host, action, packet, now, choice } = event;
    return [
      `${rename(protocol.hosts[host] ?? '')} takes ${action}`,
      ...(packet === undefined ? [] : [`on ${formatPacket(packet)}`]),
      ...(isEmptyChoice(choice) ? [] : [`choosing ${show(choice, MAX_VALUE_LENGTH)}`]),
      ...(now === undefined ? [] : [`at ${now}`]),
    ].join(' ');
  };
  const hosts = protocol.hosts.flatMap((me, host) => {
    const differences = diffFields(protocol.init(me), state.hosts[host]);
    return differences.length === 0
      ? [`${rename(me)} is in its initial state`]
      : differences.map(({ path, to }) => `${rename(me)}${path} = ${show(to, MAX_VALUE_LENGTH)}`);
  });
  return [
    `COUNTEREXAMPLE to induction, with ${name}:`,
    'In this state every invariant of the hypothesis holds:',
    ...hosts.map((line) => `  ${line}`),
    state.sent.length === 0 ? '  nothing has been sent' : '  sent:',
    ...state.sent.map((packet) => `    ${formatPacket(packet)}`),
    `Then ${formatEvent(event)}, and ${formatBoundary(invariant)} no longer holds:`,
    explain(violation, '  '),
  ];
}

/** The choice of a deterministic handler is an empty list. */
const isEmptyChoice = (choice: unknown): boolean =>
  choice === undefined || (Array.isArray(choice) && choice.length === 0);

/** Formats an invariant's supporting invariants on one line. */
export function formatSupport<State, Message>({
  invariant,
  needs,
  remaining,
  states,
  steps,
}: Support<State, Message>): string {
  const others =
    needs.length === 0
      ? 'on its own'
      : `with ${needs.map((each) => formatBoundary(each)).join(' ')}`;
  const tried = `${showCount(states)} states, ${showCount(steps)} steps`;
  return remaining === undefined
    ? `${formatBoundary(invariant).padEnd(4)} is preserved ${others} (${tried})`
    : `${formatBoundary(invariant).padEnd(4)} is NOT preserved even with all other invariants`;
}
