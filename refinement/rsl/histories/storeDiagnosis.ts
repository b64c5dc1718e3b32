/**
 * # Why a lock or a watch failed
 *
 * Adds an explanation to a violation in the history of a store, and never decides one. A lock is a key with a time to
 * live, and its *holder* is the call that acquired it (`storeLocks.ts`). For a lock with two holders, this finds how
 * the first one lost the key: a call deleted it, its time to live ran out, or neither. For a *watch*, a series of
 * `changes` or `commits` requests, it finds the change that the client missed.
 */
import {
  type ChangeMessage,
  decodeReply,
  decodeRequest,
} from '../../../spec/apps/storeMessages.ts';
import type { Bytes } from '../../../spec/framework/bytes.ts';
import { show } from '../../../spec/framework/difference.ts';
import type { Citations, Diagnosis, HistoryCall } from '../../framework/linearizability.ts';
import type { LockCall } from './storeLockOrder.ts';
import { lockCallOf } from './storeLocks.ts';
import {
  type CallPart,
  changesOf,
  hasEffect,
  isSelected,
  type KeySelection,
  operationsOf,
  partsOf,
} from './storeParts.ts';

interface DecodedCall extends Omit<HistoryCall, 'completed'> {
  readonly original: HistoryCall;
  /** Infinity if there was no reply. */
  readonly completed: number;
  readonly parts: readonly CallPart[];
  readonly lock: LockCall | undefined;
}

/** A call that has acquired a lock. */
type Holder = DecodedCall & { readonly lock: LockCall & { readonly token: number } };

const NEVER = Number.POSITIVE_INFINITY;
const MAX_SHOWN_KEY_LENGTH = 60;
const MAX_SHOWN_WRITES = 3;

/** `expiryOf` returns the earliest time at which a key may expire that a call invoked at `invoked` has renewed. */
export function diagnose(
  history: readonly HistoryCall[],
  violating: HistoryCall,
  cite: Citations,
  related: readonly HistoryCall[],
  expiryOf: (invoked: number, ttl: number) => number,
): Diagnosis | undefined {
  const calls = history.map(decode);
  const call = calls[history.indexOf(violating)];
  if (call === undefined) return undefined;
  const holder = holderContradictedBy(call, calls.filter(isHolder));
  const loss = holder && new LockLoss(holder, calls, cite, expiryOf).diagnose(call.completed);
  if (loss !== undefined || call.lock?.type !== 'isHeld')
    return loss ?? diagnoseWatch(call, calls, cite, related.map(decode));
  // The holder has given up its lock before anything showed that the key was gone.
  const { client, invoked, completed } = call;
  return { lines: [], period: { client, from: holder?.completed ?? invoked, until: completed } };
}

/** Names the change that a watcher got, and the first one that it skipped if another call reveals that. */
function diagnoseWatch(
  call: DecodedCall,
  calls: readonly DecodedCall[],
  cite: Citations,
  related: readonly DecodedCall[],
): Diagnosis | undefined {
  const { client, invoked, completed, original } = call;
  const request = call.parts[0]?.request;
  if (request?.type !== 'changes' && request?.type !== 'commits') return undefined;
  const { prefix, since } = request;
  const own = changesIn(call);
  const [got] = own;
  const isSkipped = ({ key, revision }: ChangeMessage): boolean =>
    isSelected(request, key)
    && since < revision
    && revision < (own.at(-1)?.revision ?? 0)
    && !own.some((each) => each.revision === revision);
  const [skipped] = calls
    .flatMap((other) =>
      changesIn(other)
        .filter(isSkipped)
        .map((change) => ({ other, change })),
    )
    .sort((a, b) => a.change.revision - b.change.revision);
  const previous = calls.findLast(
    (each) => each.client === client && each.completed < invoked && changesIn(each).length > 0,
  );
  const unseen = skipped
    ? undefined
    : findUnseenWrite(
        related,
        request,
        calls.filter((each) => each.client === client).flatMap(changesIn),
      );
  const lines = [
    `The watch of ${showKey(prefix)} by ${client}, after revision ${since}:`,
    `  got       ${got ? formatChange(got) : 'no change'}, at ${cite.end(original)}`,
    ...(skipped
      ? [
          `  missed    ${formatChange(skipped.change)}, which ${skipped.other.client} got at ${cite.end(skipped.other.original)}`,
        ]
      : []),
    ...(unseen
      ? [`  missed    ${unseen.text}, acknowledged at ${cite.end(unseen.call.original)}`]
      : []),
  ];
  const from = Math.min(
    unseen?.call.invoked ?? NEVER,
    previous?.completed ?? invoked,
    skipped?.other.completed ?? NEVER,
  );
  return { lines, period: { client, from, until: completed } };
}

