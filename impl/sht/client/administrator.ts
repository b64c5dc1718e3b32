/** # An administrator of a sharded hash table */
import { type AdministratorOptions, requireAdministrator } from '../../client/caller.ts';
import { nonce } from '../../framework/nonce.ts';
import {
  readServiceIdentity,
  requireServiceType,
  type ServiceIdentity,
} from '../../identity/identity.ts';
import { KEY_INF, type KeyRange, type Reason, type Status } from '../messages.ts';
import { type Arrangement, type ArrangeOptions, arrange } from './arrange.ts';
import { OrderRefusedError, SilentHostError } from './errors.ts';
import { type HostResponse, requestFromHost, ShtHosts, sendShardCommand } from './hosts.ts';
import {
  evenTargets,
  type HostReport,
  isEven,
  type KeyLayout,
  type MoveTarget,
  mergeReports,
  overlapOf,
  reportOf,
} from './keyLayout.ts';
import { getRequest, shardCommand, statusRequest } from './messages.ts';
import { moveAsOriginal, type OriginalMoveOptions } from './originalMoves.ts';

const TIMEOUT_MS = 10_000;
const SETTINGS = { inFlight: 256, inFlightBytes: 1024 * 1024, retry: 1000 };

/** The maximum number of sample keys requested from each host. */
const SAMPLES_PER_HOST = 1024;

const POLL_INTERVAL_MS = 50;

/** After this many inconsistent status polls, a move in progress is no longer a plausible cause. */
const MAX_POLL_ATTEMPTS = 40;

/**
 * An administrator of the sharded hash table.
 *
 * Finds out where keys are, and moves them. It sends a shard command to each host that owns some of the keys, then
 * polls until they have arrived. The program may exit early, because hosts finish their commands by themselves.
 * Repeating a move is safe, however far it got.
 *
 * An administrator's key persists, and so do the sequence numbers that hosts keep for it. A session with such a key
 * therefore starts by fetching them. Two programs must not use the same key concurrently.
 *
 * Hosts in compatible mode do not report their keys, so they can be neither polled nor rebalanced. Use
 * {@link ShtAdministrator.moveAsOriginal} to move their keys.
 *
 * @example
 * const administrator = await ShtAdministrator.connect('My.IronSHT.service.txt');
 * await administrator.arrange([{ range: { low: 0n, high: 1000n }, recipient: 1 }], {
 *   progress: ({ keysLeft }) => console.log(`${keysLeft} keys left`),
 * });
 * console.log((await administrator.survey()).segments);
 * administrator.close();
 */
export class ShtAdministrator {
  /** The contents of the service file. */
  readonly service: ServiceIdentity;
  readonly #hosts: ShtHosts;
  readonly #timeout: number;

  private constructor(service: ServiceIdentity, hosts: ShtHosts, timeout: number) {
    this.service = service;
    this.#hosts = hosts;
    this.#timeout = timeout;
  }

  /**
   * Connects to the hosts of a service, given as an identity or as the path of its service file. Throws a UsageError if
   * the file cannot be read or the key is not an administrator's, and a ServiceUnreachableError if no host is reached
   * in time.
   */
  static async connect(
    service: ServiceIdentity | string,
    { key, timeout = TIMEOUT_MS, signal, log }: AdministratorOptions = {},
  ): Promise<ShtAdministrator> {
    const identity = typeof service === 'string' ? readServiceIdentity(service) : service;
    requireServiceType(identity, 'IronSHT');
    if (key !== undefined) requireAdministrator(identity, key);
    const hosts = await ShtHosts.connect(identity, {
      ...SETTINGS,
      connectTimeout: timeout,
      signal,
      log,
      identity: key,
      nonce: key && nonce(),
    });
    return new ShtAdministrator(identity, hosts, timeout);
  }

  /** Polls all hosts for the keys that they own. Throws a {@link SilentHostError} if one does not report. */
  async survey(): Promise<KeyLayout> {
    for (let attempt = 1; ; attempt++) {
      const reports = await Promise.all(
        this.#hosts.sessions.map((_, host) => this.#fetchReport(host)),
      );
      const layout = mergeReports(reports);
      if (layout !== undefined) return layout;
      if (attempt === MAX_POLL_ATTEMPTS) throw this.#overlapError(reports);
      await this.pause(POLL_INTERVAL_MS);
    }
  }

