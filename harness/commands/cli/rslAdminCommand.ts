/**
 * # What administrators of replicated services have done
 */
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { StuckError } from '../../../impl/client/errors.ts';
import { parseKeyValues, port, positionalsFirst } from '../../../impl/commandLine/keyValue.ts';
import { UsageError } from '../../../impl/commandLine/usageError.ts';
import { hostAddress, hostAndPort } from '../../../impl/identity/hostAddress.ts';
import {
  readServiceIdentity,
  type ServerIdentity,
  type ServiceIdentity,
  serversByIndex,
} from '../../../impl/identity/identity.ts';
import {
  RslAdministrator,
  requireChangeable,
  requireReplicated,
} from '../../../impl/rsl/client/administrator.ts';
import type { MemberChange } from '../../../impl/rsl/client/changeMembers.ts';
import { ImpossibleMembersError, nameOf } from '../../../impl/rsl/client/memberSteps.ts';
import type { MemberSurvey } from '../../../impl/rsl/client/memberSurvey.ts';
import { type Address, membersIn, newcomer } from '../../../impl/rsl/client/newcomer.ts';
import { optionsFor } from '../../../impl/rsl/serverOptions.ts';
import {
  type AdminCommandOptions,
  administrate as administrateAny,
  CHANGE_OPTIONS,
  requireKey,
  resolveServer,
  SHOW_OPTIONS,
  stallTimeoutMs,
} from './administrate.ts';
import { printReport } from './printReport.ts';
import { type Progress, showProgress } from './progress.ts';
import { describeMembers, membersJson } from './rslAdminReport.ts';
import type { ExitCode } from './useService.ts';

const SERVICE_FILE = 'service file';
const SERVER = 'server';
const ADD_OPTIONS = { ...CHANGE_OPTIONS, addr: hostAddress, port };

/** Between looking and looking again, in milliseconds. */
const PAUSE_MS = 100;

/** Prints who the members are. Throws a {@link UsageError}, as the others do. */
export function show(args: readonly string[], json: boolean): Promise<ExitCode> {
  const [path = '', ...rest] = positionalsFirst(args, [SERVICE_FILE], Object.keys(SHOW_OPTIONS));
  const options = parseKeyValues(rest, SHOW_OPTIONS);
  const service = readServiceIdentity(path);
  return administrate(service, options, async (administrator) => {
    // How far a server is behind shows only after a moment.
    await administrator.survey();
    await administrator.pause(PAUSE_MS);
    const survey = await administrator.survey();
    printReport(json ? membersJson(survey) : describeMembers(survey));
    const isMember = (place: number) => serversByIndex(survey.service).has(place);
    return [...survey.servers].some(([place, { trouble }]) => isMember(place) && trouble) ? 1 : 0;
  });
}

export function add(args: readonly string[]): Promise<ExitCode> {
  const [path = '', ...rest] = positionalsFirst(args, [SERVICE_FILE], Object.keys(ADD_OPTIONS));
  const options = parseKeyValues(rest, ADD_OPTIONS);
  return change(path, options, { address: addressIn(options) });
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
  return change(path, options, { old, address: addressIn(options) });
}

function addressIn({ addr, port }: { readonly addr?: string; readonly port?: number }): Address {
  if (addr !== undefined && port !== undefined) return { host: addr, port };
  throw new UsageError('Say where the new server will listen, with addr=HOST and port=N');
}

interface Wanted {
  /** The server that is to be removed, as the user calls it. */
  readonly old?: string | undefined;
  /** Where a new server will listen. */
  readonly address?: Address;
}

function change(path: string, options: AdminCommandOptions, wanted: Wanted): Promise<ExitCode> {
  const service = readServiceIdentity(path);
  requireReplicated(service);
  requireChangeable(service);
  requireKey(service, options, 'change its members');
  return administrate(service, options, async (administrator, signal) => {
    const survey = await whenServing(administrator, signal);
    const leaving = wanted.old === undefined ? undefined : placeCalled(wanted.old, survey);
    const joining =
      wanted.address
      && (await newcomer(administrator, survey, {
        address: wanted.address,
        leaving,
        outputDir: dirname(path),
        now: new Date(),
      }));
    if (joining !== undefined) tellHowToStart(path, survey, joining);
    const done = await watch(administrator, { joining, leaving }, options, signal);
    printReport(describeChange(survey, done, { joining, leaving }));
    if (await administrator.saveService(path)) {
      printReport(`${path} is up to date; older copies of it still lead to the service`);
    }
    return 0;
  });
}

