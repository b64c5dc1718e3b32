/** # The command `ironfleet rsl-admin` */
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { StuckError } from '../../../impl/client/errors.ts';
import { hostAddress, hostAndPort } from '../../../impl/identity/hostAddress.ts';
import {
  readServiceIdentity,
  type ServerIdentity,
  type ServiceIdentity,
  serversByIndex,
} from '../../../impl/identity/identity.ts';
import { optionsFor } from '../../../impl/main/rsl/serverOptions.ts';
import {
  RslAdministrator,
  requireChangeable,
  requireReplicated,
} from '../../../impl/rsl/client/administrator.ts';
import type { MemberChange } from '../../../impl/rsl/client/changeMembers.ts';
import {
  prepareJoiningServer,
  requireMembers,
  type ServerAddress,
} from '../../../impl/rsl/client/joiningServer.ts';
import {
  confirmedLeader,
  type MemberSurvey,
  maySwitchOff,
} from '../../../impl/rsl/client/memberStatus.ts';
import { ImpossibleMembersError, nameOf } from '../../../impl/rsl/client/memberSteps.ts';
import { parseKeyValues, port, positionalsFirst } from '../../../impl/support/keyValue.ts';
import { shellQuote } from '../../../impl/support/shellQuote.ts';
import { UsageError } from '../../../impl/support/usageError.ts';
import { printReport } from '../output/printReport.ts';
import { type ProgressDisplay, showProgress } from '../output/progress.ts';
import {
  type AdminCommandOptions,
  administrate as administrateAny,
  CHANGE_OPTIONS,
  requireKey,
  resolveServer,
  SHOW_OPTIONS,
  stallTimeoutMs,
} from './administrate.ts';
import { describeMembers, membersJson } from './rslAdminReport.ts';
import type { ExitCode } from './useService.ts';

const SERVICE_FILE = 'service file';
const SERVER = 'server';
const ADD_OPTIONS = { ...CHANGE_OPTIONS, addr: hostAddress, port };

/** The interval between two status polls. */
const POLL_MS = 100;

/** Prints the members. Like the other subcommands, throws a {@link UsageError} for invalid arguments. */
export function show(args: readonly string[], json: boolean): Promise<ExitCode> {
  const [path = '', ...rest] = positionalsFirst(args, [SERVICE_FILE], Object.keys(SHOW_OPTIONS));
  const options = parseKeyValues(rest, SHOW_OPTIONS);
  const service = readServiceIdentity(path);
  return administrate(service, options, async (administrator) => {
    // Poll twice, because a server's lag shows only after a short time.
    await administrator.survey();
    await administrator.pause(POLL_MS);
    const cluster = await administrator.survey();
    printReport(json ? membersJson(cluster) : describeMembers(cluster));
    const isMember = (index: number) => serversByIndex(cluster.service).has(index);
    return [...cluster.servers].some(([index, { problem }]) => isMember(index) && problem) ? 1 : 0;
  });
}

export function add(args: readonly string[]): Promise<ExitCode> {
  const [path = '', ...rest] = positionalsFirst(args, [SERVICE_FILE], Object.keys(ADD_OPTIONS));
  const options = parseKeyValues(rest, ADD_OPTIONS);
  return change(path, options, { address: requireAddress(options) });
}

export function remove(args: readonly string[]): Promise<ExitCode> {
  const keys = Object.keys(CHANGE_OPTIONS);
  const [path = '', old, ...rest] = positionalsFirst(args, [SERVICE_FILE, SERVER], keys);
  return change(path, parseKeyValues(rest, CHANGE_OPTIONS), { old });
}

export function replace(args: readonly string[]): Promise<ExitCode> {
  const keys = Object.keys(ADD_OPTIONS);
  const [path = '', old, ...rest] = positionalsFirst(args, [SERVICE_FILE, SERVER], keys);
  const options = parseKeyValues(rest, ADD_OPTIONS);
  return change(path, options, { old, address: requireAddress(options) });
}

export function lead(args: readonly string[]): Promise<ExitCode> {
  const keys = Object.keys(SHOW_OPTIONS);
  const [path = '', name = '', ...rest] = positionalsFirst(args, [SERVICE_FILE, SERVER], keys);
  const options = parseKeyValues(rest, SHOW_OPTIONS);
  const service = readServiceIdentity(path);
  requireReplicated(service);
  if (!service.useSsl)
    throw new UsageError(
      `The leader of ${service.friendlyName} cannot be chosen, because its servers recognise administrators only over TLS: `
        + 'stop the leader instead, which then hands over',
    );
  requireKey(service, options, 'choose its leader');
  return administrate(service, options, async (administrator, signal) => {
    const cluster = await waitUntilServing(administrator, signal);
    const index = resolveServer(name, cluster.service, 'server');
    await administrator.transferLeadership(index, signal);
    const hasLed = confirmedLeader(cluster)?.status?.place === index;
    const leader = nameOf(cluster, index);
    printReport(hasLed ? `Nothing to do: ${leader} leads` : `Done: ${leader} leads`);
    return 0;
  });
}

function requireAddress({
  addr,
  port,
}: {
  readonly addr?: string;
  readonly port?: number;
}): ServerAddress {
  if (addr !== undefined && port !== undefined) return { host: addr, port };
  throw new UsageError('Specify where the new server will listen, with addr=HOST and port=N');
}

interface ChangeRequest {
  /** The name or number of the server to remove. */
  readonly old?: string | undefined;
  /** The address of the server to add. */
  readonly address?: ServerAddress;
}

