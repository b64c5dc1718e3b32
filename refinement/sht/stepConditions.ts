/**
 * # What single steps do with requests, redirects and shard commands
 *
 * The theorems of `liveness.ts` speak of delegation maps, `numDelegations` and `orders`: a host's unfinished shard
 * commands. These conditions tie them to the messages, and say when an answer may be a rejection. So they are part of
 * what is proved, and a proof cannot drop them.
 */
// biome-ignore lint/style/noRestrictedImports: the prover does not read `tableBytes`, so only it can name the size
import { ENTRY_BYTES, tableBytes } from '../../protocol/sht/budget.ts';
import type { Host } from '../../protocol/sht/host.ts';
import type { Content, Message, ShardCommand } from '../../protocol/sht/messages.ts';
import type { Packet } from '../../spec/framework/environment.ts';
import type { Request, Value } from '../../spec/sht/service.ts';
import { identical } from '../framework/proof/facts.ts';
import type { Conditions, HostStep } from '../framework/proof/layeredProof.ts';
import { isEmpty, lastSent, ownerAt, peerOf, resolveAlias } from './definitions.ts';
import { claims, replyIn, requestsOf } from './statement.ts';
import { ofType } from './vocabulary.ts';

const contentOf = (packet: Packet<Message> | undefined): Content | undefined =>
  packet?.msg.type === 'single' ? packet.msg.content : undefined;

/** The order without the chunk that a packet delegates from it. */
function restOf(
  { range, recipient }: ShardCommand,
  sent: Packet<Message> | undefined,
): ShardCommand {
  const chunk = ofType(contentOf(sent), 'delegate')?.range;
  const low = sent?.dst === recipient && chunk?.low === range.low ? chunk.high : range.low;
  return { range: { low, high: range.high }, recipient };
}

const storedBytes = (value: Value | undefined): number =>
  value === undefined ? 0 : ENTRY_BYTES + value.length;

/** Gets and deletes always fit. So does a valid value that does not enlarge the table. */
function fits({ constants: { parameters }, table }: Host, request: Request): boolean {
  if (request.type === 'get' || request.value === undefined) return true;
  const growth = storedBytes(request.value) - storedBytes(table.get(request.key));
  return (
    request.value.length <= parameters.maxValueBytes
    && growth <= Math.max(0, parameters.maxStoreBytes - tableBytes(table))
  );
}

export const stepConditions: Conditions<[h: unknown, step: HostStep<Host, Message>]> = {
  'the owner executes each get, and each set within `maxValueBytes` and `maxStoreBytes`, unless it is at `maxSeqno`':
    (_, { before, packet, step }) => {
      const { constants, received } = before;
      // Applies only to a step that processes the pending message: it takes no packet, and clears `received`.
      if (packet !== undefined || received === undefined) return true;
      if (step.state.received !== undefined) return true;
      const mustExecute = requestsOf(received.msg.content).some(
        (request) => claims(before, request.key) && fits(before, request),
      );
      const answer = contentOf(step.sends[0]);
      return (
        !mustExecute
        || lastSent(peerOf(before, received.src)) >= constants.parameters.maxSeqno
        || (answer !== undefined && replyIn(answer) !== undefined)
      );
    },

  'a redirect names the owner in the delegation map, which is another host': (
    _,
    { action, before, step },
  ) => {
    if (action !== 'redirect') return true;
    const redirect = ofType(contentOf(step.sends[0]), 'redirect');
    return (
      redirect !== undefined
      && requestsOf(contentOf(before.received)).some(({ key }) => key === redirect.key)
      && redirect.owner !== before.constants.me
      && redirect.owner === ownerAt(before.delegationMap, redirect.key)
    );
  },

  'a shard command becomes an order or is rejected, unless the host is compatible or at `maxSeqno`':
    (_, { before, packet, step }) => {
      const { constants, received } = before;
      if (packet !== undefined || received === undefined) return true;
      const command = ofType(received.msg.content, 'shard');
      if (command === undefined || step.state.received !== undefined) return true;
      const order = { range: command.range, recipient: resolveAlias(constants, command.recipient) };
      return (
        constants.parameters.compatible
        || lastSent(peerOf(before, received.src)) >= constants.parameters.maxSeqno
        || contentOf(step.sends[0])?.type === 'refusal'
        || identical(step.state.orders.at(-1), order)
      );
    },

  'only a step that sends or adopts a delegation counts towards `maxDelegations`': (
    _,
    { action, before, step },
  ) => {
    const isImmediate = action === 'shard' && before.constants.parameters.compatible;
    const movesKeys = isImmediate || action === 'delegate' || action === 'adopt';
    return step.state.numDelegations <= before.numDelegations + (movesKeys ? 1 : 0);
  },

  'keys leave an order only in a delegation to its recipient': (_, { before, step }) => {
    const { orders } = step.state;
    return (
      identical(orders, before.orders)
      || before.orders.every((order, index) => {
        const rest = restOf(order, step.sends[0]);
        return (
          isEmpty(rest.range)
          || identical(orders[index], rest)
          // An order moves up by one if the step finishes an earlier order.
          || identical(orders[index - 1], rest)
        );
      })
    );
  },
};
