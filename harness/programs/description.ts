/** # How to describe programs, and what must hold of them */
import { z } from 'zod';
import { firstIssue } from '../../impl/commandLine/firstIssue.ts';
import { closest } from '../../impl/commandLine/spelling.ts';
import { UsageError } from '../../impl/commandLine/usageError.ts';
import { DATABASE_KINDS, type Database, type DatabaseProgram } from './databases/definitions.ts';
import {
  type DescribedQuery,
  INVARIANTS,
  type NextOf,
  type StateOf,
  VIEW,
  type View,
} from './databases/queries.ts';
import { FAULT_KINDS, type FaultKind } from './scenario.ts';
import {
  checkRequests,
  NO_FAULTS_WITH_REQUESTS,
  REQUESTS,
  serverOf,
} from './serial/checkRequests.ts';
import type { Requests } from './serial/requests.ts';
import type { HttpRequest } from './world/messages.ts';

/** One of the copies of a program. Its name is its host name, too. */
export interface Copy {
  readonly name: string;
  /** Its place among `names`, which are those of all copies. */
  readonly index: number;
  readonly names: readonly string[];
}

export interface ProgramDescription {
  /** The main module, from the folder of the description: TypeScript, an ES module or CommonJS. */
  readonly run: string;
  /** How many copies, named `worker1`, `worker2` and so on. Campaigns try each number. */
  readonly count?: number | readonly [number, ...number[]];
  readonly args?: readonly string[] | ((copy: Copy) => readonly string[]);
  /** Its whole environment; nothing is inherited. */
  readonly env?:
    | Readonly<Record<string, string>>
    | ((copy: Copy) => Readonly<Record<string, string>>);
  /** Options of Node, such as `['--import', './tracing.ts']`. As in `NODE_OPTIONS`, paths begin at its working folder. */
  readonly execArgv?: readonly string[] | ((copy: Copy) => readonly string[]);
  /** Its working folder, from the folder of the description. By default that of the description's package.json. */
  readonly cwd?: string;
  /** Replacements for this program only. They take priority over those of the description. */
  readonly replace?: Readonly<Record<string, string>>;
  /** It starts when that program listens. */
  readonly after?: string;
  /** A module that runs once, alone and to its end. In every behaviour the program begins with the files that it wrote. */
  readonly prepare?: string;
  /** Whether it may be killed. It is started again with its files. */
  readonly crashes?: boolean;
  /** `done`: it may exit with code 0. `restart`: it may end in any way, and is started again. Otherwise its end is refused. */
  readonly exit?: 'done' | 'restart';
  /** Called with each line that it prints, and each HTTP request that it gets. They may call `observe`. */
  onLine?(line: string, copy: Copy): void;
  onRequest?(request: HttpRequest, copy: Copy): void;
}

/** Either kind of program as a deployment reads it. */
export interface AnyProgram extends Partial<ProgramDescription> {
  readonly database?: Database;
}

/** Where and when something was observed, in milliseconds of the world's time. */
export interface Moment {
  readonly program: string;
  readonly time: number;
}

// biome-ignore lint/suspicious/noExplicitAny: programs observe any value, and a parameter's type may say which
type Next<State> = (state: State, value: any, at: Moment) => State | false;

type Sentences<Args extends readonly unknown[]> = Readonly<
  Record<string, (...args: Args) => boolean>
>;

export interface ProgramsDescription<
  State,
  Request,
  Register,
  Viewed extends View | undefined = undefined,
