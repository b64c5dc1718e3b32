/**
 * # Validation of the functions of a description that are not handlers
 *
 * The functions that generate requests, model replies and format views may throw, or return the wrong type. That is a
 * bug in the description and not in a host, so these wrappers report it to the author in one sentence.
 */
import { UsageError } from '../../impl/support/usageError.ts';
import {
  HandlerError,
  requireOptions,
} from '../../protocol/framework/described/handlerArguments.ts';
import { formatThrown } from '../../protocol/framework/described/handlerRunner.ts';
import type { ClientSpec } from '../../refinement/framework/clientCalls.ts';
import { show } from '../../spec/framework/difference.ts';
import { messageCheck } from '../../spec/framework/support/messageCheck.ts';
import type { AnyMessage } from '../../spec/framework/support/messages.ts';
import { describeNonBoolean, isPromise } from '../../spec/framework/verdict.ts';
import type { AnyDescription } from './description.ts';

const NOT_SYNCHRONOUS = 'a promise, but must be synchronous';

export function withCheckedFunctions(system: AnyDescription): AnyDescription {
  const { clients, spec } = system;
  return {
    ...system,
    ...(clients && { clients: { ...clients, ...checkedClients(system, clients) } }),
    ...(spec?.show && { spec: { ...spec, show: (view) => renderView(() => spec.show?.(view)) } }),
  };
}

type Clients = NonNullable<AnyDescription['clients']>;

function checkedClients(
  { name, messages, strangers }: AnyDescription,
  { request, machine, sends }: Clients,
): Pick<Clients, 'request' | 'machine'> {
  const checkMessage = messageCheck(messages);
  const checkRequest = (message: unknown): string | undefined => {
    if (isPromise(message)) return NOT_SYNCHRONOUS;
    const problem = checkMessage(message as AnyMessage);
    if (problem !== undefined) return problem;
    const { type } = message as AnyMessage;
    if (strangers || sends === undefined || sends.includes(type)) return undefined;
    return `\`${type}\`, and \`clients.sends\` has only ${sends.join(', ')}`;
  };
  return {
    request(client) {
      return callUserFunction(`${name}: \`clients.request\``, () => {
        const choose: typeof client.choose = (options) => client.choose(requireOptions(options));
        const message = request({ ...client, choose });
        const problem = checkRequest(message);
        if (problem === undefined) return message;
        throw new HandlerError(`it returns ${problem}`);
      });
    },
    machine: {
      ...machine,
      handle(state, message) {
        try {
          return requireTransition(machine.handle(state, message));
        } catch (thrown) {
          throw new HandlerError(`\`clients.machine.handle\`: ${formatThrown(thrown)}`);
        }
      },
    },
  };
}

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

/** Calls a function of the description, and rethrows any error as a {@link UsageError} that starts with `label`. */
export function callUserFunction<Result>(label: string, call: () => Result): Result {
  try {
    return call();
  } catch (thrown) {
    throw new UsageError(`${label}: ${formatThrown(thrown).replaceAll('\n', '\n  ')}`);
  }
}

/** Returns an error text instead of throwing, so that the rest of the report is still printed. */
function renderView(render: () => unknown): string {
  try {
    const text = render();
    if (typeof text === 'string') return text;
    const problem = isPromise(text)
      ? NOT_SYNCHRONOUS
      : `${show(text, 40)}, but must return a string`;
    return `\`spec.show\` returns ${problem}`;
  } catch (thrown) {
    return `\`spec.show\`: ${formatThrown(thrown)}`;
  }
}
