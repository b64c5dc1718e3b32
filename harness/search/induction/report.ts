/**
 * # What a search for counterexamples has to say
 */
import { showCount } from '../../../impl/commandLine/counts.ts';
import { show } from '../../../spec/framework/difference.ts';
import type { Packet } from '../../../spec/framework/environment.ts';
import { explain } from '../../../spec/framework/verdict.ts';
import { diffFields } from '../../simulation/stateChange.ts';
import { type Event, isAct } from './event.ts';
import type { Model } from './model.ts';
import type { Findings, Found } from './search.ts';
import type { Support } from './supportingInvariants.ts';

/** How long a value may be, in characters. */
const WIDTH = 1_000;

/** How many states and steps there were. */
export function figures<State, Message, Ghost, Spec>(
  models: readonly Model<State, Message, Ghost, Spec>[],
  found: Omit<Findings<State, Message>, 'counterexamples'>,
  seconds: number,
): readonly string[] {
  const { states, distinct, steps, changing, actions, packets } = found;
  const taken = Object.entries(actions).sort(([, a], [, b]) => b.changing - a.changing);
  const names = models.flatMap(({ refinement }) =>
    refinement.protocol.actions.map(({ name }) => name),
  );
  const never = [...new Set(names)].filter((name) => actions[name] === undefined);
  const width = Math.max(0, ...taken.map(([name]) => name.length));
  const digits = showCount(steps).length;
  return [
    `${showCount(states)} states (${showCount(distinct)} different) and ${showCount(steps)} steps from them, of`
      + ` which ${showCount(changing)} changed something, in ${seconds.toFixed(1)} s.`,
    `Small systems: ${models.map(({ name }) => name).join('; ')}.`,
    `A state has ${(packets / Math.max(1, states)).toFixed(0)} packets.`,
    'Steps that changed something, of those tried, by action:',
    ...taken.map(
      ([name, counts]) =>
        `  ${name.padEnd(width)}  ${showCount(counts.changing).padStart(digits)} of`
        + ` ${showCount(counts.tried).padStart(digits)}`,
    ),
    ...(never.length === 0 ? [] : [`  never: ${never.join(', ')}`]),
  ];
}

/** A counterexample: the state, what happens in it, and what no longer holds. */
export function tellFound<State, Message, Ghost, Spec>(
  models: readonly Model<State, Message, Ghost, Spec>[],
  { model, counterexample: { state, event, law, refusal } }: Found<State, Message>,
): readonly string[] {
  const { name, refinement } = models[model] as Model<State, Message, Ghost, Spec>;
  const { protocol } = refinement;
  const tellPacket = ({ src, dst, msg }: Packet<Message>): string =>
    `${src} → ${dst}: ${protocol.describe(msg)}`;
  const tellEvent = (event: Event<State, Message>): string => {
    if (!isAct(event)) return `${event.action} ${tellPacket(event.packet)}`;
    const { host, action, packet, now, choice } = event;
    return [
      `${protocol.hosts[host]} takes ${action}`,
      ...(packet === undefined ? [] : [`on ${tellPacket(packet)}`]),
      ...(isNothing(choice) ? [] : [`choosing ${show(choice, WIDTH)}`]),
      ...(now === undefined ? [] : [`at ${now}`]),
    ].join(' ');
  };
  const hosts = protocol.hosts.flatMap((me, host) => {
    const told = diffFields(protocol.init(me), state.hosts[host]);
    return told.length === 0
      ? [`${me} as at the beginning`]
      : told.map(({ path, to }) => `${me}${path} = ${show(to, WIDTH)}`);
  });
  return [
    `COUNTEREXAMPLE to induction, with ${name}:`,
    'In this state every invariant of the hypothesis holds:',
    ...hosts.map((line) => `  ${line}`),
    state.sent.length === 0 ? '  nothing has been sent' : '  sent:',
    ...state.sent.map((packet) => `    ${tellPacket(packet)}`),
    `Then ${tellEvent(event)}, and ${law} no longer holds:`,
    explain(refusal, '  '),
  ];
}

/** Handlers that leave nothing open choose an empty list. */
const isNothing = (choice: unknown): boolean =>
  choice === undefined || (Array.isArray(choice) && choice.length === 0);

/** What an invariant needs, in a line. */
export function tellSupport<State, Message>({
  law,
  needs,
  remaining,
  states,
  steps,
}: Support<State, Message>): string {
  const others = needs.length === 0 ? 'on its own' : `with ${needs.join(' ')}`;
  const tried = `${showCount(states)} states, ${showCount(steps)} steps`;
  return remaining === undefined
    ? `${law.padEnd(4)} is preserved ${others} (${tried})`
    : `${law.padEnd(4)} is NOT preserved even with all other invariants`;
}