/** An acknowledged write to the watched keys that matches none of the changes that a watcher got. */
function findUnseenWrite(
  calls: readonly DecodedCall[],
  watched: KeySelection,
  seen: readonly ChangeMessage[],
): Evidence | undefined {
  for (const call of calls)
    for (const [operation, reply] of call.parts.flatMap(operationsOf)) {
      if (operation.type === 'deletePrefix') continue;
      const { type, key } = operation;
      const isWrite =
        (type === 'set' && reply?.type === 'stored')
        || (type === 'delete' && reply?.type === 'deleted');
      const matches = (change: ChangeMessage): boolean =>
        change.key === key
        && (operation.type === 'set'
          ? change.type === 'setLong' || (change.type === 'set' && change.value === operation.value)
          : change.type === 'deleted');
      if (isWrite && isSelected(watched, key) && !seen.some(matches))
        return { call, text: `the ${type} of ${showKey(key)} by ${call.client}` };
    }
  return undefined;
}

const showKey = (key: Bytes): string => show(key, MAX_SHOWN_KEY_LENGTH);

const formatChange = ({ revision, key, type }: ChangeMessage): string =>
  `revision ${revision} (${showKey(key)} ${type === 'setLong' ? 'set' : type})`;

function decode(original: HistoryCall): DecodedCall {
  const request = decodeRequest(original.request);
  const reply = original.reply === undefined ? undefined : decodeReply(original.reply);
  return {
    ...original,
    original,
    completed: original.completed ?? NEVER,
    parts: (request && partsOf(request, reply)) ?? [],
    lock: request && lockCallOf(request, reply),
  };
}

const isHolder = (call: DecodedCall): call is Holder =>
  call.lock?.type === 'lock' && call.lock.token !== undefined;

const changesIn = ({ parts }: DecodedCall) => parts.flatMap(changesOf);

/** True if `a` acquired the lock before `b`. Tokens may be wrong, so they decide only if the calls overlap. */
function precedes(a: Holder, b: Holder): boolean {
  if (a.completed < b.invoked) return true;
  if (b.completed < a.invoked) return false;
  return (a.lock.token - b.lock.token || a.completed - b.completed) < 0;
}

const latestOf = (holders: readonly Holder[]): Holder | undefined =>
  holders.reduce<Holder | undefined>((a, b) => (a && precedes(b, a) ? a : b), undefined);

/** The first of the two holders that a violating call implies, or the holder whose key a watcher saw expire. */
function holderContradictedBy(call: DecodedCall, all: readonly Holder[]): Holder | undefined {
  const { lock, client, completed } = call;
  const acquired = all.filter((each) => each.completed <= completed);
  if (lock === undefined) {
    const expiry = changesIn(call).find(({ type }) => type === 'expired');
    return latestOf(
      acquired.filter((each) => each.lock.key === expiry?.key && each.lock.token < expiry.revision),
    );
  }
  const holders = acquired.filter((each) => each.lock.key === lock.key);
  const own = holders.filter((each) => each.client === client);
  if (lock.type === 'renewal') return latestOf(own);
  if (lock.type === 'attempt')
    return latestOf(holders.filter((each) => each.completed < completed));
  const second = isHolder(call) ? call : own.findLast((each) => each.lock.token === lock.token);
  if (second === undefined || holders.some((each) => precedes(second, each))) return second;
  // If no later holder is known, either the tokens are out of order, or a watcher saw the key change.
  const earlier = holders.filter((each) => each !== second && each.lock.token >= second.lock.token);
  return latestOf(earlier) ?? (second === call ? undefined : second);
}

