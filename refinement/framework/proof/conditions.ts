/**
 * # Evaluating the conditions of a proof
 *
 * A proof (`layeredProof.ts`) consists of *tables* of named predicates, its *conditions*, on the history `h` of a
 * behaviour. The prover translates them into formulas. This module runs them on a concrete step instead, and returns
 * the first that is false. Campaigns use it, and the prover confirms its counterexamples with it.
 */
import type { EndPoint, Packet } from '../../../spec/framework/environment.ts';
import type { Conditions, GhostState, HostStep, LayeredProof } from './layeredProof.ts';
import type { Observed, stated, Types } from './statement.ts';

export type StatedProof = ReturnType<typeof stated<Observed<Types>, unknown, Types>>;

export const isStated = (proof: object): proof is StatedProof => 'statement' in proof;

type AnyGhost = GhostState<Observed<Types>, unknown, unknown>;

const NO_GHOST: AnyGhost = { initial: () => undefined, advance: () => undefined, invariants: {} };

export const ghostOf = ({ ghost }: StatedProof['abstraction']): AnyGhost => ghost ?? NO_GHOST;

type ProofTable =
  'rules' | 'lemmas' | 'invariants' | 'hostInvariants' | 'packetInvariants' | 'steps' | 'theorems';

/** A condition that is false, and the table that has it. */
export interface FalseCondition<Table = ProofTable> {
  readonly table: Table;
  readonly name: string;
}

export function firstFalse<const Table, Args extends readonly unknown[]>(
  table: Table,
  conditions: Conditions<Args> | undefined,
  ...args: Args
): FalseCondition<Table> | undefined {
  const [name] = Object.entries(conditions ?? {}).find(([, holds]) => !holds(...args)) ?? [];
  return name === undefined ? undefined : { table, name };
}

/** Checks what the proof of an action assumes before the step. `packet` is the received one, if a host has sent it. */
export const falsePremise = <History, Host, Message>(
  { lemmas, hostInvariants, packetInvariants }: LayeredProof<History, Host, Message>,
  h: History,
  host: Host,
  packet: Packet<Message> | undefined,
): FalseCondition | undefined =>
  firstFalse('lemmas', lemmas, h)
  ?? firstFalse('hostInvariants', hostInvariants, h, host)
  ?? (packet && firstFalse('packetInvariants', packetInvariants, h, packet));

/** Checks what the proof of an action must show for a step of the host `me`, which leads from `h` to `next`. */
export function falseGoal<History, Host, Message>(
  { rules, steps, hostInvariants, packetInvariants }: LayeredProof<History, Host, Message>,
  h: History,
  next: History,
  me: EndPoint,
  hostStep: HostStep<Host, Message>,
): FalseCondition | undefined {
  const { state, sends } = hostStep.step;
  let failed: FalseCondition | undefined =
    firstFalse('rules', rules, h, next, me)
    ?? firstFalse('steps', steps, h, hostStep, next)
    ?? firstFalse('hostInvariants', hostInvariants, next, state);
  for (const packet of sends)
    failed ??= firstFalse('packetInvariants', packetInvariants, next, packet);
  return failed;
}
