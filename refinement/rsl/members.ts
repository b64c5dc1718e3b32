/**
 * # Orders of administrators, for the checker
 *
 * Which requests are orders, when an order is accepted, and which members vote on an operation afterwards. It is
 * written independently of `protocol/rsl/membership.ts`, so that the two can be compared.
 */
import type { MembershipOptions } from '../../protocol/rsl/configuration.ts';
import type { MemberConfiguration } from '../../protocol/rsl/membership.ts';
import type { Operation, Request } from '../../protocol/rsl/messages.ts';
import { type Bytes, u64 } from '../../spec/framework/bytes.ts';
import { clause, forAll, type Verdict } from '../../spec/framework/verdict.ts';
import { ofBytes } from '../framework/byteStrings.ts';
import { type Grammar, read } from '../framework/wire.ts';

/** What the result of an order depends on, besides earlier configurations. */
export interface Changes extends MembershipOptions {
  /** The number of replicas that may ever be members. */
  readonly replicas: number;
  /** The number of operations after which a change counts. */
  readonly window: number;
  /** The highest possible operation. */
  readonly last: Operation;
}

export const beginningWith = ({ founders }: Changes): MemberConfiguration => ({
  number: 0,
  from: 0,
  voters: [...Array(founders).keys()],
  learners: [],
  next: founders,
  file: '',
});

interface Order {
  readonly after: number;
  readonly voters: readonly number[];
  readonly learners: readonly number[];
  readonly file: Bytes;
}

const U64: Grammar = { kind: 'u64' };
const PLACES: Grammar = { kind: 'array', of: U64 };
/** An order without its file, which is the rest of the request. */
const ORDER: Grammar = { kind: 'tuple', of: [U64, PLACES, PLACES] };
const MARK = 'Members:';

/** The order in a request; nothing if there is none. */
export function orderOf({ client, request }: Request, changes: Changes): Order | undefined {
  if (!changes.administrators.includes(client) || !request.startsWith(MARK)) return undefined;
  const content = request.slice(MARK.length);
  const counted = (at: number): number => 8 * (1 + (countAt(content, at) ?? Number.NaN));
  const end = 8 + counted(8) + counted(8 + counted(8));
  if (!(end <= content.length)) return undefined;
  const said = read(ORDER, ofBytes(content.slice(0, end)));
  if (said === undefined) return undefined;
  const [after, voters, learners] = said as readonly [number, number[], number[]];
  return { after, voters, learners, file: content.slice(end) };
}

function countAt(content: Bytes, at: number): number | undefined {
  const count = read(U64, ofBytes(content.slice(at, at + 8)));
  return typeof count === 'number' ? count : undefined;
}

export const ANSWERS = { accepted: 0, outdated: 1, tooSoon: 2, impossible: 3 } as const;

/** Executes an order. Gives the latest configurations, and the reply to the administrator. */
export function obeyed(
  configurations: readonly MemberConfiguration[],
  operation: Operation,
  order: Order,
  changes: Changes,
): { readonly configurations: readonly MemberConfiguration[]; readonly reply: Bytes } {
  const latest = configurations.at(-1) as MemberConfiguration;
  const answer = answerTo(latest, operation, order, changes);
  const reply = u64(ANSWERS[answer]);
  if (answer !== 'accepted') return { configurations, reply };
  const { voters, learners, file } = order;
  const next = learners.reduce((next, place) => Math.max(next, place + 1), latest.next);
  const number = latest.number + 1;
  const from = operation + changes.window;
  return { configurations: [latest, { number, from, voters, learners, next, file }], reply };
}

function answerTo(
  latest: MemberConfiguration,
  operation: Operation,
  order: Order,
  changes: Changes,
) {
  if (order.after !== latest.number) return 'outdated';
  if (operation < latest.from) return 'tooSoon';
  return mayBeAccepted(latest, operation, order, changes) === undefined ? 'accepted' : 'impossible';
}

export function mayBeAccepted(
  { number, from, next, voters: before, learners: learning }: MemberConfiguration,
  operation: Operation,
  { after, voters, learners }: Order,
  { replicas, window, last }: Changes,
): Verdict {
  const [members, named] = [before.concat(learning), voters.concat(learners)];
  const joining = learners.filter((place) => !learning.includes(place));
  return (
    clause('an order changes the latest configuration', after === number)
    ?? clause('members change only after the previous change counts', operation >= from)
    ?? clause('a configuration has a voter', voters.length > 0)
    ?? clause('a configuration names no member twice', new Set(named).size === named.length)
    ?? forAll(named, (place) =>
      clause('a removed member does not come back', place >= next || members.includes(place)),
    )
    ?? forAll(voters, (place) => clause('only a member becomes a voter', members.includes(place)))
    ?? forAll(joining.entries(), ([index, place]) =>
      clause('new learners get the next free places', place === next + index && place < replicas),
    )
    ?? clause('a change counts from an operation within the limit', operation + window <= last)
  );
}

/** Whether these places include a majority of the voters. */
export const areMost = (some: readonly number[], { voters }: MemberConfiguration): boolean =>
  voters.reduce((lead, place) => lead + (some.includes(place) ? 1 : -1), 0) > 0;
