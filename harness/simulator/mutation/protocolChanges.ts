/**
 * # Combinators for mutating a protocol
 *
 * They replace the guard or step of named actions, or the state that survives a restart. A protocol with one deliberate
 * bug shows whether a checker detects it. Every service lists such mutations in its folder under `harness/services`.
 * For example, `editsState('grant', () => ({ held: true }))` is a host that keeps the lock when it grants it.
 */
import type { Action, PacketAction, Protocol, Step } from '../../../protocol/framework/action.ts';
import type { Packet } from '../../../spec/framework/environment.ts';
import { assuming, type Verdict } from '../../../spec/framework/verdict.ts';

/** A protocol with its type parameters erased. */
export interface AnyProtocol
  extends Pick<
    Protocol<unknown, unknown>,
    'name' | 'hosts' | 'actions' | 'init' | 'describe' | 'mayRestart' | 'failureModel'
  > {
  restart?(state: unknown): unknown;
  /** The mistake that `--wrong` has planted, for reports. */
  readonly mistake?: PlantedMistake;
}

export interface PlantedMistake {
  readonly name: string;
  correctProtocol(): AnyProtocol;
}

export type ProtocolChange<State, Message> = (
  protocol: Protocol<State, Message>,
) => Protocol<State, Message>;

interface ChangeMethod {
  change(protocol: AnyProtocol): AnyProtocol;
}

/** A {@link ProtocolChange} with its types erased. */
export type AnyProtocolChange = ChangeMethod['change'];

/** The input of an action with or without a packet. */
interface Input<Message> {
  readonly now: number;
  readonly choice: unknown;
  readonly packet?: Packet<Message>;
}

interface ActionChange<State, Message> {
  /**
   * `original` is the unchanged guard's verdict. `originalGuard` re-evaluates it, optionally on another state and
   * input.
   */
  guard?(
    state: State,
    input: Input<Message>,
    original: Verdict,
    originalGuard: (other?: State, input?: Input<Message>) => Verdict,
  ): Verdict;
  /** `original` computes the unchanged step, optionally from another state and input. */
  step?(
    state: State,
    input: Input<Message>,
    original: (other?: State, input?: Input<Message>) => Step<State, Message>,
  ): Step<State, Message>;
}

/** Changes the guard or step of some actions. Here and below, `names` is a space-separated list of action names. */
export function changes<State, Message>(
  names: string,
  { guard, step }: ActionChange<State, Message>,
): ProtocolChange<State, Message> {
  const listed = names.split(' ');
  return (protocol) => {
    const change = (action: Action<State, Message>): Action<State, Message> => {
      if (!listed.includes(action.name)) return action;
      // The cast is safe: actions without a packet are called the same way, with no packet in their input.
      const original = action as PacketAction<State, Message>;
      const changed: typeof original = {
        ...original,
        ...(guard && {
          guard: (s, input) => {
            const originalGuard = (other = s, otherInput: Input<Message> = input) =>
              original.guard(other, otherInput as typeof input);
            return guard(s, input, originalGuard(), originalGuard);
          },
        }),
        ...(step && {
          step: (s, input) =>
            step(s, input, (other = s, otherInput: Input<Message> = input) =>
              original.step(other, otherInput as typeof input),
            ),
        }),
      };
      return changed as Action<State, Message>;
    };
    return { ...protocol, actions: protocol.actions.map(change) };
  };
}

/** Returns true if the change affects a step, the initial state or the restart, rather than only guards. */
export function changesSteps<State, Message>(
  change: ProtocolChange<State, Message>,
  protocol: Protocol<State, Message>,
): boolean {
  const { init, restart, actions } = change(protocol);
  return (
    init !== protocol.init
    || restart !== protocol.restart
    || actions.some(({ step }, index) => step !== protocol.actions[index]?.step)
  );
}

/** Replaces the guards with `holds`, which is also passed the original guard's result. */
export const editsGuard = <State, Message>(
  names: string,
  holds: (state: State, packet: Packet<Message> | undefined, wasEnabled: boolean) => boolean,
): ProtocolChange<State, Message> =>
  changes(names, {
    guard: (state, { packet }, original) =>
      holds(state, packet, original === undefined)
        ? undefined
        : { failed: 'the action is allowed' },
  });

/** Removes a clause from the guards. */
export const dropsClause = <State, Message>(
  names: string,
  clause: string,
): ProtocolChange<State, Message> =>
  changes(names, {
    guard: (_state, _input, original, originalGuard) =>
      original?.failed === clause ? assuming(clause, originalGuard) : original,
  });

/** Transforms the step that the actions take. */
export const editsStep = <State, Message>(
  names: string,
  change: (
    step: Step<State, Message>,
    before: State,
    packet: Packet<Message> | undefined,
  ) => Step<State, Message>,
): ProtocolChange<State, Message> =>
  changes(names, { step: (before, { packet }, original) => change(original(), before, packet) });

