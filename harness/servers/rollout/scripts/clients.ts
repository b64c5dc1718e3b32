/** # The clients of the ledger, which run in the operator's process */
import { setTimeout as sleep } from 'node:timers/promises';
import { RslClient } from '../../../../impl/rsl/client/client.ts';
import type { Shell } from '../../../programs/world/shell.ts';
import { failIfAny } from '../../cluster/audit/verdicts.ts';
import { pick, randomBelow, recordCall } from '../../cluster/scripts/script.ts';
import { THROWN } from '../checker.ts';
import {
  decode,
  encode,
  isRead,
  type LedgerReply,
  type LedgerRequest,
  MAX_STACK,
} from '../ledger.ts';
import { CLAUSES } from '../requirements.ts';
import type { RolloutScenario } from '../scenario.ts';

const CLIENTS = 2;
const TIMEOUT_MS = 3_000;
const MAX_GAP_MS = 80;

/** An operation that is listed twice is twice as frequent. */
const MIX = ['deposit', 'deposit', 'deposit', 'deposit', 'fail', 'balance', 'failToRead'] as const;

/** The loads are multiples of the capacity, and the durations multiples of the timeout. */
const PEAK = { load: 3, duration: 6 };
const NORMAL = { load: 0.5, recovery: 2, duration: 1 };
const MIN_GOODPUT = 0.5;
const OFFER_INTERVAL_MS = 20;

/**
 * A server undoes a call that throws by loading a snapshot, which takes `loadMs`. The failing client keeps `calls` in
 * flight. The healthy client's rate is measured after `warmUpMs`.
 */
const THROWING = { loadMs: 50, calls: 8, warmUpMs: 1_500, measuredMs: 1_500, gapMs: 20 };

/** Before that, it makes this many calls at once. Another call may wait for that many undos, besides its packets. */
const BURST = { calls: 100, undos: 3, measuredMs: 500 };

/** The share of deposits that may overflow a stack, while there are any. */
const DEEP_ONE_IN = 8;

export class Clients {
  /** The version of the ledger's requests that a quarter of the writes require. The others require version 1. */
  version = 1;
  /** Whether some deposits overflow the stacks of some or all servers. */
  areDeep = false;
  readonly #shell: Shell;
  readonly #serviceFile: string;
  #connected: readonly RslClient[] = [];
  #loops: readonly Promise<void>[] = [];
  #isRunning = false;
  #lastId = 0;

  constructor(shell: Shell, serviceFile: string) {
    this.#shell = shell;
    this.#serviceFile = serviceFile;
  }

