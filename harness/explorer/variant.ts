/** # Variants of a system: with a mutation, or with fewer checks */
import type { SystemRefinement } from '../../refinement/framework/systemRefinement.ts';
import type { AnyProtocol, AnyProtocolChange } from '../simulator/mutation/protocolChanges.ts';

export interface Variant {
  /** Mutates the protocol. */
  readonly change?: AnyProtocolChange | undefined;
  /** Whether invariants are checked in addition to the specification. Defaults to true. */
  readonly invariants?: boolean | undefined;
  /** Whether a sample of steps is checked not to depend on the order of elements; by default it is. */
  readonly checksOrder?: boolean | undefined;
  /** Whether equal states whose Sets, Maps or records iterate in different orders are kept apart; by default not. */
  readonly keepsOrder?: boolean | undefined;
  /** Whether clients make requests, if the system has clients; by default they do. */
  readonly clients?: boolean | undefined;
}

export function variantOf<State, Message, Ghost, Spec>(
  refinement: SystemRefinement<State, Message, Ghost, Spec>,
  { change, invariants = true }: Variant = {},
): SystemRefinement<State, Message, Ghost, Spec> {
  const { protocol } = refinement;
  const mutant = change?.(protocol as AnyProtocol) as typeof protocol | undefined;
  const variant = mutant === undefined ? refinement : { ...refinement, protocol: mutant };
  return invariants ? variant : withoutInvariants(variant);
}

/** Keeps only the checks of the specification: its steps, the contents of packets, and the clients' histories. */
export function withoutInvariants<State, Message, Ghost, Spec>(
  refinement: SystemRefinement<State, Message, Ghost, Spec>,
): SystemRefinement<State, Message, Ghost, Spec> {
  const { promised = [], hostInvariants, systemInvariants } = refinement;
  const onlySpecified = <Invariant>(
    invariants: Readonly<Record<string, Invariant>>,
  ): Readonly<Record<string, Invariant>> =>
    Object.fromEntries(Object.entries(invariants).filter(([name]) => promised.includes(name)));
  return {
    ...refinement,
    hostInvariants: onlySpecified(hostInvariants),
    packetInvariants: {},
    pairInvariants: {},
    stepInvariants: {},
    restartInvariants: {},
    systemInvariants: onlySpecified(systemInvariants),
    sampledInvariants: {},
  };
}
