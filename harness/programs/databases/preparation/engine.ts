/** # What differs between the kinds of server while they are prepared */
import type { Login } from '../wire/wire.ts';
import type { Invocation } from './child.ts';
import type { Installation } from './installation.ts';
import type { Job } from './job.ts';

/** A server that only `prepare` can reach. */
export interface Site {
  readonly job: Job;
  readonly installation: Installation;
  readonly login: Login;
  /** The path of its Unix socket, and the host name that leads there. */
  readonly socket: string;
  readonly host: string;
}

export type Command = Pick<Invocation, 'file' | 'args' | 'input'>;

export interface Engine {
  login(job: Job): Login;
  socketName(port: number): string;
  /** Fills the empty data folder. `run` runs a command there, as the server's account. */
  initialize?(site: Site, data: string, run: (command: Command) => Promise<unknown>): Promise<void>;
  /** Where it listens, and what else `prepare` needs. They take priority over the user's settings. */
  settings(site: Site): Record<string, string>;
  /** Matches the line of its log after which it accepts connections. */
  readonly ready: RegExp;
  /** Shuts it down cleanly. */
  readonly stopSignal: NodeJS.Signals;
  /** Creates the user and the database. */
  setup?(site: Site): Command | undefined;
  /** The extensions of the files that its client runs. */
  readonly extensions: readonly string[];
  client(site: Site, file: string): Command;
  /** Matches a line of the client's output that reports an error, if its exit code does not. */
  readonly clientError?: RegExp;
  /** Explains a step's output, if it shows a known mistake. */
  explain?(output: string): string | undefined;
  /** The variables that lead a step to it. The first is its URL. */
  variables(site: Site): Record<string, string>;
}

export function urlOf(scheme: string, { job, host, login }: Site): string {
  const [user, database] = [login.user, login.database].map(encodeURIComponent);
  const password = login.password === undefined ? '' : `:${encodeURIComponent(login.password)}`;
  return `${scheme}://${user}${password}@${host}:${job.port}/${database}`;
}
