/** # How to describe programs, and what must hold of them */
import { z } from 'zod';
import { firstIssue } from '../../impl/commandLine/firstIssue.ts';
import { closest } from '../../impl/commandLine/spelling.ts';
import { UsageError } from '../../impl/commandLine/usageError.ts';
import { FAULT_KINDS, type FaultKind } from './scenario.ts';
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

export interface ProgramsDescription<State, Request, Register> {
  readonly name: string;
  readonly about?: string;
  readonly programs: Readonly<Record<string, string | ProgramDescription>>;
  /** A state machine over what is observed. */
  readonly spec?: {
    readonly initial: State;
    /** For each name that is observed: the next state, or `false` if that must not happen now. */
    readonly next: Readonly<Record<string, Next<NoInfer<State>>>>;
    show?(state: NoInfer<State>): string;
  };
  /** What is true of every state of the specification, and what should be true in some behaviours. */
  readonly invariants?: Sentences<[state: NoInfer<State>]>;
  readonly sometimes?: Sentences<[state: NoInfer<State>]>;
  /** What must come about after the last fault; `then` is the state at that time. */
  readonly eventually?: Sentences<[now: NoInfer<State>, then: NoInfer<State>]>;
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
  readonly clients?: {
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

export type AnyPrograms = ProgramsDescription<unknown, unknown, unknown>;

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

const program = z.strictObject({
  run: z.string(),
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
    .strictObject({ initial: z.unknown(), next: z.record(z.string(), fn), show: fn.optional() })
    .optional(),
  ...{
    invariants: sentences,
    sometimes: sentences,
    eventually: sentences,
    within: time,
    duration: time,
  },
  faults: z.array(z.enum(FAULT_KINDS)).optional(),
  reads: z.array(z.string()).optional(),
  replace,
  clients: z
    .strictObject({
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

/** The programs of a description, each as an object. Throws a UsageError that says what is wrong with it. */
export function programsOf(description: AnyPrograms): Readonly<Record<string, ProgramDescription>> {
  const refuse = (what: string): never => {
    throw new UsageError(`definePrograms: ${what}`);
  };
  const parsed = whole.safeParse(description);
  if (!parsed.success) return refuse(firstIssue(parsed.error));
  const programs = parsed.data.programs as Readonly<Record<string, ProgramDescription>>;
  const names = Object.keys(programs);
  if (names.length === 0) refuse('`programs` is empty');
  for (const [name, { after }] of Object.entries(programs)) {
    if (!/^[a-z][\w.-]*$/i.test(name))
      refuse(`"${name}" is no host name; use letters, digits, dots and hyphens`);
    if (after !== undefined && !names.includes(after))
      refuse(`${name} starts after "${after}", which is no program${otherThan(after, names)}`);
    const first = names.reduce<string | undefined>((each) => each && programs[each]?.after, name);
    if (first !== undefined) refuse(`${name} would never start: \`after\` leads in a circle`);
  }
  const { spec, invariants, sometimes, eventually } = description;
  if (!spec && (invariants || sometimes || eventually))
    refuse('`invariants`, `sometimes` and `eventually` need a `spec`');
  return programs;
}
