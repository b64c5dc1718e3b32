/**
 * # Commands of administrators
 */

import type { AdministratorOptions } from '../../../impl/client/caller.ts';
import { ServiceUnreachableError, StuckError } from '../../../impl/client/errors.ts';
import { seconds } from '../../../impl/commandLine/quantity.ts';
import { typedPath } from '../../../impl/commandLine/typedPath.ts';
import { UsageError } from '../../../impl/commandLine/usageError.ts';
import {
  readCredentials,
  type ServerIdentity,
  type ServiceIdentity,
} from '../../../impl/identity/identity.ts';
import { type ExitCode, type Use, useService } from './useService.ts';

const patience = seconds(1, 86_400);
export const SHOW_OPTIONS = { key: typedPath, timeout: patience };
export const CHANGE_OPTIONS = { ...SHOW_OPTIONS, patience };

export interface Options {
  readonly key?: string;
  readonly timeout?: number;
  readonly patience?: number;
}

export interface Administration<Administrator> extends Omit<Use<Administrator>, 'connect'> {
  connect(options: AdministratorOptions): Promise<Administrator>;
}

/** Does something as an administrator. */
export const administrate = <Administrator extends { close(): void }>(
  { key, timeout }: Options,
  { connect, expected, ...work }: Administration<Administrator>,
): Promise<ExitCode> => {
  const credentials = key === undefined ? undefined : readCredentials(key);
  const timeoutMs = timeout === undefined ? undefined : timeout * 1000;
  return useService({
    ...work,
    connect: (signal) => connect({ key: credentials, timeout: timeoutMs, signal }),
    expected: [ServiceUnreachableError, StuckError, ...expected],
  });
};

export const patienceOf = ({ patience }: Options): number | undefined =>
  patience === undefined ? undefined : patience * 1000;

/** Only administrators may do `what`: says so where no key is given, and the service has some. */
export function requireKey(
  { administrators, friendlyName }: ServiceIdentity,
  { key }: Options,
  what: string,
): void {
  if (administrators === undefined || key !== undefined) return;
  const names = administrators.map((each) => each.friendlyName).join(', ') || 'nobody';
  throw new UsageError(
    `Only administrators of ${friendlyName} may ${what} (${names}): `
      + 'give the private key file of one with key=FILE',
  );
}

interface NamedServers {
  readonly friendlyName: string;
  readonly servers: readonly Pick<ServerIdentity, 'friendlyName' | 'number'>[];
}

/** The place of a server as a user calls it: by its name, the end of that, or its number from 1 on. */
export function serverCalled(
  word: string,
  { servers, friendlyName }: NamedServers,
  kind: 'host' | 'server',
): number {
  const places = servers.map(({ number }, index) => number ?? index);
  const matches = [
    (place: number) => /^\d{1,4}$/.test(word) && place === Number(word) - 1,
    (_: number, index: number) => servers[index]?.friendlyName === word,
    (_: number, index: number) => servers[index]?.friendlyName.endsWith(`.${word}`) === true,
  ];
  for (const isMeant of matches) {
    const place = places.find(isMeant);
    if (place !== undefined) return place;
  }
  const names = servers.map(
    (server, index) => `${(places[index] ?? 0) + 1} ${server.friendlyName}`,
  );
  throw new UsageError(
    `${word} is no ${kind} of ${friendlyName}; its ${kind}s are ${names.join(', ')}`,
  );
}
