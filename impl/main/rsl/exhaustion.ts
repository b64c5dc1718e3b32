/**
 * # Agreeing on a request that exhausts the stack or the memory
 *
 * Such a request may fail on one replica and succeed on another, because their stacks and their free memory differ. The
 * replica undoes it like any failed request, but is then *in doubt* about that operation. It withholds its replies,
 * executes and saves nothing, and reports its checksum to the others:
 *
 * - A peer that has gone on may have answered clients, so its result is *final*. The replica settles if it has the same
 *   checksum, and otherwise takes a snapshot.
 * - If no result is final, none has been answered. All settle if their checksums are equal. Otherwise the replica with the
 *   lowest end point settles, which makes its result final. That needs a majority, which includes the peers that
 *   *abstain* because they wait for a snapshot.
 *
 * A replica that has *skipped* a request (`poisonRequests.ts`) was away for several restarts, during which any peer may have
 * answered. So it ranks last, and settles only once every member has reported, or has abstained without having answered.
 *
 * A replica that settles saves its state in the log, because a replay might have another result. So might a replica that has
 * been away, which is therefore sent the final result, and takes a snapshot.
 */
import type { EndPoint } from '../../../spec/framework/environment.ts';
import { marshal, parse } from '../../framework/marshal.ts';
import type { Servers } from '../../network/servers.ts';
import type { ExecutedOperation } from '../../rsl/policy.ts';
import type { Replica } from '../../rsl/replica.ts';
import { COMPARISON_MESSAGE, type ComparisonMessage } from '../../server/comparisonMessages.ts';

type Report = Extract<ComparisonMessage, { type: 'exhaustion' }>;
type Abstention = Extract<ComparisonMessage, { type: 'abstention' }>;

/** A replica in doubt repeats its report this often. Timeouts count these intervals. */
const REPORT_INTERVAL_MS = 50;

/** How long a majority waits for a connected peer, and for the proposer or a peer that has returned, which may have answered. */
const PEER_TIMEOUT_MS = 1000;
const PROPOSER_TIMEOUT_MS = 10_000;

/** A peer that has stopped may have answered just before. It is awaited until this long after it was last reached. */
const ABSENCE_TIMEOUT_MS = 20_000;
const SAMPLE_INTERVAL_MS = 500;

/** Stands for the checksum of an operation that has raised no doubt. No checksum has this value. */
const UNKNOWN = 2 ** 32;

interface Doubt extends ExecutedOperation {
  readonly hasSkipped: boolean;
  ms: number;
  /** The latest `ms` at which each peer was not reached. */
  readonly absentAtMs: Map<EndPoint, number>;
  /** True once the replica waits only for its state to be saved. */
  isSettled: boolean;
}

export interface ExhaustionOptions {
  /** Sends a reply that was withheld. */
  send(client: EndPoint, message: Uint8Array): void;
  /** Sends a request without an effect. A replica adopts only a snapshot that is ahead, which an idle service lacks. */
  advanceLog(): void;
  /** Schedules a batch of steps, after which {@link ExhaustionAgreement.check} must be called. */
  wake(): void;
  /** True if a request of this operation has failed without being executed. */
  hasSkipped(operation: number): boolean;
  /** True if an earlier run of this replica may have answered the operation. */
  mayHaveAnswered(operation: number): boolean;
}

type Network = Pick<Servers, 'service' | 'reached' | 'sendComparison' | 'onExhaustionReport'>;

export class ExhaustionAgreement {
  readonly #replica: Replica;
  readonly #network: Network;
  readonly #options: ExhaustionOptions;
  /** The latest report of each peer. */
  readonly #reports = new Map<EndPoint, Report>();
  #doubt: Doubt | undefined;
  #settled = { operation: -1, checksum: UNKNOWN };
  /** The latest abstention of each peer. */
  readonly #abstentions = new Map<EndPoint, Abstention>();
  /** The latest operation whose doubt has ended. A peer that lacks it needs a snapshot. */
  #latestDoubted = -1;
  /** This replica executes no operation before this one, and takes a snapshot instead. */
  #firstExecutable = 0;
  /** The reached peers that have been sent the final result. */
  #informed: ReadonlySet<EndPoint> = new Set();
  /** When each peer was last seen to be reached. The start of this replica stands for earlier times. */
  readonly #reachedAt = new Map<EndPoint, number>();
  readonly #startedAt = performance.now();
  #sampledAt = Number.NEGATIVE_INFINITY;
  #timer: NodeJS.Timeout | undefined;

