/**
 * # The table of Redis commands
 *
 * Each command's syntax is written once, in human-readable form. Its arity and its `COMMAND` metadata are derived from
 * that:
 *
 *     key value [NX|XX] [COUNT count] (key value)...
 *
 * Upper-case words are literal tokens. Square brackets mark optional parts, parentheses group, and `...` marks
 * repetition.
 */
import { CONNECTION_COMMANDS } from './connectionCommands.ts';
import { DATA_COMMANDS } from './dataCommands.ts';
import {
  ErrorReply,
  MAX_ECHOED_BYTES,
  type RespReply,
  StatusReply,
  wrongArity,
} from './replies.ts';
import type { DataCommand } from './requestPlan.ts';
import { SCRIPT } from './scripts.ts';
import { SERVER_COMMANDS } from './serverCommands.ts';
import type { ConnectionCommand, RedisCommand } from './session.ts';
import { SUBSCRIPTION_COMMANDS } from './subscriptionCommands.ts';
import { TRANSACTION_COMMANDS } from './transactions.ts';

export interface CommandArgument {
  readonly name: string;
  readonly type: 'key' | 'string' | 'pure-token' | 'oneof' | 'block';
  /** The literal token that precedes the argument, or is the entire argument. */
  readonly token?: string;
  readonly parts: readonly CommandArgument[];
  readonly isOptional?: boolean;
  readonly isRepeated?: boolean;
}

const ARGUMENT = /(?:\[([^\]]+)\]|\(([^)]+)\)|([^ .]+))(\.{3})?/g;

export const parseSyntax = (syntax: string): readonly CommandArgument[] =>
  [...syntax.matchAll(ARGUMENT)].map(([, optional, group, word = '', ellipsis]) => ({
    ...parseArgument(optional ?? group ?? word),
    isOptional: optional !== undefined,
    isRepeated: ellipsis !== undefined,
  }));

function parseArgument(text: string): CommandArgument {
  const choices = text.split('|');
  if (choices.length > 1)
    return { name: 'choice', type: 'oneof', parts: choices.map(parseArgument) };
  const [, token, name = ''] = /^(?:([A-Z]+) ?)?(.*)$/.exec(text) ?? [];
  if (token !== undefined) {
    return name === ''
      ? { name: token.toLowerCase(), type: 'pure-token', token, parts: [] }
      : { ...parseArgument(name), token };
  }
  const names = name.split(' ');
  if (names.length > 1)
    return { name: names.join('-'), type: 'block', parts: names.map(parseArgument) };
  return { name, type: name === 'key' ? 'key' : 'string', parts: [] };
}

/** Returns the number of words in a command, including its name; −2 means two or more. */
export function arityOf(args: readonly CommandArgument[]): number {
  const [min, max] = wordCountRange(args);
  return min === max ? 1 + min : -1 - min;
}

/** Returns the minimum and maximum number of words. */
function wordCountRange(args: readonly CommandArgument[]): readonly [min: number, max: number] {
  let min = 0;
  let max = 0;
  for (const { type, token, parts, isOptional, isRepeated } of args) {
    const choices =
      type === 'oneof' ? parts.map((part) => wordCountRange([part])) : [wordCountRange(parts)];
    const ownWords = (token === undefined ? 0 : 1) + (type === 'key' || type === 'string' ? 1 : 0);
    if (!isOptional) min += ownWords + Math.min(...choices.map(([choiceMin]) => choiceMin));
    max += isRepeated
      ? Number.POSITIVE_INFINITY
      : ownWords + Math.max(...choices.map(([, choiceMax]) => choiceMax));
  }
  return [min, max];
}

/** Returns the positions of the first and last key (negative counts from the end), and the step between keys. */
export function keyPositions([first]: readonly CommandArgument[]): readonly [
  number,
  number,
  number,
] {
  const group = first?.type === 'block' ? first.parts : [first];
  return group[0]?.type === 'key' ? [1, first?.isRepeated ? -1 : 1, group.length] : [0, 0, 0];
}