function change(
  path: string,
  options: AdminCommandOptions,
  request: ChangeRequest,
): Promise<ExitCode> {
  const service = readServiceIdentity(path);
  requireReplicated(service);
  requireChangeable(service);
  requireKey(service, options, 'change its members');
  return administrate(service, options, async (administrator, signal) => {
    const cluster = await waitUntilServing(administrator, signal);
    const leaving = request.old === undefined ? undefined : resolveMember(request.old, cluster);
    const joining =
      request.address
      && (await prepareJoiningServer(administrator, cluster, {
        address: request.address,
        leaving,
        outputDir: dirname(path),
        now: new Date(),
      }));
    if (joining !== undefined) printStartCommand(path, cluster, joining);
    const after = await changeWithProgress(administrator, { joining, leaving }, options, signal);
    printReport(describeChange(cluster, after, { joining, leaving }));
    if (await administrator.saveService(path)) {
      printReport(`${path} is up to date; older copies of it still lead to the service`);
    }
    return 0;
  });
}

/** Polls until at least one server is serving. Throws a `StuckError` on timeout. */
async function waitUntilServing(
  administrator: RslAdministrator,
  signal: AbortSignal,
): Promise<MemberSurvey> {
  for (const startedAt = administrator.now(); ; await administrator.pause(POLL_MS)) {
    signal.throwIfAborted();
    const cluster = await administrator.survey();
    const servers = [...cluster.servers.values()];
    if (servers.some(({ serves }) => serves)) return cluster;
    if (administrator.now() - startedAt < administrator.timeout) continue;
    const errors = servers.map(({ server, problem }) => `${server.friendlyName} ${problem}`);
    throw new StuckError(administrator.timeout, errors.join('; '));
  }
}

const administrate = (
  service: ServiceIdentity,
  options: AdminCommandOptions,
  work: (administrator: RslAdministrator, signal: AbortSignal) => Promise<ExitCode>,
): Promise<ExitCode> =>
  administrateAny(options, {
    connect: (connectOptions) => RslAdministrator.connect(service, connectOptions),
    work,
    whenInterrupted: 'Run the same command again to resume',
    expected: [ImpossibleMembersError],
  });

/** Returns the index of a current or former member, given its name or number. */
function resolveMember(nameOrNumber: string, cluster: MemberSurvey): number {
  const servers = Array.from({ length: requireMembers(cluster).next }, (_, number) => ({
    number,
    friendlyName: nameOf(cluster, number),
  }));
  return resolveServer(
    nameOrNumber,
    { friendlyName: cluster.service.friendlyName, servers },
    'server',
  );
}

/** The command that starts a server of each built-in service type. */
const SERVER_COMMANDS: Readonly<Record<string, string>> = {
  IronRSLStore: 'ironfleet rsl-kv-server',
  IronRSLKV: 'ironfleet rsl-kv-server',
  IronRSLCounter: 'ironfleet rsl-counter-server',
};

/** Prints the command that starts a new server, unless it is already a voter or its files are elsewhere. */
function printStartCommand(
  path: string,
  { members, parameters = {}, service: { serviceType } }: MemberSurvey,
  server: ServerIdentity,
): void {
  const { friendlyName, number = -1 } = server;
  if (members?.voters.includes(number)) return;
  const files = ['service', 'private'].map((kind) => `${friendlyName}.${kind}.txt`);
  const folder = dirname(path);
  if (!files.every((file) => existsSync(join(folder, file)))) return;
  const program = SERVER_COMMANDS[serviceType] ?? 'node YOUR-SERVER.js';
  printReport(
    `Start the new server at ${hostAndPort(server)}; its files are in ${folder}:\n`
      + `  ${[program, ...files.map(shellQuote), ...optionsFor(parameters)].join(' ')}`,
  );
}

/** The progress bar appears only after this delay. */
const PROGRESS_DELAY_MS = 1000;

/** Applies a membership change and shows its progress. Returns the final status of the members. */
async function changeWithProgress(
  administrator: RslAdministrator,
  request: MemberChange,
  options: AdminCommandOptions,
  signal: AbortSignal,
): Promise<MemberSurvey> {
  const startedAt = Date.now();
  let bar: ProgressDisplay | undefined;
  try {
    return await administrator.change(request, {
      patience: stallTimeoutMs(options),
      signal,
      progress: ({ waiting, words, survey: cluster }) => {
        if (Date.now() - startedAt < PROGRESS_DELAY_MS) return;
        // In permille, because the target moves while the service runs. A server with no state yet reports no
        // operation.
        bar ??= showProgress('changing members', 1000);
        const { operation = 0 } = cluster.servers.get(request.joining?.number ?? -1)?.status ?? {};
        const fraction =
          waiting === 'state' ? operation / Math.max(cluster.operation, 1) : undefined;
        bar.update(fraction ? Math.floor(1000 * fraction) : undefined, words);
      },
    });
  } finally {
    bar?.stop();
  }
}

export function describeChange(
  before: MemberSurvey,
  after: MemberSurvey,
  { leaving }: MemberChange,
): string {
  const members = after.members;
  if (members === undefined) return '';
  const names = members.voters.map((index) => nameOf(after, index)).join(', ');
  const lines = [
    members.number === before.members?.number
      ? `Nothing to do: the members are ${names}`
      : `Done: the members are ${names}`,
  ];
  if (leaving !== undefined) {
    const name = nameOf(before, leaving);
    // The change does not wait for a server that is unreachable from here, although the others may still need it.
    lines.push(
      maySwitchOff(after)
        ? `${name} is no longer a member, and may be switched off permanently`
        : `${name} is no longer a member. If it still runs, leave it on until \`rsl-admin show\` reports that it may stop`,
    );
  }
  return lines.join('\n');
}