> {
  readonly name: string;
  readonly about?: string;
  readonly programs: Readonly<Record<string, string | ProgramDescription | DatabaseProgram>>;
  /** A state machine over what is observed, or over a view of the databases. */
  readonly spec?: {
    readonly initial?: State;
    /** A query, or several by name. Its result on the committed data is the state. */
    readonly view?: Viewed;
    /**
     * For each name that is observed: the next state, or `false` if that must not happen now. With a view: sentences
     * about `(before, after)` that are true of every change.
     */
    readonly next?: Readonly<Record<string, NoInfer<NextOf<Viewed, Next<State>>>>>;
    show?(state: NoInfer<StateOf<Viewed, State>>): string;
  };
  /** What is true of every state of the specification, and what should be true in some behaviours. */
  readonly invariants?: Readonly<
    Record<string, ((state: NoInfer<StateOf<Viewed, State>>) => boolean) | DescribedQuery>
  >;
  readonly sometimes?: Sentences<[state: NoInfer<StateOf<Viewed, State>>]>;
  /** What must come about after the last fault; `then` is the state at that time. */
  readonly eventually?: Sentences<
    [now: NoInfer<StateOf<Viewed, State>>, then: NoInfer<StateOf<Viewed, State>>]
  >;
  /** In how many milliseconds; 10,000 by default. */
  readonly within?: number;
  /** For how long faults happen at most, in milliseconds; 5,000 by default. */
  readonly duration?: number;
  /** The kinds of faults that happen; all by default. */
  readonly faults?: readonly FaultKind[];
  /** Files and folders outside of the project that programs may read. */
  readonly reads?: readonly string[];
  /** Modules that programs load in place of packages or of Node's modules, such as `{ sharp: './fake.ts' }`. */
  readonly replace?: Readonly<Record<string, string>>;
  /** HTTP requests that need no specification: when they overlap, clients must see what they see in some serial order. */
  readonly requests?: Requests;
  readonly clients?: {
    /** They start when that program listens. */
    readonly after?: string;
    /** How many; 2 by default. */
    readonly count?: number;
    /** What a client asks next. `id` is a new number for each request. */
    request(client: {
      readonly id: number;
      choose<const Option>(options: readonly Option[]): Option;
    }): Request;
    /** Runs in the simulated world, and gives the reply. If it throws, the request may have taken effect or not. */
    call(request: NoInfer<Request>, client: { readonly name: string }): Promise<unknown>;
    /** One machine that does one thing after another. What clients see must be what it could have answered. */
    readonly machine: {
      readonly initial: Register;
      handle(
        state: NoInfer<Register>,
        request: NoInfer<Request>,
      ): { readonly state: NoInfer<Register>; readonly reply: unknown };
    };
  };
}

export type AnyPrograms = ProgramsDescription<unknown, unknown, unknown, View | undefined>;

const fn = z.custom((value) => typeof value === 'function', 'expected a function');
const sentences = z.record(z.string(), fn).optional();
const count = z.int().min(1).max(50);
const time = z.int().min(1).max(86_400_000).optional();
export const ARGS = z.array(z.string());
export const ENV = z.record(z.string(), z.string());
const args = z.union([ARGS, fn], 'expected a list of strings, or a function').optional();
const replace = z
  .record(z.string(), z.string())
  .refine(
    (all) => Object.keys(all).every((name) => /^[^./]/.test(name)),
    'expected names of packages as keys, not paths',
  )
  .optional();

const prepareStep = z.union([
  z.string(),
  z.strictObject({
    command: z.string(),
    env: z.record(z.string(), z.string()).optional(),
    cwd: z.string().optional(),
  }),
]);

const database = z.strictObject({
  kind: z.enum(DATABASE_KINDS),
  prepare: z
    .union([prepareStep, z.array(prepareStep)], 'expected a path, { command }, or a list')
    .optional(),
  settings: z.record(z.string(), z.union([z.string(), z.number(), z.boolean()])).optional(),
  bin: z.string().optional(),
  port: z.int().min(1).max(65_535).optional(),
  database: z.string().min(1).optional(),
  user: z.string().min(1).optional(),
  replicaOf: z.string().optional(),
});

const program = z.strictObject({
  run: z.string().optional(),
  database: database.optional(),
  count: z.union([count, z.array(count).min(1)]).optional(),
  args,
  execArgv: args,
  cwd: z.string().optional(),
  replace,
  env: z.union([ENV, fn], 'expected an object of strings, or a function').optional(),
  after: z.string().optional(),
  prepare: z.string().optional(),
  crashes: z.boolean().optional(),
  exit: z.enum(['done', 'restart']).optional(),
  onLine: fn.optional(),
  onRequest: fn.optional(),
});

