/**
 * # The arguments that a handler passes to `update`, `choose` and the like
 *
 * Node runs a description without checking its types. A wrong argument that was ignored would remove behaviours, and the
 * checks would pass. So each is an error in the handler.
 */
import { show } from '../../../spec/framework/difference.ts';
import { kindOf } from '../../../spec/framework/kind.ts';
import type { AnyMessage, Messages } from '../../../spec/framework/support/messages.ts';
import { isPromise } from '../../../spec/framework/verdict.ts';

/** A function in a system description misused the API. The message is addressed to its author. */
export class HandlerError extends Error {}

const MAX_SHOWN = 40;

const EXAMPLES = {
  update: 'update({ term: 1, leads: false })',
  choose: "choose(['yes', 'no']) or choose([...set])",
  send: "send(hosts, { type: 'vote' })",
  set: "set('election', [150, 300])",
  cancel: "cancel('election')",
  quorum: "quorum(2, { type: 'vote', term })",
};

type ApiFunction = keyof typeof EXAMPLES;

export function wrongArgument(name: ApiFunction, argument: unknown): HandlerError {
  const text = typeof argument === 'function' ? 'a function' : show(argument, MAX_SHOWN);
  return new HandlerError(`it passes ${text} to \`${name}\`; call it as in ${EXAMPLES[name]}`);
}

/** Throws if a function of two parameters gets a third argument. */
export function requireNoMore(name: ApiFunction, further: unknown): void {
  if (further === undefined) return;
  throw new HandlerError(
    `it passes too many arguments to \`${name}\`; call it as in ${EXAMPLES[name]}`,
  );
}

/** As {@link requireNoMore}, for one parameter. Allows the extra arguments that `forEach` passes to a callback. */
export function requireOnlyOne(name: ApiFunction, second: unknown, third: unknown): void {
  if (third === undefined && typeof second !== 'number') requireNoMore(name, second);
}

export function requireOptions<Option>(options: readonly Option[]): readonly Option[] {
  if (!Array.isArray(options)) throw wrongArgument('choose', options);
  if (options.length === 0) throw new HandlerError('it chooses from no options');
  return options;
}

export function requireFields(change: unknown): void {
  if (kindOf(change) === 'record') return;
  const isInstance = typeof change === 'object' && kindOf(change) === undefined;
  if (!isInstance || isPromise(change)) throw wrongArgument('update', change);
}

/** A pattern with an undeclared field would never match. */
export function requireDeclaredFields(messages: Messages, pattern: AnyMessage): void {
  const declared = messages[pattern.type] ?? {};
  for (const field in pattern) {
    if (field === 'type' || Object.hasOwn(declared, field)) continue;
    throw new HandlerError(
      `it requests a quorum by the field \`${field}\`, which \`messages.${pattern.type}\` does not have`,
    );
  }
}
