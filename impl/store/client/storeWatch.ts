/**
 * # Watching a store
 *
 * A watcher repeatedly reads the changes after its revision; see `spec/apps/storeChanges.ts`. Normally it long-polls
 * one server, which answers when there is a change, and then streams further ones. If a poll fails, the watcher falls
 * back to an ordinary read, which also finds the leader.
 *
 * A *rollback* puts the servers back to earlier data. It invalidates revisions, so each revision is paired with the
 * rollback count at which it was seen.
 */
import type { Text } from '../../apps/messages.ts';
import { Probe } from '../../framework/probes.ts';
import type { SubmitOptions } from '../../rsl/client/client.ts';
import type { PollStream } from '../../rsl/client/polls.ts';
import { POLL_MS } from '../../rsl/pollFrames.ts';
import {
  type ChangeMessage,
  decodeReply,
  keyPoll,
  type StoreReply,
  type UserRequest,
} from '../machine/storeMessages.ts';
import { errorOf, type StoreRequests } from './storeRequests.ts';

const POLL_FAILED = new Probe('storeServer', 'a watcher falls back to an ordinary read');
const READ_FORGOTTEN = new Probe(
  'storeServer',
  'a watcher reads changes that the store has forgotten',
);
const LEADER_CHECKED = new Probe('storeServer', 'an idle watcher looks for the leader');

/**
 * The options of {@link StoreClient.watch}.
 *
 * @example
 * const store = await StoreClient.connect('My.IronRSLStore.service.txt');
 * const since = await store.revision();
 * await store.set('config/mode', 'fast');
 * for await (const change of store.watch({ prefix: 'config/', since })) {
 *   console.log(change.revision, change.type, `${change.key}`, `${change.value}`);
 *   break;
 * }
 * store.close();
 */
export interface WatchOptions {
  /** Watches only the keys with this prefix. The user needs the right to read all of them. */
  readonly prefix?: Text | undefined;
  /** Watches only this key, instead of a prefix. The user needs the right to read just that key. */
  readonly key?: Text | undefined;
  /** Yields the changes after this revision. Default: the revision at the time of the call. */
  readonly since?: number | undefined;
  /** Ends the watch, as closing the client does. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * A change of one key, as a watch yields it. A transaction is several changes, and setting a time to live is none. See
 * the example of {@link WatchOptions}.
 */
export interface StoreChange {
  /** What happened to the key. */
  readonly type: 'set' | 'deleted' | 'expired';
  /** One more than the revision of the store's previous change. Pass it as `since` to continue after this one. */
  readonly revision: number;
  /** The key that changed. */
  readonly key: Buffer;
  /** The value that was set. One of more than 256 KiB is omitted; read it with `get`. */
  readonly value?: Buffer;
}

/**
 * The changes that one request, such as a transaction, has made to the watched keys. See the example of
 * {@link StoreClient.watchTransactions}.
 */
export interface StoreCommit {
  /** The store's revision after the request. Pass it as `since` to continue after this one. */
  readonly revision: number;
  /** The changes, in order. */
  readonly changes: readonly StoreChange[];
}

/** The commits that a reply has completed. All up to `revision` have now been delivered. */
interface CommitPage {
  readonly revision: number;
  readonly commits: readonly StoreCommit[];
}

/** Where a watch continues. */
interface Position {
  readonly since: number;
  readonly rollbacks: number;
}

type WatchRequest = UserRequest & { readonly type: 'changes' | 'commits' };
type WatchReply = StoreReply & { readonly type: 'changed' | 'commits' };

/**
 * The store does not have the changes that a watcher needs next: the watcher fell too far behind, or the store was
 * restored to an earlier state.
 *
 * @executed A watch changes nothing.
 * @remedy Get the store's `revision()`, read the keys again, and watch with that revision as `since`.
 * @example
 * if (error instanceof ChangesForgottenError) since = await store.revision();
 */
export class ChangesForgottenError extends Error {
  override readonly name = 'ChangesForgottenError';

