/**
 * # All commands
 */
import { CONNECTION_COMMANDS, type ConnectionCommand } from './connectionCommands.ts';
import { DATA_COMMANDS, type DataCommand } from './dataCommands.ts';
import { Failure, MOST_TOLD, type Reply, Status, wrongArity } from './replies.ts';
import { SCRIPT } from './scripts.ts';
import { SERVER_COMMANDS } from './serverCommands.ts';
import { SUBSCRIPTION_COMMANDS } from './subscriptions.ts';
import { TRANSACTION_COMMANDS } from './transactions.ts';

// What words a command takes. The syntax of a command is written once, as people read it, and what programs are told
// of it follows:
//
//     key value [NX|XX] [COUNT count] (key value)...
//
// Words in capitals are sent as they are. Square brackets hold what may be left out, round ones what belongs
// together, and `...` stands behind what may come several times.

export interface Argument {
  readonly name: string;
  readonly type: 'key' | 'string' | 'pure-token' | 'oneof' | 'block';
  /** The word in capitals that stands before it, or is all of it. */
  readonly token?: string;
  readonly parts: readonly Argument[];
  readonly isOptional?: boolean;
  readonly isRepeated?: boolean;
}

const ARGUMENT = /(?:\[([^\]]+)\]|\(([^)]+)\)|([^ .]+))(\.{3})?/g;

export const argumentsIn = (syntax: string): readonly Argument[] =>
  [...syntax.matchAll(ARGUMENT)].map(([, optional, group, word = '', more]) => ({
    ...argumentOf(optional ?? group ?? word),
    isOptional: optional !== undefined,
    isRepeated: more !== undefined,
  }));

function argumentOf(text: string): Argument {
  const choices = text.split('|');
  if (choices.length > 1) return { name: 'choice', type: 'oneof', parts: choices.map(argumentOf) };
  const [, token, name = ''] = /^(?:([A-Z]+) ?)?(.*)$/.exec(text) ?? [];
  if (token !== undefined) {
    return name === ''
      ? { name: token.toLowerCase(), type: 'pure-token', token, parts: [] }
      : { ...argumentOf(name), token };
  }
  const names = name.split(' ');
  if (names.length > 1)
    return { name: names.join('-'), type: 'block', parts: names.map(argumentOf) };
  return { name, type: name === 'key' ? 'key' : 'string', parts: [] };
}

/** How many words a command has, with its name; −2 stands for two or more. */
export function arityOf(given: readonly Argument[]): number {
  const [fewest, most] = lengthOf(given);
  return fewest === most ? 1 + fewest : -1 - fewest;
}

/** The fewest words, and the most. */
function lengthOf(given: readonly Argument[]): readonly [fewest: number, most: number] {
  let [fewest, most] = [0, 0];
  for (const { type, token, parts, isOptional, isRepeated } of given) {
    const choices = type === 'oneof' ? parts.map((part) => lengthOf([part])) : [lengthOf(parts)];
    const own = (token === undefined ? 0 : 1) + (type === 'key' || type === 'string' ? 1 : 0);
    if (!isOptional) fewest += own + Math.min(...choices.map(([least]) => least));
    most += isRepeated
      ? Number.POSITIVE_INFINITY
      : own + Math.max(...choices.map(([, all]) => all));
  }
  return [fewest, most];
}

/** The places of the first key and the last, from the end if that is negative, and from one to the next. */
export function keysOf([first]: readonly Argument[]): readonly [number, number, number] {
  const group = first?.type === 'block' ? first.parts : [first];
  return group[0]?.type === 'key' ? [1, first?.isRepeated ? -1 : 1, group.length] : [0, 0, 0];
}

export type Command = (ConnectionCommand | DataCommand) & {
  /** How many words it has, with its name; −2 stands for two or more. */
  readonly arity: number;
};

const DEFINITIONS: Readonly<Record<string, ConnectionCommand | DataCommand>> = {
  ...DATA_COMMANDS,
  ...CONNECTION_COMMANDS,
  ...TRANSACTION_COMMANDS,
  ...SUBSCRIPTION_COMMANDS,
  ...SERVER_COMMANDS,
  SCRIPT,
  COMMAND: {
    syntax: '[COUNT|INFO|DOCS] [name]...',
    summary: 'Tells which commands there are, and what words they take',
    isQueued: true,
    run: (_, words) => describeCommands(words),
  },
};

/** By name, in capitals. */
export const COMMANDS: ReadonlyMap<string, Command> = new Map(
  Object.entries(DEFINITIONS).map(([name, definition]) => [
    name,
    { ...definition, arity: arityOf(argumentsIn(definition.syntax)) },
  ]),
);

export const isArity = (arity: number, words: number): boolean =>
  arity < 0 ? words >= -arity : words === arity;

/** As Redis says it, with the first arguments. */
export function unknownCommand([name = Buffer.alloc(0), ...words]: readonly Buffer[]): Failure {
  let args = '';
  for (const word of words) {
    if (args.length >= MOST_TOLD) break;
    args += `'${word.toString('utf8', 0, MOST_TOLD - args.length)}' `;
  }
  const told = name.toString('utf8', 0, MOST_TOLD);
  return new Failure(`ERR unknown command '${told}', with args beginning with: ${args}`);
}

function describeCommands([word, ...names]: readonly Buffer[]): Reply {
  const all = [...COMMANDS];
  if (word === undefined) return all.map(informationOn);
  const named = names.map((each): readonly [string, Command | undefined] => {
    const name = each.toString().toUpperCase();
    return [name, COMMANDS.get(name)];
  });
  switch (word.toString().toUpperCase()) {
    case 'COUNT':
      return names.length > 0 ? wrongArity('command|count') : COMMANDS.size;
    case 'INFO':
      return (names.length === 0 ? all : named).map(informationOn);
    case 'DOCS':
      return new Map(
        (names.length === 0 ? all : named).flatMap(([name, command]) =>
          command === undefined ? [] : [[name.toLowerCase(), documentationOf(command)]],
        ),
      );
    default:
      return new Failure(`ERR unknown subcommand '${word.toString('utf8', 0, MOST_TOLD)}'.`);
  }
}

function informationOn([name, command]: readonly [string, Command | undefined]): Reply {
  if (command === undefined) return undefined;
  const flag = !('ask' in command) ? 'fast' : command.isWriting ? 'write' : 'readonly';
  const keys = keysOf(argumentsIn(command.syntax));
  return [name.toLowerCase(), command.arity, [new Status(flag)], ...keys, [], [], [], []];
}

/** From this, redis-cli has its help. */
const documentationOf = (command: Command): Reply =>
  new Map<string, Reply>([
    ['summary', command.summary],
    ['group', 'ask' in command ? 'string' : 'connection'],
    ['arguments', argumentsIn(command.syntax).map(documentationOfArgument)],
  ]);

function documentationOfArgument({
  name,
  type,
  token,
  parts,
  isOptional,
  isRepeated,
}: Argument): Reply {
  const flags = [...(isOptional ? ['optional'] : []), ...(isRepeated ? ['multiple'] : [])];
  return new Map<string, Reply>([
    ['name', name],
    ['type', type],
    ...(token === undefined ? [] : [['token', token] as const]),
    ...(flags.length === 0 ? [] : [['flags', flags.map((flag) => new Status(flag))] as const]),
    ...(parts.length === 0 ? [] : [['arguments', parts.map(documentationOfArgument)] as const]),
  ]);
}