/** A survey that a server has answered which serves. Throws a StuckError if there is none in time. */
async function whenServing(
  administrator: RslAdministrator,
  signal: AbortSignal,
): Promise<MemberSurvey> {
  for (const began = administrator.now(); ; await administrator.pause(PAUSE_MS)) {
    signal.throwIfAborted();
    const survey = await administrator.survey();
    const servers = [...survey.servers.values()];
    if (servers.some(({ serves }) => serves)) return survey;
    if (administrator.now() - began < administrator.timeout) continue;
    const troubles = servers.map(({ server, trouble }) => `${server.friendlyName} ${trouble}`);
    throw new StuckError(administrator.timeout, troubles.join('; '));
  }
}

const administrate = (
  service: ServiceIdentity,
  options: AdminCommandOptions,
  work: (administrator: RslAdministrator, signal: AbortSignal) => Promise<ExitCode>,
): Promise<ExitCode> =>
  administrateAny(options, {
    connect: (given) => RslAdministrator.connect(service, given),
    work,
    whenInterrupted: 'Give the same command again: it goes on where it was',
    expected: [ImpossibleMembersError],
  });

/** The place of a server as a user calls it, be it a member or a former one. */
function placeCalled(word: string, survey: MemberSurvey): number {
  const servers = Array.from({ length: membersIn(survey).next }, (_, number) => ({
    number,
    friendlyName: nameOf(survey, number),
  }));
  return resolveServer(word, { friendlyName: survey.service.friendlyName, servers }, 'server');
}

/** How servers are started whose programs come with this package. */
const PROGRAMS: Readonly<Record<string, string>> = {
  IronRSLStore: 'ironfleet rsl-kv-server',
  IronRSLKV: 'ironfleet rsl-kv-server',
  IronRSLCounter: 'ironfleet rsl-counter-server',
};

/** Says how to start a new server, unless it is a member that votes already or its files are elsewhere. */
function tellHowToStart(
  path: string,
  { members, parameters = {}, service: { serviceType } }: MemberSurvey,
  server: ServerIdentity,
): void {
  const { friendlyName, number = -1 } = server;
  if (members?.voters.includes(number)) return;
  const files = ['service', 'private'].map((kind) => `${friendlyName}.${kind}.txt`);
  const folder = dirname(path);
  if (!files.every((file) => existsSync(join(folder, file)))) return;
  const program = PROGRAMS[serviceType] ?? 'node YOUR-SERVER.js';
  printReport(
    `Start the new server at ${hostAndPort(server)}; its files are in ${folder}:\n`
      + `  ${[program, ...files, 'data=DIR', ...optionsFor(parameters)].join(' ')}`,
  );
}

/** Progress is shown of what takes longer. */
const LONG_MS = 1000;

/** Shows how members change, and gives what is true in the end. */
async function watch(
  administrator: RslAdministrator,
  wanted: MemberChange,
  options: AdminCommandOptions,
  signal: AbortSignal,
): Promise<MemberSurvey> {
  const began = Date.now();
  let bar: Progress | undefined;
  try {
    return await administrator.change(wanted, {
      patience: stallTimeoutMs(options),
      signal,
      progress: ({ waiting, words, survey }) => {
        if (Date.now() - began < LONG_MS) return;
        // In permille, because the service goes on meanwhile. A server without a state has no operation.
        bar ??= showProgress('changing members', 1000);
        const { operation = 0 } = survey.servers.get(wanted.joining?.number ?? -1)?.status ?? {};
        const part = waiting === 'state' ? operation / Math.max(survey.operation, 1) : undefined;
        bar.update(part ? Math.floor(1000 * part) : undefined, words);
      },
    });
  } finally {
    bar?.stop();
  }
}

/** What came of it. */
function describeChange(
  before: MemberSurvey,
  after: MemberSurvey,
  { leaving }: MemberChange,
): string {
  const members = after.members;
  if (members === undefined) return '';
  const names = members.voters.map((place) => nameOf(after, place)).join(', ');
  const lines = [
    members.number === before.members?.number
      ? `Nothing to do: the members are ${names}`
      : `Done: the members are ${names}`,
  ];
  if (leaving !== undefined) {
    const name = nameOf(before, leaving);
    lines.push(`${name} is a member no more, and may be switched off for ever`);
  }
  return lines.join('\n');
}