  constructor(since: number, reason: string) {
    super(
      `The store does not have the changes after revision ${since}: ${reason}. Read the keys again, and watch from then on`,
    );
  }
}

/** The pause after a server has rejected a poll, which it does at once. An unanswered poll is followed by none. */
const FALLBACK_INTERVAL_MS = 100;

/** How often a watcher polls without an answer before it believes an ordinary read that returns `forgotten`. */
const MAX_UNANSWERED_POLLS = 3;

/** For how many returned revisions the client remembers the rollback count. */
const MAX_TRACKED_REVISIONS = 1_000;

export const ROLLED_BACK = 'its servers were put back to earlier data';

export class Watches {
  readonly #requests: StoreRequests;
  /** When a watcher last made sure that the server it polls is not cut off from the others. */
  #checkedAt = Number.NEGATIVE_INFINITY;
  /** The rollback count for each revision recently returned to the caller, who may watch from it. */
  readonly #rollbacksBefore = new Map<number, number>();

  constructor(requests: StoreRequests) {
    this.#requests = requests;
  }

  async revision(options?: SubmitOptions): Promise<number> {
    const { revision } = await this.#requests.expect('status', { type: 'status' }, options);
    this.#remember(revision, this.#rollbacks);
    return revision;
  }

  watch(options: WatchOptions): AsyncGenerator<StoreChange, void> {
    const { key, signal } = options;
    // Every version of the store can read the changes of a prefix.
    const request = requestOf(key === undefined ? 'changes' : 'commits', options);
    const read = (start: Position) => this.#replies(request, start, signal);
    return this.#deliver(this.#start(options), signal, read, changesIn);
  }

  watchCommits(options: WatchOptions): AsyncGenerator<StoreCommit, void> {
    const { signal } = options;
    const request = requestOf('commits', options);
    const read = (start: Position) => this.#commitPages(request, start, signal);
    return this.#deliver(this.#start(options), signal, read, ({ commits }) => commits);
  }

  /** Also yields pages without commits, of which the first has the starting revision. May throw once it is stopped. */
  async *commitPages(options: WatchOptions): AsyncGenerator<CommitPage, void> {
    const start = await this.#start(options);
    yield { revision: start.since, commits: [] };
    yield* this.#commitPages(requestOf('commits', options), start, options.signal);
  }

  /** Fetches the revision now, not at a generator's first `next()`. */
  #start({ since, signal }: WatchOptions): Promise<Position> {
    const rollbacks =
      since === undefined ? undefined : (this.#rollbacksBefore.get(since) ?? this.#rollbacks);
    const start = this.#status(signal).then(({ revision }) => {
      if (since !== undefined && since > revision)
        throw new ChangesForgottenError(since, `its latest revision is ${revision}`);
      return { since: since ?? revision, rollbacks: rollbacks ?? this.#rollbacks };
    });
    start.catch(() => {});
    return start;
  }

  /** Waits until a key that existed at `revision` may have changed. Needs only the right to read that key. */
  async untilChanged(key: Text, revision: number, signal: AbortSignal | undefined): Promise<void> {
    const requests = this.#requests;
    const read = { type: 'length', key } as const;
    for (let since = revision; ;) {
      const polled = await requests.poll(keyPoll(key, since), signal);
      if (polled?.type === 'batched') {
        const [status] = polled.replies;
        const isUnchanged = polled.holds;
        if (!isUnchanged || status?.type !== 'status') return;
        since = Math.max(since, status.revision);
      } else if (polled !== undefined) await requests.sleep(FALLBACK_INTERVAL_MS, signal);
      // The polled server may be cut off from the others, so an ordinary read checks that the key still exists.
      const reply = await this.#requests.askUntilAnswered(read, signal);
      if (reply?.type === 'notFound') return;
      if (reply !== undefined && reply.type !== 'number') throw errorOf(read, reply);
    }
  }

