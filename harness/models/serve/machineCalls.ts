/**
 * # The linearizability model of `clients.machine`
 *
 * Adapts the sequential machine of a description to the history checker. States and operations are numbered on first
 * use, and the machine defines the transitions between them.
 */

import type { ClientSpec } from '../../../refinement/framework/clientCalls.ts';
import { type CallModel, ImpossibleReply } from '../../../refinement/framework/linearizability.ts';
import { BLACK_BOX, ILLEGAL } from '../../../refinement/framework/linearizing/machine.ts';
import { sweep } from '../../../refinement/framework/linearizing/sweep.ts';
import { Timeline } from '../../../refinement/framework/linearizing/timeline.ts';
import type { Bytes } from '../../../spec/framework/bytes.ts';
import { show } from '../../../spec/framework/difference.ts';
import { equal } from '../../../spec/framework/equal.ts';
import { deepFreeze } from '../../../spec/framework/support/deepFreeze.ts';
import { fingerprintKey } from '../../../spec/framework/support/fingerprint.ts';
import type { AnyMessage } from '../../../spec/framework/support/messages.ts';
import { Interner } from '../../simulator/interner.ts';
import { callUserFunction } from '../compile/checkedFunctions.ts';
import { isAnswer } from '../compile/clients.ts';

interface Operation {
  readonly request: AnyMessage;
  readonly reply: AnyMessage | undefined;
}

export function machineCalls(
  service: string,
  clients: ClientSpec,
  read: (bytes: Bytes) => AnyMessage | undefined,
  forDisplay = (message: AnyMessage | undefined, _meaning: 'request' | 'reply'): unknown => message,
): CallModel {
  const { machine } = clients;
  const states = new Interner<unknown>(fingerprintKey);
  const operations = new Interner<Operation>(fingerprintKey);
  const numberOf = (request: AnyMessage, reply: AnyMessage | undefined): number =>
    operations.idOf({ request, reply });
  const model: CallModel = {
    ...BLACK_BOX,
    service,
    initial: states.idOf(machine.initial),
    read(bytes, replyBytes) {
      const request = read(bytes);
      const reply = replyBytes === undefined ? undefined : read(replyBytes);
      if (request === undefined) return undefined;
      if (replyBytes !== undefined && (reply === undefined || !isAnswer(clients, reply, request))) {
        throw new ImpossibleReply('a reply answers its request', show(request), show(reply));
      }
      return { partition: 'the machine', op: numberOf(request, reply) };
    },
    step(state, op) {
      const { request, reply } = operations.at(op);
      const next = callUserFunction(service, () =>
        machine.handle(deepFreeze(states.at(state)), deepFreeze(request)),
      );
      return reply === undefined || equal(next.reply, reply) ? states.idOf(next.state) : ILLEGAL;
    },
    // Few calls are concurrent, so the set of possible machine states stays small.
    judge(table, effort) {
      const timeline = new Timeline(table);
      const result = sweep(timeline, model, effort ? { ...QUICK_LIMITS, ...effort } : LIMITS);
      if (effort !== undefined) effort.looks -= result.looks;
      if (result.verdict === 'order') return undefined;
      if (result.verdict === 'unsure') return 'undecided';
      const clause = 'the history is linearizable';
      return { clause, row: timeline.rowOfReply(result.place), rows: [] };
    },
    forget: (op) => numberOf(operations.at(op).request, undefined),
    showRequest: (op) => show(forDisplay(operations.at(op).request, 'request')),
    showReply: (op) => show(forDisplay(operations.at(op).reply, 'reply')),
    showState: (state) => show(states.at(state)),
  };
  return model;
}

/** Limits of the search for a linearization. Beyond them, the history is undecided. */
const LIMITS = { configurations: 100_000, looks: 200_000_000 };
const QUICK_LIMITS = { configurations: 2_000 };
