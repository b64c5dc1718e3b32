/**
 * # A service on this machine, from its start to its end
 *
 * Starts the servers, tells what becomes of them, does what users type, and stops them all when it is
 * told to. A server that ends leaves the others running.
 */

import { join } from 'node:path';
import { readCredentials, serversByIndex } from '../../../impl/identity/identity.ts';
import { RslAdministrator } from '../../../impl/rsl/client/administrator.ts';
import { newcomer } from '../../../impl/rsl/client/newcomer.ts';
import {
  argsOf,
  canReplace,
  filesOf,
  isLost,
  KEY_BITS,
  lose,
  type ServerFiles,
  type ServiceFolder,
} from './folder.ts';
import { type End, GuardedProcess } from './guardedProcess.ts';
import { freePorts, HOST } from './ports.ts';
import type { LocalService } from './services.ts';

/** How often the output of the servers is read, in milliseconds. */
const READ_EVERY_MS = 100;

/** How servers tell with how many others they are connected. */
const REACH = /^Connected to (\d+) of/;

/** What happens, as users and programs are told. */
export type LocalEvent =
  | { readonly event: 'started'; readonly server: string; readonly pid: number | undefined }
  /** A server has taken the part that one has at a time, such as to lead. */
  | { readonly event: 'role'; readonly server: string; readonly role: string }
  /** The service can be used. */
  | { readonly event: 'ready' }
  | {
      readonly event: 'ended';
      readonly server: string;
      readonly code: number | null;
      readonly signal: string | null;
      /** Whether this command ended it. */
      readonly isWanted: boolean;
      /** The end of its output. */
      readonly lastLines: readonly string[];
      /** The servers that still run. */
      readonly running: readonly string[];
    }
  /** A new server has taken the place of another. */
  | { readonly event: 'replaced'; readonly server: string; readonly by: string }
  /** A server is not started, because its disk is lost. */
  | { readonly event: 'lost'; readonly server: string }
  /** The commands that may be typed, each with what it does. */
  | { readonly event: 'help'; readonly commands: Readonly<Record<string, string>> }
  /** What was typed cannot be done. */
  | { readonly event: 'refused'; readonly reason: string }
  | { readonly event: 'stopped' };

export class LocalRun {
  readonly #service: LocalService;
  readonly #folder: ServiceFolder;
  #servers: GuardedProcess[] = [];
  readonly #tell: (event: LocalEvent) => void;
  /** With how many others a server that is ready is connected, as it says. */
  readonly #reached = new Map<GuardedProcess, number>();
  #isReady = false;
  /** Whether commands may still come, which can start servers again. */
  #isTyping = true;
  #isStopping = false;
  #isReplacing = false;
  #signal: AbortSignal | undefined;
  #finish: (exitCode: 0 | 1 | 2) => void = () => {};

  constructor(service: LocalService, folder: ServiceFolder, tell: (event: LocalEvent) => void) {
    this.#service = service;
    this.#folder = folder;
    this.#tell = tell;
    for (const files of folder.servers) this.#add(files);
  }

  #add(files: ServerFiles): GuardedProcess {
    const args = argsOf(this.#service, this.#folder, files);
    const server = new GuardedProcess(files.name, files.log, args);
    server.onLine = (line) => this.#read(server, line);
    server.onEnd = (end) => this.#ended(server, end);
    this.#servers.push(server);
    return server;
  }

