/** # Options and helpers shared by the admin commands */

import type { AdministratorOptions } from '../../../impl/client/caller.ts';
import { ServiceUnreachableError, StuckError } from '../../../impl/client/errors.ts';
import {
  readCredentials,
  type ServerIdentity,
  type ServiceIdentity,
} from '../../../impl/identity/identity.ts';
import { seconds } from '../../../impl/support/quantity.ts';
import { typedPath } from '../../../impl/support/typedPath.ts';
import { UsageError } from '../../../impl/support/usageError.ts';
import { type ClientTask, type ExitCode, useService } from './useService.ts';

const timeoutOption = seconds(1, 86_400);
export const SHOW_OPTIONS = { key: typedPath, timeout: timeoutOption };
export const CHANGE_OPTIONS = { ...SHOW_OPTIONS, patience: timeoutOption };

export interface AdminCommandOptions {
  readonly key?: string;
  readonly timeout?: number;
  /** Seconds to wait for a change that makes no progress. */
  readonly patience?: number;
}

export interface AdminTask<Administrator> extends Omit<ClientTask<Administrator>, 'connect'> {
  connect(options: AdministratorOptions): Promise<Administrator>;
}

/** Connects as an administrator, runs a task and returns the exit code. */
export const administrate = <Administrator extends { close(): void }>(
  { key, timeout }: AdminCommandOptions,
  { connect, expected, ...task }: AdminTask<Administrator>,
): Promise<ExitCode> => {
  const credentials = key === undefined ? undefined : readCredentials(key);
  const timeoutMs = timeout === undefined ? undefined : timeout * 1000;
  return useService({
    ...task,
    connect: (signal) => connect({ key: credentials, timeout: timeoutMs, signal }),
    expected: [ServiceUnreachableError, StuckError, ...expected],
  });
};

export const stallTimeoutMs = ({
  patience: stallSeconds,
}: AdminCommandOptions): number | undefined =>
  stallSeconds === undefined ? undefined : stallSeconds * 1000;

/** Throws a UsageError if the service has administrators and no key was supplied. `action` is for the message. */
export function requireKey(
  { administrators, friendlyName }: ServiceIdentity,
  { key }: AdminCommandOptions,
  action: string,
): void {
  if (administrators === undefined || key !== undefined) return;
  const names = administrators.map((each) => each.friendlyName).join(', ') || 'none';
  throw new UsageError(
    `Only administrators of ${friendlyName} may ${action} (${names}): `
      + 'give the private key file of one with key=FILE',
  );
}

interface NamedServers {
  readonly friendlyName: string;
  readonly servers: readonly Pick<ServerIdentity, 'friendlyName' | 'number'>[];
}

/** Returns the index of a server, given its number (from 1), its name, or a suffix of its name that follows a dot. */
export function resolveServer(
  nameOrNumber: string,
  { servers, friendlyName }: NamedServers,
  kind: 'host' | 'server',
): number {
  const serverIndexes = servers.map(({ number }, index) => number ?? index);
  const matchers = [
    (serverIndex: number) =>
      /^\d{1,4}$/.test(nameOrNumber) && serverIndex === Number(nameOrNumber) - 1,
    (_: number, index: number) => servers[index]?.friendlyName === nameOrNumber,
    (_: number, index: number) =>
      servers[index]?.friendlyName.endsWith(`.${nameOrNumber}`) === true,
  ];
  for (const matches of matchers) {
    const serverIndex = serverIndexes.find(matches);
    if (serverIndex !== undefined) return serverIndex;
  }
  const names = servers.map(
    (server, index) => `${(serverIndexes[index] ?? 0) + 1} ${server.friendlyName}`,
  );
  throw new UsageError(
    `${nameOrNumber} is not a ${kind} of ${friendlyName}; its ${kind}s are ${names.join(', ')}`,
  );
}