  async connect(count = CLIENTS, timeout = TIMEOUT_MS): Promise<void> {
    this.close();
    const connect = () => RslClient.connect(this.#serviceFile, { timeout, connectTimeout: 60_000 });
    this.#connected = await Promise.all(Array.from({ length: count }, connect));
  }

  close(): void {
    for (const client of this.#connected) client.close();
  }

  start(): void {
    if (this.#isRunning) return;
    this.#isRunning = true;
    this.#loops = this.#connected.map(async (client) => {
      while (this.#isRunning) {
        await Promise.all(
          Array.from({ length: 1 + randomBelow(2) }, () => this.#call(client, this.#next())),
        );
        await sleep(randomBelow(MAX_GAP_MS));
      }
    });
  }

  /** Resolves when all calls have ended. */
  async stop(): Promise<void> {
    this.#isRunning = false;
    await Promise.all(this.#loops);
  }

  /** Makes one call of each kind. Throws if one gets no reply. */
  async tryAll(version: number): Promise<void> {
    const requests: readonly LedgerRequest[] = [
      { op: 'deposit', id: ++this.#lastId, version },
      { op: 'fail', id: ++this.#lastId },
      { op: 'failToRead' },
      { op: 'list' },
    ];
    for (const request of requests)
      if (!(await this.#call(pick(this.#connected) as RslClient, request)))
        throw new Error(`${request.op} has failed`);
  }

  /** Offers more than the capacity, and then less. No fault may strike meanwhile. */
  async peak({ clients, costMs, timeoutMs }: RolloutScenario['setup']['peak']): Promise<void> {
    await this.connect(clients, timeoutMs);
    const offer = (load: number, timeouts: number) =>
      this.#offer(costMs, load, timeouts * timeoutMs);
    const successes = async (calls: readonly Promise<boolean>[]) =>
      (await Promise.all(calls)).filter(Boolean).length;
    const during = await offer(PEAK.load, PEAK.duration);
    const recovering = await offer(NORMAL.load, NORMAL.recovery);
    const after = await offer(NORMAL.load, NORMAL.duration);
    await Promise.all(recovering);
    const phases = [
      [CLAUSES.recovers, after, after.length],
      [CLAUSES.goodput, during, (MIN_GOODPUT * during.length) / PEAK.load],
    ] as const;
    for (const [clause, calls, needed] of phases) {
      const count = await successes(calls);
      failIfAny(
        this.#shell,
        clause,
        count < needed ? [`${count} of ${calls.length} have succeeded.`] : [],
      );
    }
  }

  /** Compares the rate of one client alone, and beside one whose calls all throw. No fault may strike meanwhile. */
  async callBesideFailures(): Promise<void> {
    const [healthy, failing] = this.#connected as readonly [RslClient, RslClient];
    const deposit = (loadMs: number) =>
      this.#call(healthy, { op: 'deposit', id: ++this.#lastId, loadMs });
    /** Returns how long each took, which is for ever if it failed. */
    const depositFor = async (durationMs: number): Promise<readonly number[]> => {
      const times: number[] = [];
      const end = performance.now() + durationMs;
      for (; performance.now() < end; await sleep(THROWING.gapMs)) {
        const startedAt = performance.now();
        const isAnswered = await deposit(THROWING.loadMs);
        times.push(isAnswered ? performance.now() - startedAt : Number.POSITIVE_INFINITY);
      }
      return times;
    };
    const countDeposits = async (durationMs: number) =>
      (await depositFor(durationMs)).filter(Number.isFinite).length;
    const fail = () => this.#call(failing, { op: 'fail', id: ++this.#lastId });
    const alone = await countDeposits(THROWING.measuredMs);
    // After a failure, the servers know how long a load takes, and forget how many writes have succeeded together.
    await fail();
    const usualMs = Math.max(...(await depositFor(THROWING.warmUpMs)));
    const burst = Array.from({ length: BURST.calls }, fail);
    const waitedMs = Math.max(...(await depositFor(BURST.measuredMs)));
    const isTooLong = waitedMs > usualMs + BURST.undos * THROWING.loadMs;
    failIfAny(this.#shell, CLAUSES.burst, isTooLong ? [`A call has taken ${waitedMs} ms.`] : []);
    await Promise.all(burst);
    let isFailing = true;
    let failed = 0;
    const failures = Array.from({ length: THROWING.calls }, async () => {
      for (; isFailing; failed++) await fail();
    });
    // Servers hold a client back longest once it has failed more often than in a burst.
    while (failed <= BURST.calls) await countDeposits(THROWING.warmUpMs);
    const beside = await countDeposits(THROWING.measuredMs);
    isFailing = false;
    await Promise.all([...failures, deposit(0)]);
    const problem = `${beside} calls have succeeded beside it, and ${alone} without it.`;
    failIfAny(this.#shell, CLAUSES.isolation, 2 * beside < alone ? [problem] : []);
  }

  /** Makes a deposit after which all replicas differ. */
  async breakDeterminism(): Promise<void> {
    const request = { op: 'deposit', id: ++this.#lastId, isRandom: true } as const;
    await this.#call(pick(this.#connected) as RslClient, request);
  }

  /** Resolves to true if any client gets an answer. */
  async isAnswered(): Promise<boolean> {
    const calls = this.#connected.flatMap((client) => [
      this.#call(client, { op: 'list' }),
      this.#call(client, { op: 'deposit', id: ++this.#lastId }),
    ]);
    return (await Promise.all(calls)).includes(true);
  }

  async #offer(costMs: number, load: number, durationMs: number): Promise<Promise<boolean>[]> {
    const calls: Promise<boolean>[] = [];
    for (let elapsed = 0; elapsed < durationMs; elapsed += OFFER_INTERVAL_MS) {
      while (calls.length * costMs < elapsed * load) {
        const client = this.#connected[calls.length % this.#connected.length] as RslClient;
        calls.push(this.#call(client, { op: 'deposit', id: ++this.#lastId, costMs }));
      }
      await sleep(OFFER_INTERVAL_MS);
    }
    return calls;
  }

  #next(): LedgerRequest {
    const op = pick(MIX) ?? 'deposit';
    if (op === 'balance' || op === 'failToRead') return { op };
    const version = randomBelow(4) === 0 ? this.version : 1;
    const isDeep = this.areDeep && op === 'deposit' && randomBelow(DEEP_ONE_IN) === 0;
    const depth = isDeep ? 2 + randomBelow(MAX_STACK) : 0;
    return { op, id: ++this.#lastId, costMs: randomBelow(3), version, depth };
  }

  /** Returns whether the call was answered. */
  #call(client: RslClient, request: LedgerRequest): Promise<boolean> {
    const { id, version }: { id?: number; version?: number } = 'id' in request ? request : {};
    const submit = () =>
      client
        .submit(encode(request), { reads: isRead(request), requestsVersion: version })
        .then(decode<LedgerReply>, (error: Error) => {
          if (error.name === 'ServiceError') return THROWN;
          throw error;
        });
    return recordCall(this.#shell, [request.op, id], request, submit, formatReply);
  }
}

function formatReply(reply: unknown): string {
  const { length, balance } = reply as LedgerReply;
  return reply === THROWN ? 'a ServiceError' : `${balance} at entry ${length}`;
}
