/**
 * # Running a service on this machine
 *
 * Starts the servers, emits events about them, executes typed commands, and stops all servers on request. If one server
 * exits, the others keep running.
 */

import { join } from 'node:path';
import { readCredentials, serversByIndex } from '../../../impl/identity/identity.ts';
import { RslAdministrator } from '../../../impl/rsl/client/administrator.ts';
import { prepareJoiningServer } from '../../../impl/rsl/client/joiningServer.ts';
import {
  canReplace,
  deleteDisk,
  filesOf,
  isLost,
  KEY_BITS,
  type ServerFiles,
  type ServiceFolder,
  serverArgs,
  whyNotRestartable,
} from './folder.ts';
import { GuardedProcess, type ProcessExit } from './guardedProcess.ts';
import { freePorts, HOST } from './ports.ts';
import type { LocalService } from './services.ts';

const OUTPUT_POLL_MS = 100;

/** The line in which a server reports its number of connected peers. */
const CONNECTED_LINE = /^Connected to (\d+) of/;

/** An event of a local run, printed as text or JSON. */
export type LocalEvent =
  | { readonly event: 'started'; readonly server: string; readonly pid: number | undefined }
  /** A server has taken the service's exclusive role, such as leader. */
  | { readonly event: 'role'; readonly server: string; readonly role: string }
  /** The service can be used. */
  | { readonly event: 'ready' }
  | {
      readonly event: 'ended';
      readonly server: string;
      readonly code: number | null;
      readonly signal: string | null;
      /** True if this command stopped or killed the server. */
      readonly isWanted: boolean;
      /** The end of its output. */
      readonly lastLines: readonly string[];
      /** The servers that still run. */
      readonly running: readonly string[];
    }
  /** A new server has replaced another. */
  | { readonly event: 'replaced'; readonly server: string; readonly by: string }
  /** A server is not started, because its disk is lost. */
  | { readonly event: 'lost'; readonly server: string }
  /** The commands that may be typed, each with what it does. */
  | { readonly event: 'help'; readonly commands: Readonly<Record<string, string>> }
  /** A typed command was rejected, or failed. */
  | { readonly event: 'refused'; readonly reason: string }
  | { readonly event: 'stopped' };

export class LocalRun {
  readonly #service: LocalService;
  readonly #folder: ServiceFolder;
  #servers: GuardedProcess[] = [];
  readonly #emit: (event: LocalEvent) => void;
  /** The number of connected peers that each ready server last reported. */
  readonly #peerCounts = new Map<GuardedProcess, number>();
  #isReady = false;
  /** True while more commands may arrive, which could restart servers. */
  #isInputOpen = true;
  #isStopping = false;
  #isReplacing = false;
  #signal: AbortSignal | undefined;
  #finish: (exitCode: 0 | 1 | 2) => void = () => {};

  constructor(service: LocalService, folder: ServiceFolder, emit: (event: LocalEvent) => void) {
    this.#service = service;
    this.#folder = folder;
    this.#emit = emit;
    for (const files of folder.servers) this.#add(files);
  }

  #add(files: ServerFiles): GuardedProcess {
    const args = serverArgs(this.#service, this.#folder, files);
    const server = new GuardedProcess(files.name, files.log, args);
    server.onLine = (line) => this.#onLine(server, line);
    server.onExit = (exit) => this.#onExit(server, exit);
    this.#servers.push(server);
    return server;
  }

