/** # Programs that a user has described */
import { realpathSync, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import type { z } from 'zod';
import { firstIssue } from '../../impl/commandLine/firstIssue.ts';
import { UsageError } from '../../impl/commandLine/usageError.ts';
import type { BoundaryViolation } from '../../refinement/framework/violation.ts';
import type { CampaignOptions } from '../search/campaign/services.ts';
import { Random } from '../simulation/random.ts';
import { telling } from '../system/checkedFunctions.ts';
import type { Run } from './behaviour.ts';
import { DATABASES } from './databases/definitions.ts';
import { preparedDatabase, settingsOf } from './databases/prepare.ts';
import { Queries } from './databases/queries.ts';
import {
  type AnyProgram,
  type AnyPrograms,
  ARGS,
  type Copy,
  ENV,
  type ProgramDescription,
  programsOf,
} from './description.ts';
import { exercisedBy } from './exercised.ts';
import { isFolder, type Project, prepared, projectOf } from './files.ts';
import { startupOf } from './nodeOptions.ts';
import { kindsIn, type Programs, type Smaller } from './programs.ts';
import {
  type Call,
  type Choices,
  drawCounts,
  drawScenario,
  FAULT_KINDS,
  type FaultKind,
  type Scenario,
  START_MS,
  scenario as schema,
} from './scenario.ts';
import { NO_FAULTS_WITH_REQUESTS, serverOf } from './serial/checkRequests.ts';
import { tryPairs } from './serial/pairs.ts';
import { RequestJudge } from './serial/requestJudge.ts';
import {
  drawRequests,
  type PlannedRequest,
  planOf,
  REQUEST_CLIENTS,
  settleOf,
} from './serial/requestPlan.ts';
import type { Requests } from './serial/requests.ts';
import { SerialCheck } from './serial/serialCheck.ts';
import { SpecJudge } from './specJudge.ts';
import type { Command, MachineOrder, SavedFiles, WorldOrder } from './world/messages.ts';
import type { Stop, Waiting } from './worldThread.ts';

export class Deployment implements Programs<Scenario> {
  readonly schema = schema;
  readonly runs = { usual: 200, batch: 4 };
  readonly shrinking = { runs: 300, events: Number.POSITIVE_INFINITY };
  readonly settings = {};
  readonly description: AnyPrograms;
  readonly programs: Readonly<Record<string, AnyProgram>>;
  readonly queries: Queries;
  readonly clients: readonly string[];
  readonly within: number;
  /** The module of the description. */
  readonly #module: string;
  readonly #project: Project;
  #serialCheck: SerialCheck | undefined;

  /** Throws a UsageError that says what is wrong with the description. */
  constructor(description: AnyPrograms, module: string) {
    const { clients, requests, reads = [], within = 10_000 } = description;
    [this.description, this.programs, this.within, this.#module] = [
      description,
      programsOf(description),
      within,
      module,
    ];
    const length = clients ? (clients.count ?? 2) : 0;
    this.clients = requests
      ? REQUEST_CLIENTS
      : Array.from({ length }, (_, at) => `client${at + 1}`);
    if (this.clients.length > 0 && /\.(?:test|spec)\.\w+$/.test(module)) {
      throw new UsageError(
        'definePrograms: clients load the module of their description, so move it out of the test',
      );
    }
    this.queries = new Queries(description, this.programs);
    const programs = Object.values(this.programs);
    const files = [
      ...programs.flatMap(({ run, prepare }) => [run ?? [], prepare ?? []].flat()),
      ...[description, ...programs].flatMap(({ replace = {} }) => Object.values(replace)),
    ];
    this.#project = projectOf(
      [module, ...files.map((file) => this.#fileOf(file))],
      [
        ...reads.map((path) => resolve(dirname(module), path)),
        ...programs.flatMap(({ cwd }) => (cwd === undefined ? [] : [this.#folderOf(cwd)])),
      ],
    );
    const most = Object.fromEntries(
      Object.entries(this.#choices([]).counts).map(([name, all]) => [name, Math.max(...all)]),
    );
    const names = [...this.copies(most).map(({ name }) => name), ...this.clients];
    const twice = names.find((name, at) => names.indexOf(name) < at);
    if (twice !== undefined)
      throw new UsageError(`definePrograms: two programs would have the name ${twice}`);
  }

  get name(): string {
    return this.description.name;
  }

  get minCalls(): number {
    return this.description.requests ? 2 : 1;
  }

  objections = ({ hosts, steps, ...options }: CampaignOptions): readonly string[] => [
    ...(hosts === undefined ? [] : ['--hosts is not for programs; give them a `count`']),
    ...(steps === undefined ? [] : ['--steps is not for programs; give them a `duration`']),
    ...(this.description.requests && kindsIn(options)?.length ? [NO_FAULTS_WITH_REQUESTS] : []),
  ];

  draw(random: Random, kinds: readonly FaultKind[] | undefined): Scenario {
    const { requests, faults = FAULT_KINDS } = this.description;
    const choices = this.#choices(kinds ?? faults);
    if (requests === undefined) return drawScenario(random, choices);
    const counts = drawCounts(random, choices.counts);
    return drawRequests(random, requests, counts, this.#hostsOf(requests, counts).length);
  }

  judge(scenario: Scenario): SpecJudge {
    const plan = this.#planOf(scenario);
    return plan ? new RequestJudge(this, scenario, plan) : new SpecJudge(this, scenario);
  }

  *review(
    { judge }: Run,
    scenario: Scenario,
    seed: number,
    signal: Stop,
  ): Waiting<BoundaryViolation | undefined> {
    const { name, programs, requests, reads = [], replace = {} } = this.description;
    if (requests === undefined || !(judge instanceof RequestJudge)) return undefined;
    // A serial run only shows responses: a specification must not end it, nor make it longer.
    const plain = { name, programs, requests, reads, replace, within: this.within };
    this.#serialCheck ??= new SerialCheck(requests, new Deployment(plain, this.#module));
    return yield* this.#serialCheck.check(judge, scenario, seed, signal);
  }

  exercised = (run: Run, options: CampaignOptions) =>
    exercisedBy(this, run, this.description.requests ? [] : kindsIn(options));

  #hostsOf(requests: Requests, counts: Scenario['counts']): readonly string[] {
    const server = serverOf(requests);
    return this.copies(counts).flatMap(({ name, group }) => (group === server ? name : []));
  }

  #planOf(scenario: Scenario): readonly PlannedRequest[] | undefined {
    const { requests } = this.description;
    return (
      requests && planOf(requests, scenario, this.#hostsOf(requests, scenario.counts), this.within)
    );
  }

  tell({ counts, leftOut }: Scenario): string {
    const names = this.copies(counts).flatMap(({ name }) => (leftOut.includes(name) ? [] : [name]));
    return names.join(', ') + (leftOut.length > 0 ? `, without ${leftOut.join(', ')}` : '');
  }

  guess(smaller: Smaller<Scenario>): void {
    const { requests } = this.description;
    const hasDatabase = Object.values(this.programs).some(({ database }) => database);
    if (smaller.refusal.boundary === 'liveness' || !(requests || hasDatabase)) return;
    tryPairs(smaller, requests ? settleOf(requests) : START_MS);
  }

  simplify(smaller: Smaller<Scenario>): void {
    for (const [group, counts] of Object.entries(this.#choices([]).counts)) {
      const fewer = counts
        .filter((count) => count < (smaller.scenario.counts[group] ?? 0))
        .sort((a, b) => a - b);
      fewer.some((count) =>
        smaller.try({ counts: { ...smaller.scenario.counts, [group]: count } }),
      );
    }
    // Without a program that is needed, others fail or make no progress, and that would explain nothing.
    if (!['B3', 'B7'].includes(smaller.refusal.boundary)) return;
    const copies = this.copies(smaller.scenario.counts);
    for (const { name, group } of copies.toReversed()) {
      const { faults, leftOut } = smaller.scenario;
      const others = copies.filter((each) => each.name !== name && !leftOut.includes(each.name));
      // Without it the others would get errors, which may violate the same clause for another reason.
      const isAwaited =
        (group === this.#serverOfClients() || others.some(({ program }) => program.after === group))
        && others.every((each) => each.group !== group);
      const isInvolved =
        faults.some(({ program }) => program === name)
        || smaller.refusal.place.host === name
        || smaller.run.judge.steps.some(
          ({ program, connection }) => program === name && connection,
        );
      if (!isInvolved && !isAwaited) smaller.try({ leftOut: [...leftOut, name] });
    }
  }

  #fileOf(path: string): string {
    const file = resolve(dirname(this.#module), path);
    if (statSync(file, { throwIfNoEntry: false })?.isFile()) return realpathSync(file);
    throw new UsageError(
      `definePrograms: there is no file ${file}; paths begin at the folder of the description`,
    );
  }

  #folderOf(path: string): string {
    const folder = resolve(dirname(this.#module), path);
    if (isFolder(folder)) return realpathSync(folder);
    throw new UsageError(
      `definePrograms: there is no folder ${folder}; \`cwd\` begins at the folder of the description`,
    );
  }

  #replacements(own: ProgramDescription['replace'] = {}): Pick<Command, 'replace'> {
    const all = [...Object.entries(this.description.replace ?? {}), ...Object.entries(own)].map(
      ([name, path]) => [name.replace(/^node:/, ''), this.#fileOf(path)],
    );
    return all.length === 0 ? {} : { replace: Object.fromEntries(all) };
  }

  copies(
    counts: Scenario['counts'],
  ): readonly (Copy & { readonly group: string; readonly program: AnyProgram })[] {
    return Object.entries(this.programs).flatMap(([group, program]) => {
      const names =
        program.count === undefined
          ? [group]
          : Array.from({ length: counts[group] ?? 1 }, (_, at) => `${group}${at + 1}`);
      return names.map((name, index) => ({ name, index, names, group, program }));
    });
  }

  #choices(kinds: readonly FaultKind[]): Choices {
    const counts = Object.entries(this.programs).flatMap(([name, { count }]) =>
      count ? [[name, [count].flat()]] : [],
    );
    const namesOf: Choices['namesOf'] = (drawn) => ({
      all: this.copies(drawn).map(({ name }) => name),
      mortal: this.copies(drawn).flatMap(({ name, program }) => (program.crashes ? [name] : [])),
      databases: Object.keys(this.programs).filter((name) => this.programs[name]?.database),
      replicas: Object.entries(this.programs).flatMap(([name, { database }]) =>
        database?.replicaOf === undefined ? [] : [{ name, primary: database.replicaOf }],
      ),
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

  #machineOf(
    { group, program, ...copy }: ReturnType<Deployment['copies']>[number],
    run = program.run ?? '',
  ): MachineOrder {
    const given = <Value>(
      part: 'args' | 'execArgv' | 'env',
      schema: z.ZodType<Value>,
      usual: Value,
    ): Value => {
      const value: unknown = program[part] ?? usual;
      const parsed = schema.safeParse(
        telling(`\`${part}\` of ${group}`, () =>
          typeof value === 'function' ? value(copy) : value,
        ),
      );
      if (parsed.success) return parsed.data;
      throw new UsageError(`\`${part}\` of ${group}: ${firstIssue(parsed.error)}`);
    };
    const { after, cwd, exit, onRequest, replace } = program;
    const [args, env] = [given('args', ARGS, []), given('env', ENV, {})];
    return {
      name: copy.name,
      group,
      command: {
        file: this.#fileOf(run),
        args,
        env,
        startup: startupOf(group, given('execArgv', ARGS, []), env['NODE_OPTIONS']),
        ...(cwd !== undefined && { folder: this.#folderOf(cwd) }),
        ...this.#replacements(replace),
      },
      after,
      exit,
      tellsRequests: onRequest !== undefined,
    };
  }

  *order(scenario: Scenario, seed: number, signal: Stop): Waiting<WorldOrder> {
    const { counts, leftOut, latency, stragglers, healsAt, faults } = scenario;
    const machines: MachineOrder[] = [];
    for (const copy of this.copies(counts)) {
      const machine = (yield* this.#serverOf(copy.group, signal)) ?? {
        ...this.#machineOf(copy),
        saved: yield* this.#prepared(copy.group, signal),
      };
      machines.push({ ...machine, ...(leftOut.includes(copy.name) && { command: undefined }) });
    }
    machines.push(...this.#clientsOf(scenario));
    return { ...this.#project, latency, stragglers, seed, healsAt, machines, faults };
  }

  /** The program for which clients wait. */
  #serverOfClients(): string | undefined {
    const { clients, requests } = this.description;
    return requests ? serverOf(requests) : clients?.after;
  }

  #clientsOf(scenario: Scenario): readonly MachineOrder[] {
    const { name: system, clients } = this.description;
    const requests = JSON.stringify(this.description.requests);
    const requestOf = ({ id, seed }: Call): unknown => {
      const random = new Random(seed);
      return telling('`clients.request`', () =>
        structuredClone(clients?.request({ id, choose: (options) => random.pick(options) })),
      );
    };
    const all =
      this.#planOf(scenario)
      ?? scenario.calls.map((call) => ({ ...call, request: requestOf(call) }));
    const after = this.#serverOfClients();
    return this.clients.map((name) => {
      const calls = all
        .filter(({ client }) => client === name)
        .map(({ wait, round, request }) => ({ wait, round, request }));
      const command =
        calls.length === 0
          ? undefined
          : { file: this.#module, args: [], env: {}, ...this.#replacements() };
      return {
        name,
        group: 'client',
        command,
        after,
        exit: 'done',
        client: { system, requests, calls },
      };
    });
  }

  /** Runs every `prepare`. Threads that start afterwards share what it wrote. */
  *prepare(signal: Stop): Waiting<void> {
    for (const group of Object.keys(this.programs))
      (yield* this.#serverOf(group, signal)) ?? (yield* this.#prepared(group, signal));
  }

  /** The machine of a database server. A replica has the binaries, data and settings of its primary. */
  *#serverOf(name: string, signal: Stop): Waiting<MachineOrder | undefined> {
    const { database, after } = this.programs[name] ?? {};
    if (database === undefined) return undefined;
    const { kind, replicaOf } = database;
    const primary = this.programs[replicaOf ?? name]?.database ?? database;
    const [folder, project] = [dirname(this.#module), this.#project.folder];
    const ready = yield* preparedDatabase(replicaOf ?? name, primary, { folder, project }, signal);
    return {
      ...{ name, group: name, after: after ?? replicaOf, exit: 'restart' },
      command: { file: ready.file, args: [], env: {} },
      database: {
        ...{ ...ready, kind, replicaOf, queries: this.queries.of(replicaOf ?? name) },
        port: database.port ?? primary.port ?? DATABASES[kind].port,
        settings: { ...settingsOf(primary), ...settingsOf(database) },
      },
    };
  }

  *#prepared(group: string, signal: Stop): Waiting<SavedFiles | undefined> {
    const copy = this.copies({}).find((each) => each.group === group);
    const { prepare } = copy?.program ?? {};
    if (copy === undefined || prepare === undefined) return undefined;
    return yield* prepared(this.#project, this.#machineOf(copy, prepare), prepare, signal);
  }
}