const withParts = <State>(state: State, parts: Partial<State>): State =>
  parts === state ? state : { ...state, ...parts };

/** Overwrites parts of the state after the actions. */
export const editsState = <State, Message>(
  names: string,
  change: (
    after: State,
    before: State,
    packet: Packet<Message> | undefined,
  ) => Partial<NoInfer<State>>,
): ProtocolChange<State, Message> =>
  editsStep(names, ({ state, sends }, before, packet) => ({
    state: withParts(state, change(state, before, packet)),
    sends,
  }));

/** Stops the actions from updating the listed parts of a role's state, or all of it if none are listed. */
export const skipsUpdate = <State, Message, Role extends keyof State = keyof State>(
  names: string,
  role: Role,
  ...parts: readonly (keyof NoInfer<State>[Role])[]
): ProtocolChange<State, Message> =>
  editsState(names, (after, before) => {
    const oldParts = parts.map((part) => [part, before[role][part]] as const);
    const state =
      parts.length === 0 ? before[role] : { ...after[role], ...Object.fromEntries(oldParts) };
    return { [role]: state } as unknown as Partial<State>;
  });

/** Disables the actions. */
export const disables = <State, Message>(names: string): ProtocolChange<State, Message> =>
  editsGuard(names, () => false);

type StateOverride<State, Message> = (
  state: State,
  packet: Packet<Message> | undefined,
) => Partial<NoInfer<State>>;

/** Computes the actions' steps from an overridden state. Fields that a step does not change keep their real values. */
export const stepMisreadsState = <State extends object, Message>(
  names: string,
  override: StateOverride<State, Message>,
): ProtocolChange<State, Message> =>
  changes(names, {
    step: (before, { packet }, original) => {
      const overridden = { ...before, ...override(before, packet) };
      const { state, sends } = original(overridden);
      return { state: undoOverride(state, overridden, before), sends };
    },
  });

/** Like {@link stepMisreadsState}, but the guards also see the overridden state. */
export const misreadsState = <State extends object, Message>(
  names: string,
  override: StateOverride<State, Message>,
): ProtocolChange<State, Message> =>
  both(
    stepMisreadsState(names, override),
    changes(names, {
      guard: (state, { packet }, _, originalGuard) =>
        originalGuard({ ...state, ...override(state, packet) }),
    }),
  );

/** Restores, recursively, every field that still has its overridden value. */
export function undoOverride<T extends object>(after: T, overridden: T, before: T): T {
  const entries = Object.entries(after).map(([name, value]) => {
    const [actual, assumed] = [before, overridden].map((all) => all[name as keyof T] as unknown);
    if (value === assumed) return [name, actual];
    const areRecords = [value, actual, assumed].every(
      (each) => typeof each === 'object' && each !== null && !(Symbol.iterator in each),
    );
    return [name, areRecords ? undoOverride(value, assumed as object, actual as object) : value];
  });
  return Object.fromEntries(entries) as T;
}

/** Transforms the packet that the actions receive. */
export const misreads = <State, Message>(
  names: string,
  change: (packet: Packet<Message>, state: State) => Partial<Packet<Message>>,
): ProtocolChange<State, Message> => {
  const changedInput = (state: State, { packet, ...input }: Input<Message>): Input<Message> =>
    packet === undefined ? input : { ...input, packet: { ...packet, ...change(packet, state) } };
  return changes(names, {
    guard: (state, input, _, originalGuard) => originalGuard(state, changedInput(state, input)),
    step: (state, input, original) => original(state, changedInput(state, input)),
  });
};

/** Transforms the messages that the actions send. */
export const editsSent = <State, Message>(
  names: string,
  change: (msg: Message, before: State, packet: Packet<Message> | undefined) => Message,
): ProtocolChange<State, Message> =>
  editsStep(names, (step, before, packet) => ({
    state: step.state,
    sends: step.sends.map((sent) => ({ ...sent, msg: change(sent.msg, before, packet) })),
  }));

/** Drops the messages that the actions send. */
export const dropsSent = <State, Message>(names: string): ProtocolChange<State, Message> =>
  editsStep(names, ({ state }) => ({ state, sends: [] }));

/** Overwrites parts of the state after a restart. Has no effect on a protocol without restarts. */
export const editsRestart =
  <State, Message>(
    change: (after: State, before: State) => Partial<NoInfer<State>>,
  ): ProtocolChange<State, Message> =>
  (protocol) => {
    const { restart } = protocol;
    if (restart === undefined) return protocol;
    return {
      ...protocol,
      restart: (before) => {
        const after = restart(before);
        return withParts(after, change(after, before));
      },
    };
  };

export const both =
  <State, Message>(
    first: ProtocolChange<State, Message>,
    second: ProtocolChange<State, Message>,
  ): ProtocolChange<State, Message> =>
  (protocol) =>
    second(first(protocol));