  get #rollbacks(): number {
    return this.#requests.client.rollbacks.count;
  }

  #remember(revision: number, rollbacks: number): void {
    // No change precedes revision 0, so it is the same after a rollback.
    if (revision === 0) return;
    const remembered = this.#rollbacksBefore;
    remembered.delete(revision);
    remembered.set(revision, rollbacks);
    const [oldest = revision] = remembered.keys();
    if (remembered.size > MAX_TRACKED_REVISIONS) remembered.delete(oldest);
  }

  async #status(signal: AbortSignal | undefined): Promise<{ readonly revision: number }> {
    const request = { type: 'status' } as const;
    for (;;) {
      const reply = await this.#requests.askUntilAnswered(request, signal);
      if (reply?.type === 'status') return reply;
      if (reply !== undefined) throw errorOf(request, reply);
    }
  }

  #isStopped(signal: AbortSignal | undefined): boolean {
    return signal?.aborted === true || this.#requests.client.closed.aborted;
  }

  /** Yields the items of each page to the user, and ends without an error when the watch is stopped. */
  async *#deliver<Page, Item extends { readonly revision: number }>(
    start: Promise<Position>,
    signal: AbortSignal | undefined,
    read: (start: Position) => AsyncIterable<Page>,
    itemsIn: (page: Page) => readonly Item[],
  ): AsyncGenerator<Item, void> {
    let lastYielded: readonly [revision: number, rollbacks: number] | undefined;
    try {
      const position = await start;
      for await (const page of read(position)) {
        for (const item of itemsIn(page)) {
          if (this.#isStopped(signal)) return;
          lastYielded = [item.revision, position.rollbacks];
          yield item;
        }
      }
    } catch (error) {
      if (!this.#isStopped(signal)) throw error;
    } finally {
      if (lastYielded !== undefined) this.#remember(...lastYielded);
    }
  }

  /** Joins the parts of a commit that several replies have. If the start lies within a commit, it reads all of that. */
  async *#commitPages(
    request: WatchRequest,
    start: Position,
    signal: AbortSignal | undefined,
  ): AsyncGenerator<CommitPage, void> {
    let open: { readonly revision: number; readonly changes: StoreChange[] } | undefined;
    let revision = start.since;
    for await (const reply of this.#replies(request, start, signal)) {
      const parts = reply.type === 'commits' ? reply.commits : [];
      const first = parts[0]?.first ?? Number.POSITIVE_INFINITY;
      if (first <= start.since && revision === start.since && open === undefined) {
        if (first === 0)
          throw new ChangesForgottenError(revision, 'it keeps only a part of the next transaction');
        return yield* this.#commitPages(request, { ...start, since: first - 1 }, signal);
      }
      const commits: StoreCommit[] = [];
      for (const { last, changes } of parts) {
        if (open !== undefined && open.revision < last) commits.push(open);
        if (open?.revision !== last) open = { revision: last, changes: [] };
        for (const change of changes) open.changes.push(toStoreChange(change));
      }
      if (open !== undefined && open.revision <= reply.revision) {
        commits.push(open);
        open = undefined;
      }
      revision = open === undefined ? reply.revision : (commits.at(-1)?.revision ?? revision);
      yield { revision, commits };
    }
  }

  /** Yields the replies to a request that continues each time where the last one ended. */
  async *#replies(
    selection: WatchRequest,
    start: Position,
    signal: AbortSignal | undefined,
  ): AsyncGenerator<WatchReply, void> {
    let { since } = start;
    let hasChanged = false;
    let stream: PollStream | undefined;
    while (!this.#isStopped(signal)) {
      const request = { ...selection, since };
      // Use single polls until the first change: many watches end there, and would leave a stream behind.
      if (hasChanged) stream ??= this.#requests.stream(request, signal);
      // A stream is a promise of one reply and the `next` stream. `polled` is undefined if no reply came.
      const streamed = await stream;
      const polled = stream
        ? streamed && decodeReply(streamed.message)
        : await this.#requests.poll(request, signal);
      stream = streamed?.next;
      const reply = isWatchReply(polled)
        ? polled
        : await this.#readChanges(request, polled, signal);
      if (start.rollbacks !== this.#rollbacks) throw new ChangesForgottenError(since, ROLLED_BACK);
      if (isEmpty(reply)) this.#checkLeader(since);
      else hasChanged = true;
      yield reply;
      since = reply.revision;
    }
  }

  /** Falls back to an ordinary read after a poll has failed with the reply `polled`. */
  async #readChanges(
    request: WatchRequest,
    polled: StoreReply | undefined,
    signal: AbortSignal | undefined,
  ): Promise<WatchReply> {
    const requests = this.#requests;
    const { since } = request;
    POLL_FAILED.hit();
    const unchanged = { type: 'changed', revision: since, changes: [] } as const;
    const reply = (await this.#requests.askUntilAnswered(request, signal)) ?? unchanged;
    if (reply.type === 'forgotten') {
      READ_FORGOTTEN.hit();
      const retried = await pollPastForgotten(requests, request, signal);
      if (retried) return retried;
      throw new ChangesForgottenError(
        since,
        `it keeps only those after revision ${reply.revision}`,
      );
    }
    if (!isWatchReply(reply)) throw errorOf(request, reply);
    const wasPollRejected = polled !== undefined;
    if (isEmpty(reply) && wasPollRejected) await requests.sleep(FALLBACK_INTERVAL_MS, signal);
    return reply;
  }

  /**
   * An empty poll may mean that the server is partitioned, so an ordinary request finds the leader for the next polls.
   * The leader is never behind a watcher, so a lower revision counts as a rollback. Servers normally report one when a
   * client connects, but not if they were restored from a snapshot of running servers.
   */
  #checkLeader(since: number): void {
    const now = this.#requests.client.timers.now();
    if (now - this.#checkedAt < POLL_MS.value) return;
    this.#checkedAt = now;
    LEADER_CHECKED.hit();
    const { rollbacks } = this.#requests.client;
    const { count } = rollbacks;
    this.#requests.expect('status', { type: 'status' }, { timeout: 2 * POLL_MS.value }).then(
      ({ revision }) => {
        if (revision < since && rollbacks.count === count) rollbacks.count++;
      },
      () => {},
    );
  }
}

