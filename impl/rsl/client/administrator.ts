/** # An administrator of a replicated service */
import { type AdministratorOptions, requireAdministrator } from '../../client/caller.ts';
import { StuckError } from '../../client/errors.ts';
import { parse, u64 } from '../../framework/marshal.ts';
import { systemTimers } from '../../framework/timers.ts';
import type { Credentials } from '../../identity/certificate.ts';
import { changedService, replaceServiceFile } from '../../identity/createServer.ts';
import {
  readServiceIdentity,
  type ServerIdentity,
  type ServiceIdentity,
  serversByIndex,
} from '../../identity/identity.ts';
import { signService } from '../../identity/signService.ts';
import { transientIdentity } from '../../identity/transientIdentity.ts';
import { requireAddresses } from '../../network/addresses/serverAddresses.ts';
import { UsageError } from '../../support/usageError.ts';
import { COMMAND_RESULTS, encodeCommand, type MembershipCommand } from '../configuration.ts';
import { type ChangeOptions, changeMembers, type MemberChange } from './changeMembers.ts';
import { MemberLinks } from './memberLinks.ts';
import { confirmedLeader, type MemberSurvey } from './memberStatus.ts';
import { ImpossibleMembersError } from './memberSteps.ts';

const TIMEOUT_MS = 10_000;

/** The interval between two status polls while the leadership is transferred. */
const TRANSFER_POLL_MS = 100;

/**
 * Adds, removes and replaces the servers of a replicated service.
 *
 * Shows the service's members, and changes them while it runs. If the program exits during a change, requesting the
 * same change again resumes it.
 *
 * @example
 * const serviceFile = 'Shop.IronRSLStore.service.txt';
 * const key = readCredentials('Shop.IronRSLStore.admin1.private.txt');
 * const administrator = await RslAdministrator.connect(serviceFile, { key });
 * const { members } = await administrator.change(
 *   { leaving: 2 }, // server3
 *   { timeout: 60_000, progress: ({ words }) => console.log(words) },
 * );
 * console.log(members?.voters);
 * await administrator.saveService(serviceFile);
 * administrator.close();
 */
export class RslAdministrator {
  /** The administrator's credentials. */
  readonly key: Credentials | undefined;
  readonly #links: MemberLinks;
  /** How long to wait for a server, in milliseconds. */
  readonly timeout: number;

  private constructor(links: MemberLinks, key: Credentials | undefined, timeout: number) {
    this.#links = links;
    this.key = key;
    this.timeout = timeout;
  }

  /**
   * Connects to a service, given as an identity or as the path of its service file. Throws a UsageError if the file
   * cannot be read, the service is not replicated, or the key is not an administrator's. Throws a
   * ServiceUnreachableError if no member is reached in time.
   */
  static async connect(
    service: ServiceIdentity | string,
    { key, timeout = TIMEOUT_MS, signal, log }: AdministratorOptions = {},
  ): Promise<RslAdministrator> {
    const identity = typeof service === 'string' ? readServiceIdentity(service) : service;
    requireReplicated(identity);
    if (key !== undefined) requireAdministrator(identity, key);
    const me = key ?? (await transientIdentity(identity));
    signal?.throwIfAborted();
    const links = new MemberLinks(identity, me, key !== undefined, log);
    try {
      await links.wait(timeout, signal);
    } catch (error) {
      links.close();
      throw error;
    }
    return new RslAdministrator(links, key, timeout);
  }

  /** The newest service file that any server has sent. */
  get service(): ServiceIdentity {
    return this.#links.service;
  }

  /** Polls all servers for the membership and their progress. */
  survey(): Promise<MemberSurvey> {
    return this.#links.survey();
  }

  /**
   * Changes the members step by step, and returns the final status. Throws an {@link ImpossibleMembersError} if the
   * change is invalid, a StuckError if there is no progress for too long, and the signal's reason on abort.
   */
  async change(change: MemberChange, options: ChangeOptions = {}): Promise<MemberSurvey> {
    requireChangeable(this.service);
    if (this.key === undefined)
      throw new UsageError('Only administrators change members: give a key');
    if (change.joining !== undefined) this.#links.meet(change.joining);
    return changeMembers(this, change, { timeout: this.timeout, ...options });
  }

