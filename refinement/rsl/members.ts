/**
 * # Membership commands, for the checker
 *
 * Defines which requests are administrators' commands, when a command is valid, and which members vote on an
 * operation afterwards. It is written independently of `protocol/rsl/membership.ts`, so that the two can be compared.
 */
import type { MembershipOptions } from '../../protocol/rsl/configuration.ts';
import type { MemberConfiguration, Operation, Request } from '../../protocol/rsl/messages.ts';
import { type Bytes, u64 } from '../../spec/framework/bytes.ts';
import { clause, forAll, type Verdict } from '../../spec/framework/verdict.ts';
import { ofBytes } from '../framework/byteStrings.ts';
import { type Grammar, read } from '../framework/wire.ts';

/** The constants that determine the result of a command, together with earlier configurations. */
export interface MembershipRules extends MembershipOptions {
  /** The number of replicas that may ever be members. */
  readonly replicas: number;
  /** The number of operations after which a change takes effect. */
  readonly window: number;
  /** The highest possible operation. */
  readonly last: Operation;
}

export const initialConfiguration = ({ founders }: MembershipRules): MemberConfiguration => ({
  number: 0,
  from: 0,
  voters: [...Array(founders).keys()],
  learners: [],
  next: founders,
  file: '',
});

interface Command {
  /** The number of the configuration that the command changes. */
  readonly after: number;
  readonly voters: readonly number[];
  readonly learners: readonly number[];
  readonly file: Bytes;
}

const U64: Grammar = { kind: 'u64' };
const INDICES: Grammar = { kind: 'array', of: U64 };
/** A command without its file, which is the rest of the request. */
const COMMAND: Grammar = { kind: 'tuple', of: [U64, INDICES, INDICES] };
const PREFIX = 'Members:';

/** Returns the command in a request, or `undefined` for any other request. */
export function parseCommand(
  { client, request }: Request,
  rules: MembershipRules,
): Command | undefined {
  if (!rules.administrators.includes(client) || !request.startsWith(PREFIX)) return undefined;
  const content = request.slice(PREFIX.length);
  // The file follows `after` and two lists, each a count and its elements. All numbers have 8 bytes. An unreadable
  // count makes `end` NaN, which the negated comparison rejects.
  const listSizeAt = (offset: number): number => 8 * (1 + (countAt(content, offset) ?? Number.NaN));
  const end = 8 + listSizeAt(8) + listSizeAt(8 + listSizeAt(8));
  if (!(end <= content.length)) return undefined;
  const parsed = read(COMMAND, ofBytes(content.slice(0, end)));
  if (parsed === undefined) return undefined;
  const [after, voters, learners] = parsed as readonly [number, number[], number[]];
  return { after, voters, learners, file: content.slice(end) };
}

function countAt(content: Bytes, offset: number): number | undefined {
  const count = read(U64, ofBytes(content.slice(offset, offset + 8)));
  return typeof count === 'number' ? count : undefined;
}

export const COMMAND_RESULTS = { accepted: 0, outdated: 1, tooSoon: 2, impossible: 3 } as const;

/** Executes a command. Returns the latest configurations, and the reply to the administrator. */
export function applyCommand(
  configurations: readonly MemberConfiguration[],
  operation: Operation,
  command: Command,
  rules: MembershipRules,
): { readonly configurations: readonly MemberConfiguration[]; readonly reply: Bytes } {
  const latest = configurations.at(-1) as MemberConfiguration;
  const result = resultOf(latest, operation, command, rules);
  const reply = u64(COMMAND_RESULTS[result]);
  if (result !== 'accepted') return { configurations, reply };
  const { voters, learners, file } = command;
  const next = learners.reduce((next, replica) => Math.max(next, replica + 1), latest.next);
  const number = latest.number + 1;
  const from = operation + rules.window;
  return { configurations: [latest, { number, from, voters, learners, next, file }], reply };
}

function resultOf(
  latest: MemberConfiguration,
  operation: Operation,
  command: Command,
  rules: MembershipRules,
) {
  if (command.after !== latest.number) return 'outdated';
  if (operation < latest.from) return 'tooSoon';
  return validateCommand(latest, operation, command, rules) === undefined
    ? 'accepted'
    : 'impossible';
}

export function validateCommand(
  { number, from, next, voters: oldVoters, learners: oldLearners }: MemberConfiguration,
  operation: Operation,
  { after, voters, learners }: Command,
  { replicas, window, last }: MembershipRules,
): Verdict {
  const members = oldVoters.concat(oldLearners);
  const newMembers = voters.concat(learners);
  const joining = learners.filter((replica) => !oldLearners.includes(replica));
  return (
    clause('an order changes the latest configuration', after === number)
    ?? clause('members change only after the previous change counts', operation >= from)
    ?? clause('a configuration has a voter', voters.length > 0)
    ?? clause(
      'a configuration names no member twice',
      new Set(newMembers).size === newMembers.length,
    )
    ?? forAll(newMembers, (replica) =>
      clause('a removed member does not come back', replica >= next || members.includes(replica)),
    )
    ?? forAll(voters, (replica) =>
      clause('only a member becomes a voter', members.includes(replica)),
    )
    ?? forAll(joining.entries(), ([index, replica]) =>
      clause(
        'new learners get the next free places',
        replica === next + index && replica < replicas,
      ),
    )
    ?? clause('a change counts from an operation within the limit', operation + window <= last)
  );
}

/** True if these replicas include a majority of the voters. */
export const isMajorityOf = (
  replicas: readonly number[],
  { voters }: MemberConfiguration,
): boolean =>
  voters.reduce((margin, replica) => margin + (replicas.includes(replica) ? 1 : -1), 0) > 0;
