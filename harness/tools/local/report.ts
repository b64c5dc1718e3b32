/** # The output of `ironfleet local` */
import { shellQuote } from '../../../impl/support/shellQuote.ts';
import { terminalLine } from '../../../impl/support/terminalText.ts';
import { canReplace, restartableServers, type ServiceFolder } from './folder.ts';
import { HOST } from './ports.ts';
import type { LocalEvent } from './run.ts';
import type { LocalService } from './services.ts';

/** Formats an event as one line of JSON. */
export const eventJson = (
  event: LocalEvent,
  service: LocalService,
  folder: ServiceFolder,
): string =>
  JSON.stringify(
    event.event === 'ready'
      ? {
          ...event,
          service: service.name,
          folder: folder.path,
          serviceFile: folder.service,
          ...(service.administrators > 0 && { administratorKey: folder.administrator }),
          servers: folder.servers.map(({ name, port }) => ({ name, address: `${HOST}:${port}` })),
        }
      : event,
  );

/** Prints events as text, with timestamps. */
export class EventReport {
  readonly #service: LocalService;
  readonly #folder: ServiceFolder;
  readonly #print: (line: string) => void;
  /** The server with the service's exclusive role: the leader, or the lock holder. */
  #leader: string | undefined;
  #isReady = false;

  constructor(service: LocalService, folder: ServiceFolder, print: (line: string) => void) {
    this.#service = service;
    this.#folder = folder;
    this.#print = (line) => print(terminalLine(line));
  }

  printEvent(event: LocalEvent): void {
    switch (event.event) {
      case 'started':
        if (this.#isReady) this.#log(`${event.server} is started`);
        break;
      case 'role':
        this.#leader = event.server;
        if (this.#isReady) this.#log(`${event.server} ${event.role}`);
        break;
      case 'ready':
        this.#isReady = true;
        for (const line of usageLines(this.#service, this.#folder, this.#leader)) this.#print(line);
        break;
      case 'ended':
        this.#printExit(event);
        break;
      case 'replaced':
        this.#log(`${event.by} has replaced ${event.server}`);
        break;
      case 'lost':
        this.#log(
          `${event.server} has lost its disk and cannot run again; type "replace ${event.server.replace('server', '')}" to replace it with a new server`,
        );
        break;
      case 'help':
        for (const [command, effect] of Object.entries(event.commands)) {
          this.#print(`  ${command.padEnd(9)}  ${effect}`);
        }
        this.#print('Give several servers as in "kill 1 2", or "kill all".');
        break;
      case 'refused':
        this.#print(`This cannot be done: ${event.reason}`);
        break;
      case 'stopped':
        this.#print(`All servers are stopped. ${this.#nextRunNote}`);
        if (this.#folder.isTraced) this.#print(`Check what they did: ${this.#checkCommand}`);
    }
  }

  get #nextRunNote(): string {
    const { length } = restartableServers(this.#service, this.#folder);
    if (length === 0) return IN_MEMORY_NOTE;
    return length < this.#folder.servers.length ? DURABLE_ROLES_NOTE : RESUME_NOTE;
  }

  get #checkCommand(): string {
    return `npx ironfleet check-trace ${traceArguments(this.#service, this.#folder)}`;
  }

  #log(message: string): void {
    this.#print(`${new Date().toTimeString().slice(0, 8)}  ${message}`);
  }

  #printExit({ server, code, signal, isWanted, lastLines, running }: ServerExit): void {
    const unexpected =
      signal === null ? `exited with exit code ${code}` : `was killed by ${signal}`;
    const requested = signal === null ? 'is stopped' : 'is killed';
    const remaining =
      running.length === 0 ? 'no server runs now' : `running: ${running.join(', ')}`;
    this.#log(`${server} ${isWanted ? requested : unexpected}; ${remaining}`);
    const { role } = this.#service;
    if (server === this.#leader && role !== undefined && running.length > 0) {
      this.#leader = undefined;
      this.#log(role.vacancy);
    }
    if (isWanted) return;
    const { log } = this.#folder.servers.find(({ name }) => name === server) ?? {};
    this.#print(`  Its last lines, from ${log}:`);
    for (const line of lastLines) this.#print(`    ${line}`);
    if (restartableServers(this.#service, this.#folder).some(({ name }) => name === server))
      this.#print(`  Type "start ${server.replace('server', '')}" to start it again.`);
  }
}

type ServerExit = Extract<LocalEvent, { event: 'ended' }>;

const RESUME_NOTE = 'Run the same command again to resume.';
const DURABLE_ROLES_NOTE =
  'They cannot resume, because a role has no `durable`. With --fresh, all start from scratch.';
const IN_MEMORY_NOTE =
  'They kept their state in memory only, so the same command starts with an empty state.';

/** The arguments for checking traces: the service's module, if any, and the folder. */
const traceArguments = ({ module }: LocalService, { path }: ServiceFolder): string =>
  `${module === undefined ? '' : `${shellQuote(module)} `}${shellQuote(path)}`;

function usageLines(
  service: LocalService,
  folder: ServiceFolder,
  leader: string | undefined,
): readonly string[] {
  const { name, role } = service;
  const { service: file, administrator } = folder;
  const program = service.inProgram({ service: file, administrator });
  const shell = service.inShell({
    service: shellQuote(file),
    administrator: shellQuote(administrator),
  });
  return [
    `The service ${name} runs on this machine:`,
    ...folder.servers.map((server) => {
      const roleLabel = server.name === leader ? `  ${role?.verb}` : '';
      return `  ${server.name}  ${HOST}:${server.port}${roleLabel}`;
    }),
    ...(role === undefined || leader !== undefined ? [] : [`  ${role.vacancy}`]),
    `Its keys${service.isDurable ? ', its data' : ''} and the output of its servers are in ${folder.path}`,
    ...(program.length === 0 ? [] : ['', 'In a program:', ...program.map((line) => `  ${line}`)]),
    ...(shell.length === 0 ? [] : ['', 'In another terminal:']),
    ...shell.map((line) => `  npx ironfleet ${line}`),
    ...(folder.isTraced
      ? [
          '',
          'Check their steps while they run:',
          `  npx ironfleet monitor ${traceArguments(service, folder)}`,
        ]
      : []),
    '',
    'Type "kill 1" to see what happens when server1 crashes, and "help" to see all commands.',
    ...(canReplace(folder)
      ? ['"lose 1" deletes its disk, too; then "replace 1" replaces it with a new server.']
      : []),
    'Ctrl-C stops all servers.',
  ];
}