  /**
   * Runs until the signal is aborted or no server is left, and returns the exit code. Each line of `input` is a
   * command, such as `kill 1`.
   */
  async run(signal: AbortSignal, input: AsyncIterable<string>): Promise<0 | 1 | 2> {
    this.#signal = signal;
    const finished = new Promise<0 | 1 | 2>((resolve) => {
      this.#finish = resolve;
      signal.addEventListener('abort', () => resolve(0));
      if (signal.aborted) resolve(0);
    });
    const pollTimer = setInterval(() => {
      for (const server of this.#servers) server.readOutput();
    }, OUTPUT_POLL_MS);
    for (const server of this.#servers) this.#start(server);
    void this.#readCommands(input);
    const exitCode = await finished;
    this.#isStopping = true;
    await Promise.all(this.#servers.map((server) => server.stop()));
    clearInterval(pollTimer);
    this.#emit({ event: 'stopped' });
    return exitCode;
  }

  #start(server: GuardedProcess): void {
    const files = this.#filesOf(server);
    if (this.#service.isDurable && isLost(files)) {
      this.#emit({ event: 'lost', server: server.name });
      return;
    }
    const reason = whyNotRestartable(this.#service, this.#folder, files);
    if (reason !== undefined) {
      this.#emit({ event: 'refused', reason });
      return;
    }
    server.start();
    this.#emit({ event: 'started', server: server.name, pid: server.pid });
  }

  #onLine(server: GuardedProcess, line: string): void {
    const { role } = this.#service;
    if (role?.line.test(line)) {
      this.#emit({ event: 'role', server: server.name, role: role.verb });
    }
    const [, peers = line === '[[READY]]' ? '0' : undefined] = CONNECTED_LINE.exec(line) ?? [];
    if (peers === undefined) return;
    this.#peerCounts.set(server, Number(peers));
    this.#checkReady();
  }

  /** The service can be used when all servers that run are connected with each other. */
  #checkReady(): void {
    const running = this.#servers.filter(({ isRunning }) => isRunning);
    if (this.#isReady || running.length === 0) return;
    const peers = running.length - 1;
    this.#isReady = running.every((server) => (this.#peerCounts.get(server) ?? -1) >= peers);
    if (this.#isReady) this.#emit({ event: 'ready' });
  }

  #onExit(server: GuardedProcess, { code, signal, isWanted }: ProcessExit): void {
    this.#peerCounts.delete(server);
    if (this.#isStopping && (code === 0 || signal === 'SIGTERM')) return;
    const running = this.#servers.filter(({ isRunning }) => isRunning);
    this.#emit({
      event: 'ended',
      server: server.name,
      code,
      signal,
      isWanted,
      lastLines: server.lastLines,
      running: running.map(({ name }) => name),
    });
    if (running.length > 0) this.#checkReady();
    else if (!(this.#isReady || isWanted) || !this.#isInputOpen) this.#finish(code === 2 ? 2 : 1);
  }

  async #readCommands(input: AsyncIterable<string>): Promise<void> {
    for await (const line of input) this.#execute(line.trim());
    this.#isInputOpen = false;
    if (!this.#servers.some(({ isRunning }) => isRunning)) this.#finish(1);
  }

  #execute(line: string): void {
    const command = parseCommand(
      line,
      this.#servers.map(({ name }) => name),
    );
    if (command === undefined) return;
    if (command === 'exit') this.#finish(0);
    else if (command === 'help') this.#help();
    else {
      const reason = 'reason' in command ? command.reason : this.#unsupportedReason(command.action);
      if (reason !== undefined) this.#emit({ event: 'refused', reason });
      else if ('action' in command) this.#applyAction(command);
    }
  }

  #help(): void {
    const supported = Object.entries(ACTIONS).flatMap(([action, effect]) =>
      this.#unsupportedReason(action as ServerAction) === undefined
        ? [[`${action} 1`, effect]]
        : [],
    );
    const commands = {
      ...Object.fromEntries(supported),
      exit: 'stops all servers, as Ctrl-C does',
    };
    this.#emit({ event: 'help', commands });
  }

  /** Returns why this service does not support an action, or `undefined` if it does. */
  #unsupportedReason(action: ServerAction): string | undefined {
    if (action === 'start' && !this.#service.isDurable) return CANNOT_RESTART;
    const isReplacing = action === 'lose' || action === 'replace';
    if (!isReplacing || canReplace(this.#folder)) return undefined;
    return this.#service.crashRules === undefined ? CANNOT_REPLACE : FIXED_HOSTS;
  }

  #applyAction({ action, servers }: ConsoleCommand): void {
    for (const server of this.#servers.filter(({ name }) => servers.includes(name))) {
      if (action === 'lose') void server.kill().then(() => deleteDisk(this.#filesOf(server)));
      else if (action === 'replace') void this.#replace(server);
      else if (action !== 'start') void server[action]();
      else if (!server.isRunning) this.#start(server);
    }
  }

  #filesOf({ name }: GuardedProcess): ServerFiles {
    return this.#folder.servers.find((files) => files.name === name) as ServerFiles;
  }

  /** Replaces a server with a new one. Only one replacement runs at a time. */
  async #replace(old: GuardedProcess): Promise<void> {
    if (this.#isReplacing) {
      this.#emit({ event: 'refused', reason: 'another server is being replaced; wait for it' });
      return;
    }
    this.#isReplacing = true;
    const { servers } = this.#folder;
    const start = (files: ServerFiles): void => {
      const existing = this.#servers.find(({ name }) => name === files.name);
      if (existing === undefined) servers.push(files);
      const server = existing ?? this.#add(files);
      if (!server.isRunning) this.#start(server);
    };
    try {
      const replacement = await replaceServer(
        this.#folder,
        this.#filesOf(old),
        start,
        this.#signal,
      );
      this.#emit({ event: 'replaced', server: old.name, by: replacement.name });
      servers.splice(servers.indexOf(this.#filesOf(old)), 1);
      this.#servers = this.#servers.filter((server) => server !== old);
      await old.stop();
    } catch (error) {
      if (!this.#isStopping) this.#emit({ event: 'refused', reason: (error as Error).message });
    } finally {
      this.#isReplacing = false;
    }
  }
}

const CANNOT_REPLACE =
  'only a replicated service can get a new server for one whose disk is lost, and only if it has an '
  + 'administrator; services of earlier releases have none, so start from scratch with --fresh';

const FIXED_HOSTS =
  'the hosts of a described system are fixed, so no new server can replace one whose disk is lost';

const CANNOT_RESTART =
  'these servers keep their state in memory only, so a restarted server would forget what it '
  + 'promised the others; declare `durable` fields, or stop them all with Ctrl-C and start from scratch';

// Commands that can be typed while the servers run, such as `kill 1` to simulate a crash.

/** The actions on a server, with their help texts. */
export const ACTIONS = {
  kill: 'kills server1, to simulate a crash',
  stop: 'shuts server1 down cleanly',
  start: 'starts server1 again',
  lose: 'kills server1 and deletes its disk',
  replace: 'replaces server1 with a new server',
} as const;

export type ServerAction = keyof typeof ACTIONS;

export interface ConsoleCommand {
  readonly action: ServerAction;
  /** Names of servers, such as `server1`. */
  readonly servers: readonly string[];
}

/** Commands that are not about a server. */
const GENERAL_COMMANDS = { help: 'help', '?': 'help', exit: 'exit', quit: 'exit' } as const;

const isKeyOf = <Names extends object>(names: Names, word: string): word is keyof Names & string =>
  Object.hasOwn(names, word);

/** Parses a typed line. Returns a `reason` if it is invalid, and `undefined` if it is blank. */
export function parseCommand(
  line: string,
  servers: readonly string[],
): ConsoleCommand | 'help' | 'exit' | { readonly reason: string } | undefined {
  const [first = '', ...rest] = line
    .trim()
    .toLowerCase()
    .split(/[\s,]+/);
  if (first === '') return undefined;
  if (isKeyOf(GENERAL_COMMANDS, first)) return GENERAL_COMMANDS[first];
  if (!isKeyOf(ACTIONS, first)) {
    return { reason: `there is no command ${first}; type help to see all commands` };
  }
  const unknown = rest.find((name) => !servers.some((server) => matchesServer(server, name)));
  if (unknown !== undefined) {
    return { reason: `there is no server ${unknown}; there are ${servers.join(', ')}` };
  }
  const chosen = servers.filter((server) => rest.some((name) => matchesServer(server, name)));
  return chosen.length > 0
    ? { action: first, servers: chosen }
    : { reason: `${first} needs the number of a server, or all, such as: ${first} 1` };
}

const matchesServer = (server: string, name: string): boolean =>
  ['all', server, server.replace('server', '')].includes(name);

// Replacing a server: like `ironfleet rsl-admin replace`, but the new server is started locally, right away.

/**
 * Returns the new server's files once it has replaced the old one as a member. Calls `start` earlier, as soon as the
 * files exist.
 */
export async function replaceServer(
  folder: ServiceFolder,
  old: ServerFiles,
  start: (server: ServerFiles) => void,
  signal: AbortSignal | undefined,
): Promise<ServerFiles> {
  const key = readCredentials(folder.administrator);
  const administrator = await RslAdministrator.connect(folder.service, { key, signal });
  try {
    const cluster = await administrator.survey();
    const leaving = Number(old.name.replace('server', '')) - 1;
    // Reuse a learner that an earlier attempt added. A new server gets the old one's port if that is free, so that old
    // service files still reach it.
    const learner = serversByIndex(cluster.service).get(cluster.members?.learners[0] ?? -1);
    const [port = 0] = learner ? [learner.port] : await freePorts(old.port, 1);
    const joining = await prepareJoiningServer(administrator, cluster, {
      address: { host: HOST, port },
      leaving,
      outputDir: folder.path,
      now: new Date(),
      keyBits: KEY_BITS,
    });
    const files = {
      ...filesOf(folder.path, joining.number ?? 0, joining),
      service: join(folder.path, `${joining.friendlyName}.service.txt`),
    };
    start(files);
    await administrator.change({ joining, leaving }, { signal });
    await administrator.saveService(folder.service);
    return files;
  } finally {
    administrator.close();
  }
}