const whole = z.strictObject({
  name: z.string().min(1),
  about: z.string().optional(),
  programs: z.record(
    z.string(),
    z.preprocess((run) => (typeof run === 'string' ? { run } : run), program),
  ),
  spec: z
    .strictObject({
      initial: z.unknown().optional(),
      view: VIEW.optional(),
      next: sentences,
      show: fn.optional(),
    })
    .optional(),
  ...{
    invariants: INVARIANTS.optional(),
    sometimes: sentences,
    eventually: sentences,
    within: time,
    duration: time,
  },
  faults: z.array(z.enum(FAULT_KINDS)).optional(),
  reads: z.array(z.string()).optional(),
  replace,
  requests: REQUESTS.optional(),
  clients: z
    .strictObject({
      after: z.string().optional(),
      count: count.optional(),
      request: fn,
      call: fn,
      machine: z.object({ initial: z.unknown(), handle: fn }),
    })
    .optional(),
});

/** Such as `; did you mean db?`, or else the names that there are. */
export function otherThan(wrong: string, names: readonly string[]): string {
  const meant = closest(wrong, names);
  return meant === undefined ? `; there are: ${names.join(', ')}` : `; did you mean ${meant}?`;
}

function checkDatabase(
  name: string,
  programs: Readonly<Record<string, AnyProgram>>,
  refuse: (what: string) => never,
): void {
  const { database, crashes, onLine, after, ...others } = programs[name] ?? {};
  const [other] = Object.keys(others);
  if (other !== undefined) refuse(`${name} is a database server, which has no \`${other}\``);
  if (database?.replicaOf === undefined) return;
  const { kind, replicaOf, prepare } = database;
  const primary = programs[replicaOf]?.database;
  if (kind === 'mariadb') refuse(`${name} cannot be a replica: only PostgreSQL and Redis have any`);
  if (primary?.kind !== kind || primary.replicaOf !== undefined)
    refuse(`${name} is a replica of "${replicaOf}", which must be a ${kind}() that is no replica`);
  if (prepare !== undefined)
    refuse(`${name} begins with the data of ${replicaOf}, so only that has a \`prepare\``);
}

function checkClients(
  { clients, requests, faults = [] }: AnyPrograms,
  programs: Readonly<Record<string, AnyProgram>>,
  refuse: (what: string) => never,
): void {
  const names = Object.keys(programs);
  const after = clients?.after;
  if (after !== undefined && !names.includes(after))
    refuse(`clients start after "${after}", which is no program${otherThan(after, names)}`);
  if (requests === undefined) return;
  if (clients) refuse('`requests` has its own clients; move `clients` to another description');
  if (faults.length > 0) refuse(NO_FAULTS_WITH_REQUESTS);
  const servers = names.filter((name) => programs[name]?.database === undefined);
  const server =
    serverOf(requests)
    ?? refuse(`\`requests.to\` must be such as 'http://${servers[0] ?? 'api'}:3000'`);
  if (!servers.includes(server))
    refuse(
      `\`requests.to\` has the host "${server}", which is no program with \`run\`${otherThan(server, servers)}`,
    );
  checkRequests(requests, refuse);
}

/** The programs of a description, each as an object. Throws a UsageError that says what is wrong with it. */
export function programsOf(description: AnyPrograms): Readonly<Record<string, AnyProgram>> {
  const refuse = (what: string): never => {
    throw new UsageError(`definePrograms: ${what}`);
  };
  const parsed = whole.safeParse(description);
  if (!parsed.success) return refuse(firstIssue(parsed.error));
  const programs = parsed.data.programs as Readonly<Record<string, AnyProgram>>;
  const names = Object.keys(programs);
  if (names.length === 0) refuse('`programs` is empty');
  for (const [name, { after, run, database }] of Object.entries(programs)) {
    if (run === undefined && database === undefined)
      refuse(`${name} needs \`run\`, its main module`);
    if (database !== undefined) checkDatabase(name, programs, refuse);
    if (!/^[a-z][\w.-]*$/i.test(name))
      refuse(`"${name}" is no host name; use letters, digits, dots and hyphens`);
    if (after !== undefined && !names.includes(after))
      refuse(`${name} starts after "${after}", which is no program${otherThan(after, names)}`);
    const first = names.reduce<string | undefined>((each) => each && programs[each]?.after, name);
    if (first !== undefined) refuse(`${name} would never start: \`after\` leads in a circle`);
  }
  checkClients(description, programs, refuse);
  const { spec, invariants = {}, sometimes, eventually } = description;
  const readsState = Object.values(invariants).some((each) => typeof each === 'function');
  if (!spec && (readsState || sometimes || eventually))
    refuse('`invariants`, `sometimes` and `eventually` need a `spec`');
  return programs;
}