/**
 * Repeats a read that returned `forgotten` as a poll, because only a poll skips the forgotten changes of other keys.
 * The read has found the leader for it. Returns `undefined` if the poll fails too.
 */
export async function pollPastForgotten(
  requests: Pick<StoreRequests, 'poll'>,
  request: WatchRequest,
  signal: AbortSignal | undefined,
): Promise<WatchReply | undefined> {
  for (let count = 0; count < MAX_UNANSWERED_POLLS; count++) {
    const reply = await requests.poll(request, signal);
    if (reply !== undefined) return isWatchReply(reply) ? reply : undefined;
  }
  return undefined;
}

function requestOf(type: WatchRequest['type'], { prefix, key }: WatchOptions): WatchRequest {
  if (prefix !== undefined && key !== undefined)
    throw new TypeError('A watch has a prefix or a key, but not both');
  if (type === 'changes') return { type, prefix: prefix ?? '', since: 0 };
  return { type, prefix: key ?? prefix ?? '', isKey: key !== undefined, since: 0 };
}

const isWatchReply = (reply: StoreReply | undefined): reply is WatchReply =>
  reply?.type === 'changed' || reply?.type === 'commits';

const isEmpty = (reply: WatchReply): boolean =>
  (reply.type === 'changed' ? reply.changes : reply.commits).length === 0;

const changesIn = (reply: WatchReply): readonly StoreChange[] =>
  (reply.type === 'changed' ? reply.changes : reply.commits.flatMap(({ changes }) => changes)).map(
    toStoreChange,
  );

const toStoreChange = (change: ChangeMessage): StoreChange =>
  change.type === 'setLong' ? { ...change, type: 'set' } : change;
