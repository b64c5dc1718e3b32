/**
 * # The server that joins
 *
 * A new server is known by its address until it has a name. If the same address is asked for again, after
 * an interruption, that is the server that is joining there already.
 */

import { UsageError } from '../../commandLine/usageError.ts';
import { createServer } from '../../identity/createServer.ts';
import { hostAndPort } from '../../identity/hostAddress.ts';
import { type ServerIdentity, serversByIndex } from '../../identity/identity.ts';
import type { RslAdministrator } from './administrator.ts';
import { nameOf } from './memberSteps.ts';
import type { MemberSurvey, Members } from './memberSurvey.ts';

/** Where a new server will listen. */
export interface Address {
  readonly host: string;
  readonly port: number;
}

export interface Joining {
  readonly address: Address;
  /** The place of the server that it replaces, if it replaces one. */
  readonly leaving: number | undefined;
  /** Where its files go. */
  readonly outputDir: string;
  readonly now: Date;
  /** How long its key is, in bits; see `impl/identity/createCerts.ts`. */
  readonly keyBits?: number;
}

/** The members, as the service tells an administrator. Throws a {@link UsageError} if they are fixed. */
export function membersIn({ members, service, servers }: MemberSurvey): Members {
  if (members !== undefined) return members;
  const troubles = [...servers.values()].map(
    ({ server, trouble = 'tells of no members' }) => `${server.friendlyName} ${trouble}`,
  );
  throw new UsageError(
    `The members of ${service.friendlyName} cannot change: ${troubles.join('; ')}. Servers with `
      + 'compatible=true, and those of earlier releases, cannot do it',
  );
}

/**
 * The server that joins at an address, whose files are created unless it is joining already. Throws a
 * {@link UsageError} if another member is there.
 */
export async function newcomer(
  { service, key }: Pick<RslAdministrator, 'service' | 'key'>,
  survey: MemberSurvey,
  { address, leaving = -1, outputDir, ...surroundings }: Joining,
): Promise<ServerIdentity> {
  const { voters, learners, next, number } = membersIn(survey);
  const isMember = (place: number): boolean => voters.includes(place) || learners.includes(place);
  const [place = -1, present] =
    [...serversByIndex(service)].find(
      ([each, { host, port }]) =>
        each !== leaving && isMember(each) && host === address.host && port === address.port,
    ) ?? [];
  if (present !== undefined) {
    if (!voters.includes(place) || !isMember(leaving)) return { ...present, number: place };
    throw new UsageError(
      `${present.friendlyName} is a member already, at ${hostAndPort(address)}: give another `
        + 'address, or remove the other server with `rsl-admin remove`',
    );
  }
  if (leaving >= 0 && !isMember(leaving)) {
    throw new UsageError(
      `${nameOf(survey, leaving)} is no longer a member, so it cannot be replaced: use \`rsl-admin add\``,
    );
  }
  if (key === undefined) throw new UsageError('Only an administrator can add a server: give a key');
  const wanted = { ...address, place: next, number: number + 1, administrator: key, outputDir };
  return (await createServer(service, wanted, surroundings)).server;
}