  /**
   * Runs until the signal is aborted or no server is left; gives the exit code. Each line of `typed`
   * is a command, such as `kill 1`.
   */
  async run(signal: AbortSignal, typed: AsyncIterable<string>): Promise<0 | 1 | 2> {
    this.#signal = signal;
    const finished = new Promise<0 | 1 | 2>((resolve) => {
      this.#finish = resolve;
      signal.addEventListener('abort', () => resolve(0));
      if (signal.aborted) resolve(0);
    });
    const reading = setInterval(() => {
      for (const server of this.#servers) server.readOutput();
    }, READ_EVERY_MS);
    for (const server of this.#servers) this.#start(server);
    void this.#obey(typed);
    const exitCode = await finished;
    this.#isStopping = true;
    await Promise.all(this.#servers.map((server) => server.stop()));
    clearInterval(reading);
    this.#tell({ event: 'stopped' });
    return exitCode;
  }

  #start(server: GuardedProcess): void {
    if (this.#service.isDurable && isLost(this.#filesOf(server))) {
      this.#tell({ event: 'lost', server: server.name });
      return;
    }
    server.start();
    this.#tell({ event: 'started', server: server.name, pid: server.pid });
  }

  #read(server: GuardedProcess, line: string): void {
    const { role } = this.#service;
    if (role?.line.test(line)) {
      this.#tell({ event: 'role', server: server.name, role: role.verb });
    }
    const [, others = line === '[[READY]]' ? '0' : undefined] = REACH.exec(line) ?? [];
    if (others === undefined) return;
    this.#reached.set(server, Number(others));
    this.#lookWhetherReady();
  }

  /** The service can be used when all servers that run are connected with each other. */
  #lookWhetherReady(): void {
    const running = this.#servers.filter(({ isRunning }) => isRunning);
    if (this.#isReady || running.length === 0) return;
    const others = running.length - 1;
    this.#isReady = running.every((server) => (this.#reached.get(server) ?? -1) >= others);
    if (this.#isReady) this.#tell({ event: 'ready' });
  }

  #ended(server: GuardedProcess, { code, signal, isWanted }: End): void {
    this.#reached.delete(server);
    if (this.#isStopping && (code === 0 || signal === 'SIGTERM')) return;
    const running = this.#servers.filter(({ isRunning }) => isRunning);
    this.#tell({
      event: 'ended',
      server: server.name,
      code,
      signal,
      isWanted,
      lastLines: server.lastLines,
      running: running.map(({ name }) => name),
    });
    if (running.length > 0) this.#lookWhetherReady();
    else if (!(this.#isReady || isWanted) || !this.#isTyping) this.#finish(code === 2 ? 2 : 1);
  }

  async #obey(typed: AsyncIterable<string>): Promise<void> {
    for await (const line of typed) this.#do(line.trim());
    this.#isTyping = false;
    if (!this.#servers.some(({ isRunning }) => isRunning)) this.#finish(1);
  }

  #do(line: string): void {
    const command = readCommand(
      line,
      this.#servers.map(({ name }) => name),
    );
    if (command === undefined) return;
    if (command === 'exit') this.#finish(0);
    else if (command === 'help') this.#help();
    else {
      const reason = 'reason' in command ? command.reason : this.#objectionTo(command.action);
      if (reason !== undefined) this.#tell({ event: 'refused', reason });
      else if ('action' in command) this.#act(command);
    }
  }

  #help(): void {
    const possible = Object.entries(ACTIONS).flatMap(([action, effect]) =>
      this.#objectionTo(action as Action) === undefined ? [[`${action} 1`, effect]] : [],
    );
    const commands = { ...Object.fromEntries(possible), exit: 'stops all servers, as Ctrl-C does' };
    this.#tell({ event: 'help', commands });
  }