  #overlapError(reports: readonly HostReport[]): Error {
    const { owners = [], low = 0n, high = KEY_INF } = overlapOf(reports) ?? {};
    const names = owners.map((host) => this.nameOf(host)).join(' and ');
    return new Error(
      `${names} have both claimed keys ${low} to ${high - 1n}, for longer than any move should take: `
        + 'was one of them restarted without its store?',
    );
  }

  /** Returns one host's report, or a {@link SilentHostError} if it does not send one. */
  report(host: number): Promise<HostReport | SilentHostError> {
    return this.#fetchReport(host).catch((error: unknown) => {
      if (error instanceof SilentHostError) return error;
      throw error;
    });
  }

  /** True if any host is an original IronFleet host or in compatible mode. Throws a {@link SilentHostError}. */
  async hasOriginals(): Promise<boolean> {
    const originals = await Promise.all(
      this.#hosts.sessions.map((_, host) => this.#isOriginal(host)),
    );
    return originals.includes(true);
  }

  /**
   * Moves keys until each target's recipient owns its range. Throws an {@link OrderRefusedError} if a host permanently
   * rejects a command, a {@link StuckError} if nothing moves for too long, and the signal's reason if it is aborted.
   */
  async arrange(
    targets: readonly MoveTarget[],
    options: ArrangeOptions = {},
  ): Promise<Arrangement> {
    for (const target of targets) this.#requireTarget(target);
    return arrange(this, targets, options);
  }

  /**
   * Distributes the keys evenly, one range per host. Returns the result, or `undefined` if they are already balanced.
   * Throws like {@link arrange}.
   */
  async rebalance(options: ArrangeOptions = {}): Promise<Arrangement | undefined> {
    const layout = await this.survey();
    if (isEven(layout)) return undefined;
    const targets = evenTargets(layout);
    const nonEmptyHost = layout.hosts.findIndex(({ keys }) => keys > 0);
    // Hosts send key samples only to administrators.
    if (targets.length === 0 && nonEmptyHost >= 0) {
      throw new OrderRefusedError(this.nameOf(nonEmptyHost), 'only an administrator may move keys');
    }
    return this.arrange(targets, options);
  }

  /** Sends `host` a shard command to delegate `range`. Returns the reason if it is rejected. */
  async order(host: number, range: KeyRange, recipient: number): Promise<Reason | undefined> {
    await this.#requireStatusSupport(host);
    const answer = await this.#sendCommand(host, range, recipient);
    if (answer.type === 'refusal') return answer.reason;
    if (answer.type === 'silence' || answer.type === 'lost') throw this.#silentHostError(host);
    return undefined;
  }

  /**
   * Moves a range in a service that has hosts in compatible mode, and checks that it has arrived. Returns the number of
   * chunks that were moved. Throws like {@link arrange}.
   */
  async moveAsOriginal(target: MoveTarget, options: OriginalMoveOptions = {}): Promise<number> {
    this.#requireTarget(target);
    return moveAsOriginal(
      {
        count: this.service.servers.length,
        get: (host, key) => this.#request(host, getRequest(key)),
        order: async (host, range, recipient) => {
          const answer = await this.#sendCommand(host, range, recipient);
          return answer.type === 'refusal' ? answer.reason : undefined;
        },
        numberOf: (endPoint) => this.#hosts.numberOf(endPoint),
        nameOf: (host) => this.nameOf(host),
        now: () => this.now(),
        pause: (ms) => this.pause(ms),
      },
      target,
      options,
    );
  }

  #request(host: number, content: Uint8Array): Promise<HostResponse> {
    return requestFromHost(this.#hosts, host, content, this.#timeout);
  }

  #sendCommand(host: number, range: KeyRange, recipient: number): Promise<HostResponse> {
    const name = this.service.servers[recipient]?.endPoint ?? '';
    return sendShardCommand(this.#hosts, host, shardCommand(range, name), this.#timeout);
  }

  /** JavaScript callers may pass bounds and recipients of the wrong type, with which nothing would move. */
  #requireTarget({ range: { low, high }, recipient }: MoveTarget): void {
    if (typeof low !== 'bigint' || typeof high !== 'bigint') {
      throw new TypeError('The bounds of a range must be bigints, such as 1000n');
    }
    if (this.service.servers[recipient] !== undefined && Number.isInteger(recipient)) return;
    const last = this.service.servers.length - 1;
    throw new TypeError(`The recipient must be the number of a host, from 0 to ${last}`);
  }

  /** Returns the name of the host with this index, for messages. */
  nameOf(host: number): string {
    return this.service.servers[host]?.friendlyName ?? `${host}`;
  }

  /** Reads the clock that times a move, in milliseconds. */
  now(): number {
    return this.#hosts.timers.now();
  }

  /** Waits for this many milliseconds. */
  pause(ms: number): Promise<void> {
    return new Promise((resolve) => void this.#hosts.timers.after(ms, resolve));
  }

  /** Closes all connections. Hosts still finish the commands that they have accepted. */
  close(): void {
    this.#hosts.close();
  }

  async #fetchReport(host: number): Promise<HostReport> {
    await this.#requireStatusSupport(host);
    const statuses: Status[] = [];
    for (let from = 0n; from < KEY_INF; from = statuses.at(-1)?.until ?? KEY_INF) {
      const samples = statuses.length === 0 ? SAMPLES_PER_HOST : 0;
      const status = await this.#request(host, statusRequest(from, samples));
      if (status.type !== 'status') throw this.#silentHostError(host);
      statuses.push(status);
    }
    const me = this.service.servers[host]?.endPoint ?? '';
    return reportOf(statuses, me, (endPoint) => this.#hosts.numberOf(endPoint));
  }

  /** An original host does not answer a status request. */
  async #requireStatusSupport(host: number): Promise<void> {
    if (await this.#isOriginal(host)) {
      throw new SilentHostError(this.nameOf(host), this.#timeout, undefined, true);
    }
  }

  async #isOriginal(host: number): Promise<boolean> {
    const session = this.#hosts.sessions[host];
    // Every kind of host answers a get, and the exchange reveals its kind.
    if (session?.isOriginal === undefined) await this.#request(host, getRequest(0n));
    if (session?.isOriginal === undefined) throw this.#silentHostError(host);
    return session.isOriginal;
  }

  #silentHostError(host: number): SilentHostError {
    return new SilentHostError(
      this.nameOf(host),
      this.#timeout,
      this.#hosts.network.connectionError(host),
    );
  }
}