/** A call, and what it shows about a key. */
interface Evidence {
  readonly call: DecodedCall;
  readonly text: string;
}

interface Write extends Evidence {
  readonly isRelease: boolean;
}

class LockLoss {
  readonly #holder: Holder;
  readonly #calls: readonly DecodedCall[];
  readonly #cite: Citations;
  readonly #expiryOf: (invoked: number, ttl: number) => number;
  /** The holder's attempts and renewals. */
  readonly #claims: readonly DecodedCall[];

  constructor(
    holder: Holder,
    calls: readonly DecodedCall[],
    cite: Citations,
    expiryOf: (invoked: number, ttl: number) => number,
  ) {
    this.#holder = holder;
    this.#calls = calls;
    this.#cite = cite;
    this.#expiryOf = expiryOf;
    const ofKey = calls.filter(({ lock }) => lock?.key === holder.lock.key && lock.value);
    const earlierValues = new Set(
      calls.slice(0, calls.indexOf(holder)).map(({ lock }) => lock?.value),
    );
    // Each lock call invents a value, and sends it in its first attempt.
    const candidates = ofKey.filter(
      ({ client, lock }) => client === holder.client && !earlierValues.has(lock?.value),
    );
    const first =
      candidates.find(
        ({ lock, completed }) => lock?.token === holder.lock.token && completed <= holder.completed,
      ) ?? candidates[0];
    this.#claims = ofKey.filter(({ lock }) => lock?.value === first?.lock?.value);
  }

  /** Returns `undefined` unless a call has shown by `time` that the key was lost. */
  diagnose(time: number): Diagnosis | undefined {
    const { client, lock, original } = this.#holder;
    const evidence = this.#findEvidence();
    if (evidence === undefined || evidence.call.completed > time) return undefined;
    const until = evidence.call.completed;
    const sent = this.#claims.filter(({ invoked }) => invoked < until);
    const renewal = sent.findLast((each) => each.lock?.holds || each.lock?.queued);
    if (renewal === undefined) return undefined;
    const cite = this.#cite;
    const [ttl = 0] = renewal.parts
      .flatMap(({ request }) => (request.type === 'transaction' ? request.operations : []))
      .flatMap((operation) => (operation.type === 'expire' ? operation.ttl : []));
    const expiry = this.#expiryOf(renewal.invoked, ttl);
    const writes = this.#findWrites(renewal.invoked, until);
    const certain = writes.find((write) => this.#isCertain(write, expiry));
    const loss = certain
      ? [`lost      ${certain.text} with the call at ${cite.start(certain.call.original)}`]
      : [...this.#formatRenewal(renewal, ttl, sent), ...this.#formatLoss(writes, expiry <= until)];
    const lines = [
      `acquired  with token ${lock.token} at ${cite.end(original)}`,
      ...loss,
      `evidence  at ${cite.end(evidence.call.original)}, ${evidence.text}`,
    ];
    return {
      lines: [
        `How ${client} lost the lock ${showKey(lock.key)}:`,
        ...lines.map((line) => `  ${line}`),
      ],
      ...(certain === undefined && { period: { client, from: renewal.invoked, until } }),
    };
  }

  /** True if the write certainly hit this holder, and not the previous or the next one. */
  #isCertain({ call, isRelease }: Write, expiry: number): boolean {
    if (isRelease) return call.completed !== NEVER;
    return call.invoked >= this.#holder.completed && call.completed < expiry;
  }

  #formatRenewal(renewal: DecodedCall, ttl: number, sent: readonly DecodedCall[]): string[] {
    const cite = this.#cite;
    const next = sent.slice(sent.indexOf(renewal) + 1).find((each) => each.completed === NEVER);
    return [
      `renewed   last by the request of ${cite.start(renewal.original)}, answered at ${cite.end(renewal.original)}`,
      ...(next ? [`          the request of ${cite.start(next.original)} got no reply`] : []),
      `valid     until ${cite.time(renewal.invoked + ttl)} at least, with a time to live of ${ttl} ms`,
    ];
  }