  /** Why something can be done to no server of this service, if so. */
  #objectionTo(action: Action): string | undefined {
    if (action === 'start' && !this.#service.isDurable) return FORGETFUL;
    const isReplacing = action === 'lose' || action === 'replace';
    return isReplacing && !canReplace(this.#folder) ? FIXED : undefined;
  }

  #act({ action, servers }: Command): void {
    for (const server of this.#servers.filter(({ name }) => servers.includes(name))) {
      if (action === 'lose') void server.kill().then(() => lose(this.#filesOf(server)));
      else if (action === 'replace') void this.#replace(server);
      else if (action !== 'start') void server[action]();
      else if (!server.isRunning) this.#start(server);
    }
  }

  #filesOf({ name }: GuardedProcess): ServerFiles {
    return this.#folder.servers.find((files) => files.name === name) as ServerFiles;
  }

  /** Puts a new server in the place of this one; only one at a time. */
  async #replace(old: GuardedProcess): Promise<void> {
    if (this.#isReplacing) {
      this.#tell({ event: 'refused', reason: 'another server is being replaced; wait for it' });
      return;
    }
    this.#isReplacing = true;
    const { servers } = this.#folder;
    const start = (files: ServerFiles): void => {
      const known = this.#servers.find(({ name }) => name === files.name);
      if (known === undefined) servers.push(files);
      const server = known ?? this.#add(files);
      if (!server.isRunning) this.#start(server);
    };
    try {
      const by = await replaceServer(this.#folder, this.#filesOf(old), start, this.#signal);
      this.#tell({ event: 'replaced', server: old.name, by: by.name });
      servers.splice(servers.indexOf(this.#filesOf(old)), 1);
      this.#servers = this.#servers.filter((server) => server !== old);
      await old.stop();
    } catch (error) {
      if (!this.#isStopping) this.#tell({ event: 'refused', reason: (error as Error).message });
    } finally {
      this.#isReplacing = false;
    }
  }
}

const FIXED =
  'only a replicated service can get a new server for one whose disk is lost, and only if it has an '
  + 'administrator; services of earlier releases have none, so begin anew with --fresh';

const FORGETFUL =
  'these servers keep their state in memory only, so one that is started again has forgotten what it '
  + 'promised the others; stop them all with Ctrl-C, and begin anew';

// What may be typed while servers run. Such as `kill 1`, to see what becomes of the service when a server crashes.

/** What can be done to a server, as `help` explains it for the first one. */
export const ACTIONS = {
  kill: 'ends server1 at once, as a crash does',
  stop: 'stops server1 in good order',
  start: 'starts server1 again',
  lose: 'kills server1 and deletes its disk',
  replace: 'puts a new server in the place of server1',
} as const;

export type Action = keyof typeof ACTIONS;

export interface Command {
  readonly action: Action;
  /** Names of servers, such as `server1`. */
  readonly servers: readonly string[];
}

/** Commands that are not about a server. */
const OTHERS = { help: 'help', '?': 'help', exit: 'exit', quit: 'exit' } as const;

const isIn = <Names extends object>(names: Names, word: string): word is keyof Names & string =>
  Object.hasOwn(names, word);

/** A command on some of these servers or on all, or why it is none; nothing for a blank line. */
export function readCommand(
  line: string,
  servers: readonly string[],
): Command | 'help' | 'exit' | { readonly reason: string } | undefined {
  const [first = '', ...rest] = line
    .trim()
    .toLowerCase()
    .split(/[\s,]+/);
  if (first === '') return undefined;
  if (isIn(OTHERS, first)) return OTHERS[first];
  if (!isIn(ACTIONS, first)) {
    return { reason: `there is no command ${first}; type help to see all commands` };
  }
  const unknown = rest.find((name) => !servers.some((server) => isMeant(server, name)));
  if (unknown !== undefined) {
    return { reason: `there is no server ${unknown}; there are ${servers.join(', ')}` };
  }
  const chosen = servers.filter((server) => rest.some((name) => isMeant(server, name)));
  return chosen.length > 0
    ? { action: first, servers: chosen }
    : { reason: `${first} needs the number of a server, or all, such as: ${first} 1` };
}

const isMeant = (server: string, name: string): boolean =>
  ['all', server, server.replace('server', '')].includes(name);

// A new server in the place of another. What `ironfleet rsl-admin replace` does, on this machine, where the new
// server is started at once.

/**
 * Gives the files of the new server once it is a member and the old one is none. `start` is called before,
 * when they are there.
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
    const survey = await administrator.survey();
    const leaving = Number(old.name.replace('server', '')) - 1;
    // One that an earlier attempt has let in is used again. A fresh one gets the port of the old one if that
    // is gone, so that old service files still lead there.
    const begun = serversByIndex(survey.service).get(survey.members?.learners[0] ?? -1);
    const [port = 0] = begun ? [begun.port] : await freePorts(old.port, 1);
    const joining = await newcomer(administrator, survey, {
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
