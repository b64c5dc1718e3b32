/**
 * # An administrator of a replicated service
 *
 *     const key = readCredentials('MyKV.IronRSLKV.admin1.private.txt');
 *     const administrator = await RslAdministrator.connect('MyKV.IronRSLKV.service.txt', { key });
 *     await administrator.change({ leaving: 0 });
 *     administrator.close();
 *
 * Shows the members of the service, and changes them while it runs. If this program ends in the
 * midst of a change, the same change goes on from there when it is asked for again.
 */
import { type AdministratorOptions, requireAdministrator } from '../../client/caller.ts';
import { UsageError } from '../../commandLine/usageError.ts';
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
import { COMMAND_RESULTS, encodeCommand, type MembershipCommand } from '../configuration.ts';
import { type ChangeOptions, changeMembers, type MemberChange } from './changeMembers.ts';
import { MemberLinks } from './memberLinks.ts';
import { ImpossibleMembersError } from './memberSteps.ts';
import type { MemberSurvey } from './memberSurvey.ts';

const TIMEOUT_MS = 10_000;

export class RslAdministrator {
  /** The administrator's own. */
  readonly key: Credentials | undefined;
  readonly #links: MemberLinks;
  /** How long it waits for a server, in milliseconds. */
  readonly timeout: number;

  private constructor(links: MemberLinks, key: Credentials | undefined, timeout: number) {
    this.#links = links;
    this.key = key;
    this.timeout = timeout;
  }

  /**
   * Connects to the servers of a service, given as it is or as the path of its service file. Throws a
   * UsageError if the file cannot be read, the members of such a service cannot change, or the key is
   * not one of an administrator; and a ServiceUnreachableError if no member is reached in time.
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

  /** The newest service file that any server has told. */
  get service(): ServiceIdentity {
    return this.#links.service;
  }

  /** Asks all servers for the members, and how far each of them is. */
  survey(): Promise<MemberSurvey> {
    return this.#links.survey();
  }

  /**
   * Changes the members, step by step, and gives what is true in the end. Throws an
   * {@link ImpossibleMembersError} if the service cannot have these members, a StuckError if nothing
   * moves for too long, and the signal's reason if that is aborted.
   */
  async change(change: MemberChange, options: ChangeOptions = {}): Promise<MemberSurvey> {
    requireChangeable(this.service);
    if (this.key === undefined)
      throw new UsageError('Only administrators change members: give a key');
    if (change.joining !== undefined) this.#links.meet(change.joining);
    return changeMembers(this, change, { timeout: this.timeout, ...options });
  }

  /**
   * Puts the newest service file in the place of an older one; says whether it was older. Throws a
   * UsageError if it cannot be written.
   */
  async saveService(path: string): Promise<boolean> {
    const { file, service } = this.#links;
    return file !== undefined && replaceServiceFile(path, file, service);
  }

  /** Orders these members. Whether they are, the next survey tells. */
  async order(
    { service, members: last }: MemberSurvey,
    { voters, learners }: Pick<MembershipCommand, 'voters' | 'learners'>,
    joining: ServerIdentity | undefined,
  ): Promise<void> {
    if (last === undefined || this.key === undefined) return;
    const known = new Map(serversByIndex(service));
    if (joining?.number !== undefined) known.set(joining.number, joining);
    const isMember = (place: number) => voters.includes(place) || learners.includes(place);
    const members = new Map([...known].filter(([place]) => isMember(place)));
    const next = changedService(service, last.number + 1, members);
    const file = signService(next, service, this.key).text;
    const order = { after: last.number, voters, learners, file: Buffer.from(file) };
    const reply = await this.#links.ask(encodeCommand(order), this.timeout);
    // The other answers are about changes that others make at the same time.
    if (reply === undefined || parse(u64, reply) !== COMMAND_RESULTS.impossible) return;
    throw new ImpossibleMembersError('the service refuses them');
  }

  /** Has the service execute a request that changes nothing: an order that is outdated. */
  async probe({ members }: MemberSurvey): Promise<void> {
    if (members === undefined || members.number === 0) return;
    const order = { after: members.number - 1, voters: [], learners: [], file: new Uint8Array(0) };
    await this.#links.ask(encodeCommand(order), this.timeout);
  }

  now(): number {
    return systemTimers.now();
  }

  pause(ms: number): Promise<void> {
    return new Promise((resolve) => void systemTimers.after(ms, resolve));
  }

  /** Ends all connections. What was ordered is done all the same. */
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

/** Throws a {@link UsageError} where the members of a service are fixed for ever. */
export function requireChangeable(service: ServiceIdentity): void {
  const { friendlyName, administrators = [], useSsl } = service;
  const why =
    administrators.length === 0 ? 'it has no administrators' : useSsl ? undefined : 'it has no TLS';
  if (why === undefined) return;
  throw new UsageError(
    `The members of ${friendlyName} cannot change, because ${why}: create a new service with `
      + 'create-certs admins=1, and with TLS',
  );
}