  #formatLoss(writes: readonly Write[], isDue: boolean): string[] {
    if (writes.length === 0)
      return [
        `lost      the key ${isDue ? 'expired' : 'vanished before its time'}; no call deleted it`,
      ];
    return [
      `lost      ${isDue ? 'the key expired' : 'the key vanished before its time'}, unless one of these calls took it:`,
      ...writes.slice(-MAX_SHOWN_WRITES).map(({ call, text }) => {
        const reply = call.completed === NEVER ? ', which got no reply' : '';
        return `          ${text} with the call at ${this.#cite.start(call.original)}${reply}`;
      }),
    ];
  }

  /** The first sign that the holder has lost its key. */
  #findEvidence(): Evidence | undefined {
    const holder = this.#holder;
    const { key, token } = holder.lock;
    const textOf = (call: DecodedCall): string | undefined => {
      const { client, lock } = call;
      const change = changesIn(call).find((each) => each.key === key && each.revision > token);
      if (change) return `${client} saw the key ${change.type} in revision ${change.revision}`;
      if (lock?.key !== key) return undefined;
      if (isHolder(call) && precedes(holder, call)) {
        const order = call.lock.token > token ? '' : ', which is not higher';
        return `${client} got the lock with token ${lock.token}${order}`;
      }
      const isOwn = this.#claims.includes(call);
      if (isOwn && lock.type === 'renewal' && lock.holds === false)
        return `a renewal of ${client} found the key gone`;
      const isTaken = !isOwn && lock.written !== undefined && call.invoked > holder.completed;
      return isTaken ? `${client} found the lock free and took it` : undefined;
    };
    // The sort is stable, so a lock call comes before the attempt that completes it.
    for (const call of this.#calls.toSorted((a, b) => a.completed - b.completed || 0)) {
      const text = textOf(call);
      if (text !== undefined) return { call, text };
    }
    return undefined;
  }

  /** The calls that have or may have changed the key in a period, other than attempts and renewals. */
  #findWrites(from: number, until: number): readonly Write[] {
    const { key } = this.#holder.lock;
    const value = this.#claims[0]?.lock?.value;
    const writesIn = (call: DecodedCall, part: CallPart): readonly Write[] => {
      const conditions = part.request.type === 'transaction' ? part.request.conditions : [];
      const guard = conditions.find((each) => each.key === key && each.type === 'is');
      const isRelease = guard?.type === 'is' && guard.value === value;
      // The release of another holder cannot affect this one.
      if (guard !== undefined && !isRelease) return [];
      return operationsOf(part).flatMap(([operation, reply]) => {
        const verb = WRITE_VERBS[operation.type];
        const isOfKey =
          'key' in operation ? operation.key === key : key.startsWith(operation.prefix);
        if (!isOfKey || verb === undefined || !hasEffect(operation, reply)) return [];
        const text = `${call.client} ${isRelease ? 'released it' : `${verb} the key`}`;
        return { call, text, isRelease };
      });
    };
    return this.#calls
      .filter((call) => call.lock === undefined && call.completed > from && call.invoked < until)
      .flatMap((call) => call.parts.flatMap((part) => writesIn(call, part)));
  }
}

const WRITE_VERBS: Readonly<Record<string, string>> = {
  delete: 'deleted',
  deletePrefix: 'deleted a prefix of',
  set: 'overwrote',
  expireAt: 'set a deadline for',
  expire: 'changed the time to live of',
};
