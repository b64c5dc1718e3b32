/** # A description as the world needs it: files, names, arguments, and the disks that programs begin with */
import { existsSync, realpathSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';
import type { z } from 'zod';
import { firstIssue } from '../../impl/commandLine/firstIssue.ts';
import { UsageError } from '../../impl/commandLine/usageError.ts';
import { Random } from '../simulation/random.ts';
import { telling } from '../system/checkedFunctions.ts';
import {
  type AnyPrograms,
  ARGS,
  type Copy,
  ENV,
  type ProgramDescription,
  programsOf,
} from './description.ts';
import type { Choices, FaultKind, Scenario } from './scenario.ts';
import type { MachineOrder, SavedFiles, WorldOrder } from './world/messages.ts';
import { ask, begin, type Stop, type Waiting } from './worldThread.ts';

/** For how long `prepare` may run, in milliseconds of virtual time. */
const PREPARE_MS = 600_000;

const foldersFrom = (folder: string): readonly string[] =>
  folder === dirname(folder) ? [folder] : [folder, ...foldersFrom(dirname(folder))];

/** The nearest folder with a package.json. */
const projectOf = (file: string): string =>
  foldersFrom(dirname(file)).find((folder) => existsSync(join(folder, 'package.json')))
  ?? dirname(file);

export class Deployment {
  readonly description: AnyPrograms;
  readonly programs: Readonly<Record<string, ProgramDescription>>;
  readonly clients: readonly string[];
  readonly within: number;
  /** The module of the description. */
  readonly #module: string;
  readonly #place: Pick<WorldOrder, 'folder' | 'readable'>;

  /** Throws a UsageError that says what is wrong with the description. */
  constructor(description: AnyPrograms, module: string) {
    const { clients, reads = [], within = 10_000 } = description;
    [this.description, this.programs, this.within, this.#module] = [
      description,
      programsOf(description),
      within,
      module,
    ];
    this.clients = Array.from(
      { length: clients ? (clients.count ?? 2) : 0 },
      (_, at) => `client${at + 1}`,
    );
    if (clients && /\.(?:test|spec)\.\w+$/.test(module)) {
      throw new UsageError(
        'definePrograms: clients load the module of their description, so move it out of the test',
      );
    }
    const files = Object.values(this.programs).flatMap(({ run, prepare = run }) => [run, prepare]);
    const projects = [module, ...files.map((file) => this.#fileOf(file))].map(projectOf);
    const packages = projects
      .flatMap(foldersFrom)
      .map((folder) => join(folder, 'node_modules'))
      .filter(existsSync)
      .flatMap((folder) => [folder, realpathSync(folder)]);
    const readable = [
      ...projects,
      ...packages,
      ...reads.map((path) => resolve(dirname(module), path)),
    ];
    this.#place = { folder: projectOf(module), readable: [...new Set(readable)] };
    const most = Object.fromEntries(
      Object.entries(this.choices([]).counts).map(([name, all]) => [name, Math.max(...all)]),
    );
    const names = [...this.copies(most).map(({ name }) => name), ...this.clients];
    const twice = names.find((name, at) => names.indexOf(name) < at);
    if (twice !== undefined)
      throw new UsageError(`definePrograms: two programs would have the name ${twice}`);
  }

  #fileOf(path: string): string {
    const file = resolve(dirname(this.#module), path);
    if (statSync(file, { throwIfNoEntry: false })?.isFile()) return realpathSync(file);
    throw new UsageError(
      `definePrograms: there is no file ${file}; paths begin at the folder of the description`,
    );
  }

  copies(
    counts: Scenario['counts'],
  ): readonly (Copy & { readonly group: string; readonly program: ProgramDescription })[] {
    return Object.entries(this.programs).flatMap(([group, program]) => {
      const names =
        program.count === undefined
          ? [group]
          : Array.from({ length: counts[group] ?? 1 }, (_, at) => `${group}${at + 1}`);
      return names.map((name, index) => ({ name, index, names, group, program }));
    });
  }

  choices(kinds: readonly FaultKind[]): Choices {
    const counts = Object.entries(this.programs).flatMap(([name, { count }]) =>
      count ? [[name, [count].flat()]] : [],
    );
    const namesOf: Choices['namesOf'] = (drawn) => ({
      all: this.copies(drawn).map(({ name }) => name),
      mortal: this.copies(drawn).flatMap(({ name, program }) => (program.crashes ? [name] : [])),
    });
    const { clients, within, description } = this;
    return {
      counts: Object.fromEntries(counts),
      namesOf,
      clients,
      kinds,
      within,
      duration: description.duration ?? 5_000,
    };
  }

  #machineOf({ group, program, ...copy }: ReturnType<Deployment['copies']>[number]): MachineOrder {
    const given = <Value>(part: 'args' | 'env', schema: z.ZodType<Value>, usual: Value): Value => {
      const value: unknown = program[part] ?? usual;
      const parsed = schema.safeParse(
        telling(`\`${part}\` of ${group}`, () =>
          typeof value === 'function' ? value(copy) : value,
        ),
      );
      if (parsed.success) return parsed.data;
      throw new UsageError(`\`${part}\` of ${group}: ${firstIssue(parsed.error)}`);
    };
    const { run, after, exit, onRequest } = program;
    const [args, env] = [given('args', ARGS, []), given('env', ENV, {})];
    return {
      name: copy.name,
      group,
      file: this.#fileOf(run),
      args,
      env,
      after,
      exit,
      tellsRequests: onRequest !== undefined,
    };
  }

  *order(
    { counts, leftOut, latency, healsAt, faults, calls }: Scenario,
    seed: number,
    signal: Stop,
  ): Waiting<WorldOrder> {
    const machines: MachineOrder[] = [];
    for (const copy of this.copies(counts)) {
      const saved = yield* this.#prepared(copy.group, signal);
      machines.push({ ...this.#machineOf(copy), saved, isLeftOut: leftOut.includes(copy.name) });
    }
    for (const name of this.clients) {
      const own = calls
        .filter(({ client }) => client === name)
        .map(({ id, seed: from, wait }) => {
          const random = new Random(from);
          const draw = () =>
            structuredClone(
              this.description.clients?.request({ id, choose: (options) => random.pick(options) }),
            );
          return { wait, request: telling('`clients.request`', draw) };
        });
      const client = { system: this.description.name, calls: own };
      machines.push({
        name,
        group: 'client',
        file: this.#module,
        args: [],
        env: {},
        exit: 'done',
        client,
        isLeftOut: own.length === 0,
      });
    }
    return { ...this.#place, seed, latency, healsAt, machines, faults };
  }

  /** Runs every `prepare`. Threads that start afterwards share what it wrote. */
  *prepare(signal: Stop): Waiting<void> {
    for (const group of Object.keys(this.programs)) yield* this.#prepared(group, signal);
  }

  *#prepared(group: string, signal: Stop): Waiting<SavedFiles | undefined> {
    const copy = this.copies({}).find((each) => each.group === group);
    const { prepare } = copy?.program ?? {};
    if (copy === undefined || prepare === undefined) return undefined;
    const machine = {
      ...this.#machineOf(copy),
      file: this.#fileOf(prepare),
      after: undefined,
      exit: 'done',
    } as const;
    const order = {
      ...this.#place,
      seed: 0,
      latency: 1,
      healsAt: 0,
      machines: [machine],
      faults: [],
    };
    const key = `ironfleet has prepared ${JSON.stringify(order)}`;
    const known = getEnvironmentData(key);
    if (known !== undefined) return known as SavedFiles;
    yield* begin(order, signal);
    const said: string[] = [];
    for (let time = 0; time < PREPARE_MS; ) {
      const answer = yield* ask({ until: PREPARE_MS }, order, signal);
      for (const output of answer.steps.flatMap((step) => step.output)) {
        if (output.type === 'line') said.push(output.text);
        if (output.type === 'refused')
          throw notPrepared(group, prepare, [...said.slice(-10), ...output.detail]);
        if (output.type !== 'exit') continue;
        const { saved } = yield* ask({ save: true }, order, signal);
        setEnvironmentData(key, saved as SavedFiles);
        return saved;
      }
      time = answer.time;
    }
    throw notPrepared(group, prepare, [
      'It does not end. Let it close what it has opened, or call process.exit.',
    ]);
  }
}

const notPrepared = (group: string, file: string, lines: readonly string[]): UsageError =>
  new UsageError([`${file} could not prepare ${group}:`, ...lines].join('\n  '));