const DEFINITIONS: Readonly<Record<string, ConnectionCommand | DataCommand>> = {
  ...DATA_COMMANDS,
  ...CONNECTION_COMMANDS,
  ...TRANSACTION_COMMANDS,
  ...SUBSCRIPTION_COMMANDS,
  ...SERVER_COMMANDS,
  SCRIPT,
  COMMAND: {
    syntax: '[COUNT|INFO|DOCS] [name]...',
    summary: 'Lists the commands and their arguments',
    isQueued: true,
    run: (_, words) => describeCommands(words),
  },
};

/** All commands, by upper-case name. */
export const COMMANDS: ReadonlyMap<string, RedisCommand> = new Map(
  Object.entries(DEFINITIONS).map(([name, definition]) => [
    name,
    { ...definition, arity: arityOf(parseSyntax(definition.syntax)) },
  ]),
);

export const matchesArity = (arity: number, words: number): boolean =>
  arity < 0 ? words >= -arity : words === arity;

/** Redis's error for an unknown command, which echoes the first arguments. */
export function unknownCommand([name = Buffer.alloc(0), ...words]: readonly Buffer[]): ErrorReply {
  let args = '';
  for (const word of words) {
    if (args.length >= MAX_ECHOED_BYTES) break;
    args += `'${word.toString('utf8', 0, MAX_ECHOED_BYTES - args.length)}' `;
  }
  const shownName = name.toString('utf8', 0, MAX_ECHOED_BYTES);
  return new ErrorReply(`ERR unknown command '${shownName}', with args beginning with: ${args}`);
}

function describeCommands([word, ...names]: readonly Buffer[]): RespReply {
  const all = [...COMMANDS];
  if (word === undefined) return all.map(commandInfo);
  const named = names.map((each): readonly [string, RedisCommand | undefined] => {
    const name = each.toString().toUpperCase();
    return [name, COMMANDS.get(name)];
  });
  switch (word.toString().toUpperCase()) {
    case 'COUNT':
      return names.length > 0 ? wrongArity('command|count') : COMMANDS.size;
    case 'INFO':
      return (names.length === 0 ? all : named).map(commandInfo);
    case 'DOCS':
      return new Map(
        (names.length === 0 ? all : named).flatMap(([name, command]) =>
          command === undefined ? [] : [[name.toLowerCase(), commandDocs(command)]],
        ),
      );
    default:
      return new ErrorReply(
        `ERR unknown subcommand '${word.toString('utf8', 0, MAX_ECHOED_BYTES)}'.`,
      );
  }
}

function commandInfo([name, command]: readonly [string, RedisCommand | undefined]): RespReply {
  if (command === undefined) return undefined;
  const flag = !('ask' in command) ? 'fast' : command.isWriting ? 'write' : 'readonly';
  const keys = keyPositions(parseSyntax(command.syntax));
  return [name.toLowerCase(), command.arity, [new StatusReply(flag)], ...keys, [], [], [], []];
}

/** redis-cli builds its help from this reply. */
const commandDocs = (command: RedisCommand): RespReply =>
  new Map<string, RespReply>([
    ['summary', command.summary],
    ['group', 'ask' in command ? 'string' : 'connection'],
    ['arguments', parseSyntax(command.syntax).map(argumentDocs)],
  ]);

function argumentDocs({
  name,
  type,
  token,
  parts,
  isOptional,
  isRepeated,
}: CommandArgument): RespReply {
  const flags = [...(isOptional ? ['optional'] : []), ...(isRepeated ? ['multiple'] : [])];
  return new Map<string, RespReply>([
    ['name', name],
    ['type', type],
    ...(token === undefined ? [] : [['token', token] as const]),
    ...(flags.length === 0 ? [] : [['flags', flags.map((flag) => new StatusReply(flag))] as const]),
    ...(parts.length === 0 ? [] : [['arguments', parts.map(argumentDocs)] as const]),
  ]);
}