  /** Call after the other hooks of the replica's policy are set. */
  constructor(replica: Replica, network: Network, options: ExhaustionOptions) {
    this.#replica = replica;
    this.#network = network;
    this.#options = options;
    network.onExhaustionReport = (server, bytes) => {
      const message = parse(COMPARISON_MESSAGE, bytes);
      if (message?.type === 'exhaustion') this.#receive(server, message);
      if (message?.type === 'abstention') this.#onAbstention(server, message);
    };
    const { policy, executor } = replica;
    const { mayExecute, isProvisional, needsOtherState, needsSnapshot, notSavedReason } = policy;
    policy.withholds = (executed) => this.#withholds(executed);
    policy.isInDoubt = () => this.#isInDoubt;
    policy.mayExecute = () =>
      this.#doubt === undefined
      && this.#firstExecutable <= executor.operationsComplete
      && mayExecute?.() !== false;
    policy.isProvisional = () => this.#isInDoubt || isProvisional?.() === true;
    policy.needsOtherState = () =>
      (this.#isInDoubt && this.#needsSnapshot) || needsOtherState?.() === true;
    policy.needsSnapshot = (server) =>
      this.#checkpointOf(server)
        <= Math.max(this.#latestDoubted, this.#abstentions.get(server)?.operation ?? -1)
      || needsSnapshot?.(server) === true;
    policy.notSavedReason = () =>
      this.#doubt?.isSettled === false
        ? 'because the replicas have not yet agreed on a call that has failed'
        : notSavedReason?.();
  }

  /** Call after each batch of steps. */
  check(): void {
    const doubt = this.#doubt;
    this.#runPeriodicTasks();
    if (this.#settled.operation >= 0) this.#informLaggards();
    if (doubt === undefined) return;
    const { replayCheck, policy } = this.#replica;
    if (!this.#isInDoubt) {
      this.#endDoubt();
      return;
    }
    if (!doubt.isSettled && this.#prevails(doubt)) {
      policy.beforeReplies?.(doubt.operation, doubt.checksum);
      doubt.isSettled = true;
      replayCheck?.requireSavedState();
      this.#options.wake();
    }
    if (!doubt.isSettled || replayCheck?.mustSaveState) return;
    this.#settled = { operation: doubt.operation, checksum: doubt.checksum };
    this.#endDoubt();
    this.#report(this.#settled, true);
    for (const [client, message] of doubt.replies) this.#options.send(client, message);
  }

  close(): void {
    clearInterval(this.#timer);
    this.#network.onExhaustionReport = () => {};
  }

  /** False as soon as a snapshot has replaced the state. */
  get #isInDoubt(): boolean {
    return this.#doubt?.operation === this.#replica.executor.operationsComplete - 1;
  }

  /** A replica that succeeds is in doubt too if another has failed, and may have settled. An earlier answer of its own comes first. */
  #withholds(executed: ExecutedOperation): boolean {
    const reports = this.#reportsOn(executed.operation);
    const mayGoOn =
      reports.length === 0
      || (this.#options.mayHaveAnswered(executed.operation)
        && reports.every(([, { isFinal }]) => isFinal === 0));
    if (!executed.isExhausted && mayGoOn) return false;
    const hasSkipped = this.#options.hasSkipped(executed.operation);
    this.#doubt = { ...executed, hasSkipped, ms: 0, absentAtMs: new Map(), isSettled: false };
    this.#timer = setInterval(() => this.#tick(), REPORT_INTERVAL_MS);
    this.#report(executed, false);
    return true;
  }

  #runPeriodicTasks(): void {
    const now = performance.now();
    if (now < this.#sampledAt + SAMPLE_INTERVAL_MS) return;
    this.#sampledAt = now;
    for (const server of this.#network.reached) this.#reachedAt.set(server, now);
    // A peer that has restarted has forgotten the doubt, and would send operations instead of a snapshot.
    if (this.#firstExecutable > this.#replica.executor.operationsComplete)
      this.#abstain(this.#firstExecutable - 1);
  }

  #isReached(server: EndPoint): boolean {
    return [...this.#network.reached].includes(server);
  }

  #isAwaited(server: EndPoint, { ms, proposer, absentAtMs }: Doubt): boolean {
    if (server === proposer && ms < PROPOSER_TIMEOUT_MS) return true;
    if (this.#isReached(server)) {
      const returnedAt = absentAtMs.get(server);
      return ms < (returnedAt === undefined ? PEER_TIMEOUT_MS : returnedAt + PROPOSER_TIMEOUT_MS);
    }
    const reachedAt = this.#reachedAt.get(server) ?? this.#startedAt;
    return performance.now() < reachedAt + ABSENCE_TIMEOUT_MS;
  }

  #checkpointOf(server: EndPoint): number {
    const { acceptor, membership } = this.#replica;
    return acceptor.lastCheckpointed[membership.indices.get(server) ?? -1] ?? 0;
  }

  #informLaggards(): void {
    const laggards = [...this.#network.reached].filter(
      (server) => this.#checkpointOf(server) <= this.#settled.operation,
    );
    if (laggards.some((server) => !this.#informed.has(server))) this.#report(this.#settled, true);
    if (laggards.length + this.#informed.size > 0) this.#informed = new Set(laggards);
  }

  #endDoubt(): void {
    this.#latestDoubted = Math.max(this.#latestDoubted, this.#doubt?.operation ?? -1);
    this.#doubt = undefined;
    clearInterval(this.#timer);
    this.#options.wake();
  }

  #reportsOn(operation: number): readonly (readonly [EndPoint, Report])[] {
    if (this.#reports.size === 0) return [];
    return [...this.#reports].filter(([, report]) => report.operation === operation);
  }

  /** The checksum of a peer that has gone on. A peer of release 0.8.0 shows that only by its checkpoint. */
  #finalChecksum({ operation, ms }: Doubt): number | undefined {
    const finals = this.#reportsOn(operation).filter(([, { isFinal }]) => isFinal === 1);
    // A peer that has taken a snapshot does not know the checksum, but its supplier may.
    if (finals.length > 0) return Math.min(...finals.map(([, { checksum }]) => checksum));
    const isAhead = (server: EndPoint): boolean =>
      this.#reports.get(server)?.operation !== operation && this.#checkpointOf(server) > operation;
    return ms >= PEER_TIMEOUT_MS && this.#replica.membership.others.some(isAhead)
      ? UNKNOWN
      : undefined;
  }

  /** True if this replica's result stands. */
  #prevails(doubt: Doubt): boolean {
    const final = this.#finalChecksum(doubt);
    if (final !== undefined) return final === doubt.checksum;
    const { me } = this.#replica.constants;
    // A peer that has reported and is gone will not settle.
    const isPresent = (server: EndPoint): boolean =>
      this.#isReached(server) || this.#isAwaited(server, doubt);
    const reports = new Map(
      this.#reportsOn(doubt.operation).filter(([server]) => isPresent(server)),
    );
    const hasReported = (server: EndPoint): boolean => {
      const { operation, mayHaveAnswered } = this.#abstentions.get(server) ?? {};
      const abstains = operation === doubt.operation && !(doubt.hasSkipped && mayHaveAnswered);
      return server === me || reports.has(server) || abstains;
    };
    const members = this.#network.service.servers.map(({ endPoint }) => endPoint);
    const isComplete = doubt.hasSkipped
      ? members.every(hasReported)
      : 2 * members.filter(hasReported).length > members.length
        && members.every((server) => hasReported(server) || !this.#isAwaited(server, doubt));
    const isUnanimous = reports.values().every(({ checksum }) => checksum === doubt.checksum);
    const ranksFirst = reports
      .entries()
      .every(([server, { hasSkipped }]) =>
        hasSkipped === Number(doubt.hasSkipped) ? me < server : hasSkipped === 1,
      );
    return isComplete && (isUnanimous || ranksFirst);
  }

  #tick(): void {
    const doubt = this.#doubt;
    if (doubt === undefined) return;
    doubt.ms += REPORT_INTERVAL_MS;
    for (const server of this.#replica.membership.others)
      if (!this.#isReached(server)) doubt.absentAtMs.set(server, doubt.ms);
    this.#report(doubt, false);
    // A peer that has returned learns from a later operation that it lacks this one.
    const isPeerSilent =
      doubt.ms % PEER_TIMEOUT_MS === 0
      && doubt.absentAtMs
        .keys()
        .some(
          (server) =>
            this.#isReached(server) && this.#reports.get(server)?.operation !== doubt.operation,
        );
    if (!doubt.isSettled && (isPeerSilent || this.#finalChecksum(doubt) !== undefined))
      this.#options.advanceLog();
    this.#options.wake();
  }

  #report({ operation, checksum }: Pick<Report, 'operation' | 'checksum'>, isFinal: boolean): void {
    const flags = {
      isFinal: Number(isFinal),
      hasSkipped: Number(this.#options.hasSkipped(operation)),
    };
    const report = { type: 'exhaustion', operation, checksum, ...flags } as const;
    if (isFinal) this.#latestDoubted = Math.max(this.#latestDoubted, operation);
    this.#network.sendComparison(marshal(COMPARISON_MESSAGE, report));
  }

  get #needsSnapshot(): boolean {
    const doubt = this.#doubt;
    if (doubt === undefined) return this.#replica.policy.mayExecute?.() === false;
    return !doubt.isSettled && (this.#finalChecksum(doubt) ?? doubt.checksum) !== doubt.checksum;
  }

  #abstain(operation: number): void {
    this.#firstExecutable = Math.max(this.#firstExecutable, operation + 1);
    const mayHaveAnswered = Number(this.#options.mayHaveAnswered(operation));
    const abstention = { type: 'abstention', operation, mayHaveAnswered } as const;
    this.#network.sendComparison(marshal(COMPARISON_MESSAGE, abstention));
  }

  /** The peer may have reported before a restart, and will not settle. */
  #onAbstention(server: EndPoint, abstention: Abstention): void {
    this.#abstentions.set(server, abstention);
    const { operation, isFinal } = this.#reports.get(server) ?? {};
    if (operation === abstention.operation && isFinal === 0) this.#reports.delete(server);
  }

  #receive(server: EndPoint, report: Report): void {
    const { operation, isFinal } = report;
    const next = this.#replica.executor.operationsComplete;
    if (isFinal === 1) this.#firstExecutable = Math.max(this.#firstExecutable, operation);
    else if (operation >= next && this.#needsSnapshot) this.#abstain(operation);
    if (operation >= next || operation === this.#doubt?.operation) {
      this.#reports.set(server, report);
      this.#options.wake();
    } else if (isFinal === 0) {
      const checksum = operation === this.#settled.operation ? this.#settled.checksum : UNKNOWN;
      this.#report({ operation, checksum }, true);
    }
  }
}
