/**
 * # Preparing a server to join
 *
 * A new server is identified by its address until it has a name. Repeating an interrupted command with the same address
 * therefore finds the server that is already joining there.
 */

import { createServer } from '../../identity/createServer.ts';
import { hostAndPort } from '../../identity/hostAddress.ts';
import { type ServerIdentity, serversByIndex } from '../../identity/identity.ts';
import { requireAddresses } from '../../network/addresses/serverAddresses.ts';
import { UsageError } from '../../support/usageError.ts';
import type { RslAdministrator } from './administrator.ts';
import type { MemberSurvey, ReportedConfiguration } from './memberStatus.ts';
import { nameOf } from './memberSteps.ts';

/** Where a new server will listen. */
export interface ServerAddress {
  readonly host: string;
  readonly port: number;
}

export interface JoinOptions {
  readonly address: ServerAddress;
  /** The index of the server to replace, if any. */
  readonly leaving: number | undefined;
  /** The folder for the new server's files. */
  readonly outputDir: string;
  readonly now: Date;
  /** The key size; see `impl/identity/createCerts.ts`. */
  readonly keyBits?: number;
}

/** Returns the reported configuration. Throws a {@link UsageError} if membership is fixed. */
export function requireMembers({ members, service, servers }: MemberSurvey): ReportedConfiguration {
  if (members !== undefined) return members;
  const problems = [...servers.values()].map(
    ({ server, problem = 'reports no members' }) => `${server.friendlyName} ${problem}`,
  );
  throw new UsageError(
    `The members of ${service.friendlyName} cannot change: ${problems.join('; ')}. Servers with `
      + 'compatible=true cannot do it',
  );
}

/**
 * Returns the identity of the server that joins at an address, and creates its files unless it is already joining.
 * Throws a {@link UsageError} if another member has that address.
 */
export async function prepareJoiningServer(
  { service, key }: Pick<RslAdministrator, 'service' | 'key'>,
  cluster: MemberSurvey,
  { address, leaving = -1, outputDir, ...keyOptions }: JoinOptions,
): Promise<ServerIdentity> {
  const { voters, learners, next, number } = requireMembers(cluster);
  const isMember = (index: number): boolean => voters.includes(index) || learners.includes(index);
  const [index = -1, existing] =
    [...serversByIndex(service)].find(
      ([candidate, { host, port }]) =>
        candidate !== leaving
        && isMember(candidate)
        && host === address.host
        && port === address.port,
    ) ?? [];
  if (existing !== undefined) {
    if (!voters.includes(index) || !isMember(leaving)) return { ...existing, number: index };
    throw new UsageError(
      `${existing.friendlyName} is a member already, at ${hostAndPort(address)}: give another `
        + 'address, or remove the other server with `rsl-admin remove`',
    );
  }
  if (leaving >= 0 && !isMember(leaving)) {
    throw new UsageError(
      `${nameOf(cluster, leaving)} is no longer a member, so it cannot be replaced: use \`rsl-admin add\``,
    );
  }
  if (key === undefined) throw new UsageError('Only an administrator can add a server: give a key');
  requireAddresses(service.servers);
  const spec = { ...address, place: next, number: number + 1, administrator: key, outputDir };
  return (await createServer(service, spec, keyOptions)).server;
}