  /**
   * Makes the server with this index the leader, and returns the status once it leads. Throws a StuckError with the
   * reason if it does not lead within the timeout, and the signal's reason on abort.
   */
  async transferLeadership(successor: number, signal?: AbortSignal): Promise<MemberSurvey> {
    if (this.key === undefined) {
      throw new UsageError('Only administrators transfer the leadership: pass a key');
    }
    for (const startedAt = this.now(); ; await this.pause(TRANSFER_POLL_MS)) {
      signal?.throwIfAborted();
      const survey = await this.survey();
      const target = survey.servers.get(successor);
      if (target === undefined || !serversByIndex(survey.service).has(successor)) {
        throw new UsageError(
          `${survey.service.friendlyName} has no member with index ${successor}`,
        );
      }
      const leader = confirmedLeader(survey);
      if (leader === target) return survey;
      const rejection =
        leader === undefined
          ? 'no server leads a majority that can be reached'
          : await this.#links.requestTransfer(leader.server, target.server);
      if (this.now() - startedAt < this.timeout) continue;
      const problem = `${target.server.friendlyName} does not lead`;
      throw new StuckError(
        this.timeout,
        rejection === undefined ? problem : `${problem}: ${rejection}`,
      );
    }
  }

  /**
   * Replaces the service file at `path` if a newer one is known, and returns true if it did. Throws a UsageError if the
   * file cannot be written.
   */
  async saveService(path: string): Promise<boolean> {
    const { file, service } = this.#links;
    return file !== undefined && replaceServiceFile(path, file, service);
  }

  /** Submits a membership command. The next status poll shows whether it took effect. */
  async order(
    { service, members: last }: MemberSurvey,
    { voters, learners }: Pick<MembershipCommand, 'voters' | 'learners'>,
    joining: ServerIdentity | undefined,
  ): Promise<void> {
    if (last === undefined || this.key === undefined) return;
    const known = new Map(serversByIndex(service));
    if (joining?.number !== undefined) known.set(joining.number, joining);
    const isMember = (index: number) => voters.includes(index) || learners.includes(index);
    const members = new Map([...known].filter(([index]) => isMember(index)));
    requireAddresses(members.values());
    const next = changedService(service, last.number + 1, members);
    const file = signService(next, service, this.key).text;
    const command = { after: last.number, voters, learners, file: Buffer.from(file) };
    const reply = await this.#links.ask(encodeCommand(command), this.timeout);
    // The other rejections are caused by concurrent changes.
    if (reply === undefined || parse(u64, reply) !== COMMAND_RESULTS.impossible) return;
    throw new ImpossibleMembersError('the service rejects them');
  }

  /** Submits a no-op: a command that is deliberately outdated. */
  async probe({ members }: MemberSurvey): Promise<void> {
    if (members === undefined || members.number === 0) return;
    const command = {
      after: members.number - 1,
      voters: [],
      learners: [],
      file: new Uint8Array(0),
    };
    await this.#links.ask(encodeCommand(command), this.timeout);
  }

  /** Reads the clock that times a change, in milliseconds. */
  now(): number {
    return systemTimers.now();
  }

  /** Waits for this many milliseconds. */
  pause(ms: number): Promise<void> {
    return new Promise((resolve) => void systemTimers.after(ms, resolve));
  }

  /** Closes all connections. Commands already submitted are not cancelled. */
  close(): void {
    this.#links.close();
  }
}

/** Throws a {@link UsageError} if the service is not a replicated one. */
export function requireReplicated({ friendlyName, serviceType }: ServiceIdentity): void {
  if (serviceType.startsWith('IronRSL')) return;
  throw new UsageError(
    `Service ${friendlyName} is of type ${serviceType}, and only replicated services have members `
      + 'that can change, whose types begin with IronRSL',
  );
}

/** Throws a {@link UsageError} if the service's membership is fixed. */
export function requireChangeable(service: ServiceIdentity): void {
  const { friendlyName, administrators = [], useSsl } = service;
  const reason =
    administrators.length === 0 ? 'it has no administrators' : useSsl ? undefined : 'it has no TLS';
  if (reason === undefined) return;
  throw new UsageError(
    `The members of ${friendlyName} cannot change, because ${reason}: create a new service with `
      + 'create-certs admins=1, and with TLS',
  );
}
