/**
 * # The clients of a described system
 *
 * Their functions may throw, or return the wrong type. That is a bug in the description and not in a host, so it is
 * reported to the author in one sentence. Their messages get the normal form, which those of hosts have already.
 */
import { z } from '../../../impl/zod.ts';
import {
  HandlerError,
  requireOptions,
} from '../../../protocol/framework/described/handlerArguments.ts';
import { formatThrown } from '../../../protocol/framework/described/handlerRunner.ts';
import type { Chooser } from '../../../protocol/framework/described/handlers.ts';
import type { ClientSpec } from '../../../refinement/framework/clientCalls.ts';
import { show } from '../../../spec/framework/difference.ts';
import { messageCheck } from '../../../spec/framework/support/messageCheck.ts';
import type { AnyMessage, Messages } from '../../../spec/framework/support/messages.ts';
import { normalForm } from '../../../spec/framework/support/normalForm.ts';
import { describeNonBoolean, isPromise } from '../../../spec/framework/verdict.ts';
import type { Random } from '../../simulator/random.ts';
import type { AnyDescription } from '../describe/description.ts';
import { callUserFunction, NOT_SYNCHRONOUS } from './checkedFunctions.ts';

const DEFAULT_CLIENTS = 2;

export interface CompiledClients extends ClientSpec {
  readonly count: number;
  request(client: Chooser & { readonly id: number }): AnyMessage;
}

/** By client, its latest request in JSON, with the `id` that generated it, and whether it has no reply yet. */
export const clientsProgress = z.record(
  z.string(),
  z.strictObject({ id: z.int(), request: z.unknown(), isOpen: z.boolean() }),
);
export type ClientsProgress = z.infer<typeof clientsProgress>;

/** `accepted` lists the message types that hosts accept from clients. */
export function compileClients(
  system: string,
  messages: Messages,
  { count = DEFAULT_CLIENTS, request, answers, machine }: NonNullable<AnyDescription['clients']>,
  accepted: readonly string[],
): CompiledClients {
  const checkMessage = messageCheck(messages);
  const normalize = normalForm(messages) ?? ((message) => message);
  const checkRequest = (message: AnyMessage): string | undefined =>
    isPromise(message)
      ? NOT_SYNCHRONOUS
      : (checkMessage(message) ?? checkAccepted(message, accepted));
  return {
    count,
    request: (client) =>
      callUserFunction(`${system}: \`clients.request\``, () => {
        const choose: Chooser['choose'] = (options) => client.choose(requireOptions(options));
        const message = request({ ...client, choose }) as AnyMessage;
        const problem = checkRequest(message);
        if (problem === undefined) return normalize(message);
        throw new HandlerError(`it returns ${problem}`);
      }),
    answers,
    machine: {
      initial: machine.initial,
      handle(state, message) {
        try {
          const next = requireTransition(machine.handle(state, message));
          return { state: next.state, reply: normalize(next.reply as AnyMessage) };
        } catch (thrown) {
          throw new HandlerError(`\`clients.machine.handle\`: ${formatThrown(thrown)}`);
        }
      },
    },
  };
}

/** Returns the reason if hosts would drop a request. */
export const checkAccepted = (
  { type }: AnyMessage,
  accepted: readonly string[],
): string | undefined =>
  accepted.includes(type)
    ? undefined
    : `\`${type}\`, and \`clients.sends\` has only ${accepted.join(', ')}`;

export const randomRequest = (clients: CompiledClients, id: number, random: Random): AnyMessage =>
  clients.request({ id, choose: (options) => random.pick(options) });

function requireTransition<Transition extends object>(transition: Transition): Transition {
  if (isPromise(transition)) throw new HandlerError(`it returns ${NOT_SYNCHRONOUS}`);
  if ('state' in Object(transition) && 'reply' in Object(transition)) return transition;
  throw new HandlerError(`it returns ${show(transition, 40)}, but must return { state, reply }`);
}

/**
 * True if `message` is a reply to `request`. Throws a {@link UsageError} if `answers` throws or does not return a
 * boolean.
 */
export const isAnswer = (
  { answers }: Pick<ClientSpec, 'answers'>,
  message: AnyMessage,
  request: AnyMessage,
): boolean =>
  callUserFunction('`clients.answers`', () => {
    const answer = answers(message, request);
    if (typeof answer === 'boolean') return answer;
    throw new HandlerError(`it ${describeNonBoolean(answer)}`);
  });
