/**
 * # Services of server processes
 *
 * Makes the files of a service and runs its servers as a user would, each a process of its own, on
 * loopback. They run what `tsc -b` has built.
 */
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { privateFileName } from '../../impl/identity/createCerts.ts';
import { readServiceIdentity, type ServiceIdentity } from '../../impl/identity/identity.ts';
import { privateFileText, serviceFileText } from '../../impl/identity/identityText.ts';
import { CLI, ServerProcess, vacantPorts } from './serverProcess.ts';
import { testCredentials } from './testKeys.ts';

/** The services that come with the package, each with the command of its server. */
const COMMANDS = {
  IronLock: 'lock-server',
  IronRSLCounter: 'rsl-counter-server',
  IronRSLKV: 'rsl-kv-server',
  IronRSLStore: 'rsl-kv-server',
  IronSHT: 'sht-server',
} as const;
export type ServiceType = keyof typeof COMMANDS;

interface ServiceOptions {
  /** How many servers, and how many administrators. */
  readonly count?: number;
  readonly administrators?: number;
  /** The names of its users, if it has any. */
  readonly users?: readonly string[];
  readonly useSsl?: boolean;
  /** What Node is given to run a server, before the files: unless given, the command line's. */
  readonly program?: readonly string[];
}

interface StartOptions {
  readonly env?: NodeJS.ProcessEnv;
  /** A command that runs another in its place. */
  readonly prefix?: readonly string[];
  /** Instead of the service's own. */
  readonly serviceFile?: string;
}

/** Options of a server by its number, counted from 1, or the same for all. */
type OptionsOf = readonly string[] | ((number: number) => readonly string[]);

export class TestService {
  readonly type: ServiceType;
  readonly directory: string;
  readonly count: number;
  readonly serviceFile: string;
  readonly #program: readonly string[];

  private constructor(
    type: ServiceType,
    directory: string,
    count: number,
    program: readonly string[],
  ) {
    this.type = type;
    this.directory = directory;
    this.count = count;
    this.serviceFile = this.#file('service');
    this.#program = program;
  }

  /** Makes the files of a service in a directory, for servers on vacant ports of loopback. */
  static async create(
    type: ServiceType,
    directory: string,
    options: ServiceOptions = {},
  ): Promise<TestService> {
    const { count = 3, administrators = 0, useSsl = true } = options;
    const identity = async (role: string, host: string, port: number) => ({
      ...(await testCredentials(`Test.${type}.${role}`)),
      host,
      port,
    });
    const ports = await vacantPorts(count);
    const servers = await Promise.all(
      ports.map((port, index) => identity(`server${index + 1}`, '127.0.0.1', port)),
    );
    const admins = await Promise.all(
      Array.from({ length: administrators }, (_, index) => identity(`admin${index + 1}`, '', 0)),
    );
    const clients = await Promise.all((options.users ?? []).map((name) => identity(name, '', 0)));
    mkdirSync(directory, { recursive: true });
    for (const each of [...servers, ...admins, ...clients]) {
      const file = join(directory, privateFileName(each.friendlyName));
      writeFileSync(file, privateFileText(each), { mode: 0o600 });
    }
    const service = {
      friendlyName: 'Test',
      serviceType: type,
      servers,
      useSsl,
      ...(options.users && { clients }),
    };
    writeFileSync(
      join(directory, `Test.${type}.service.txt`),
      serviceFileText(administrators > 0 ? { ...service, administrators: admins } : service),
    );
    return new TestService(type, directory, count, options.program ?? [CLI, COMMANDS[type]]);
  }

  get identity(): ServiceIdentity {
    return readServiceIdentity(this.serviceFile);
  }

  /** Of the server with this number, counted from 1. A replica deletes it when it is ready. */
  privateKeyFile(number: number): string {
    return this.#file(`server${number}.private`);
  }

  /** Of the administrator with this number, counted from 1. */
  administratorFile(number: number): string {
    return this.#file(`admin${number}.private`);
  }

  userFile(name: string): string {
    return this.#file(`${name}.private`);
  }

  traceFile(number: number): string {
    return join(this.directory, `${number}.trace`);
  }

  get traceFiles(): readonly string[] {
    return this.#numbers.map((number) => this.traceFile(number));
  }

  /** What Node is given to run a server with this private key file. */
  commandLine(
    privateKeyFile: string,
    options: readonly string[] = [],
    serviceFile = this.serviceFile,
  ): readonly string[] {
    return [...this.#program, serviceFile, privateKeyFile, ...options];
  }

  /** Starts a server with a copy of its private key, so that it can be started again. */
  start(
    number: number,
    options: readonly string[] = [],
    { env = {}, prefix = [], serviceFile }: StartOptions = {},
  ): ServerProcess {
    const copy = join(this.directory, `${number}.key`);
    copyFileSync(this.privateKeyFile(number), copy);
    return new ServerProcess(this.commandLine(copy, options, serviceFile), env, prefix);
  }

  /** Starts all servers, and waits until they are ready. */
  async startAll(options: OptionsOf = []): Promise<readonly ServerProcess[]> {
    const servers = this.#numbers.map((number) =>
      this.start(number, typeof options === 'function' ? options(number) : options),
    );
    await Promise.all(servers.map((server) => server.printed('[[READY]]')));
    return servers;
  }

  get #numbers(): readonly number[] {
    return Array.from({ length: this.count }, (_, index) => index + 1);
  }

  #file(name: string): string {
    return join(this.directory, `Test.${this.type}.${name}.txt`);
  }
}
