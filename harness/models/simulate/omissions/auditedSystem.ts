/** # What the audits of an implementation share */

import type { Protocol } from '../../../../protocol/framework/action.ts';
import type { HandlerHostState } from '../../../../protocol/framework/described/handlerRunner.ts';
import { type ProtocolStep, protocolSteps } from '../../../../refinement/framework/batchSearch.ts';
import type { SystemStep } from '../../../../refinement/framework/systemRefinement.ts';
import type { Packet } from '../../../../spec/framework/environment.ts';
import type { AnyMessage } from '../../../../spec/framework/support/messages.ts';
import type { CompiledSystem } from '../../compile/compiledSystem.ts';

export type HostState = HandlerHostState;
export type Message = AnyMessage;
export type HostStep = SystemStep<HostState, Message>;

export interface AuditedSystem {
  readonly compiled: CompiledSystem;
  readonly protocol: Pick<Protocol<HostState, Message>, 'hosts' | 'actions'>;
}

/** The steps with which the description can receive a packet. */
export const stepsReceiving = (
  { protocol }: AuditedSystem,
  state: HostState,
  packet: Packet<Message>,
  now: number,
): readonly ProtocolStep<HostState, Message>[] =>
  protocol.actions.flatMap((action) =>
    action.takes === 'packet' ? protocolSteps(action, state, packet, now) : [],
  );

export const formatAcceptance = (name: string): string =>
  `if that is intended, add \`exact: { ${name}: false }\` to \`implementation\``;
