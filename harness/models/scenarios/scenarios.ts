/**
 * # The scenarios of one description
 *
 * Reads scenarios, and runs them as tests or as the start of campaigns and explorations. The option `from` is passed on
 * like a setting, so it reaches every thread. A campaign's configuration then holds the scenario's events, so that a
 * failure file does not need the scenario.
 */

import { fileURLToPath } from 'node:url';
import { UsageError } from '../../../impl/support/usageError.ts';
import { readTextFile } from '../../../impl/support/userFile.ts';
import type { SettingValue } from '../../../protocol/framework/described/handlers.ts';
import { shorten } from '../../campaign/counterexamples/explainFailure.ts';
import {
  type CampaignOptions,
  type CampaignSettings,
  type SettingDefinitions,
  withoutSetting,
} from '../../campaign/generation/settings.ts';
import { formatStepTable } from '../../campaign/report.ts';
import type { AnyCampaignService } from '../../campaign/services.ts';
import type { DescribedOptions } from '../../explorer/described/describedModel.ts';
import { startingAfter } from '../../explorer/described/leadIn.ts';
import { displayNamesIn, displayViolation, withDisplayNames } from '../../record/displayNames.ts';
import type { BehaviourRecord } from '../../record/record.ts';
import { transcriptOf } from '../../record/transcript.ts';
import type { Level } from '../../simulator/simulatedLevel.ts';
import type { CompiledSystem } from '../compile/compiledSystem.ts';
import { formatFailureModel } from '../compile/failureModel.ts';
import { InitialStates } from '../compile/initialStates.ts';
import { configurationOf, fixedHostCount } from '../compile/roles.ts';
import { MAX_HOSTS } from '../validate/numbers.ts';
import { requireKnown } from './conditions.ts';
import { DenialChecker } from './denials.ts';
import { indexIn } from './literals.ts';
import { instanceOf, runScenario, type ScenarioConfig, type ScenarioRun } from './runScenario.ts';
import { type SavedBehaviour, scenarioText } from './saveScenario.ts';
import { parseScenario, type Scenario } from './syntax.ts';

const MAX_FILE_BYTES = 16 * 1024 * 1024;

export const FROM_SETTING: SettingDefinitions = {
  from: { takes: 'name', about: 'a scenario file: start every behaviour with its steps' },
};

export const pathOrText = (source: string | URL): string =>
  typeof source === 'string' ? source : fileURLToPath(source);

/** `source` is a path, or the scenario itself if it has several lines. Throws a UsageError if it is invalid. */
export function readScenario(source: string): Scenario {
  if (source.includes('\n')) return parseScenario('scenario', source);
  let text: string;
  try {
    text = readTextFile(source, MAX_FILE_BYTES);
  } catch (error) {
    throw new UsageError(`could not read the scenario ${source}: ${(error as Error).message}`);
  }
  return parseScenario(source, text);
}

export interface ScenarioResult extends ScenarioRun {
  readonly config: ScenarioConfig;
  /** The steps and the verdict, for the terminal. */
  readonly text: string;
}

export class Scenarios {
  readonly #system: CompiledSystem;
  readonly #file: string;
  /** The runs that behaviours start with, by scenario, configuration and level. */
  readonly #starts = new Map<string, ScenarioRun>();

  /** `file` is the module that has the description. */
  constructor(system: CompiledSystem, file: string) {
    this.#system = system;
    this.#file = file;
  }

  /** False if the description has a setting of its own with the option's name. */
  get hasOption(): boolean {
    return !('from' in this.#system.settings);
  }

  /** Runs a scenario as a test. Throws a UsageError if it is invalid. */
  replay(
    source: string,
    options: CampaignOptions & { readonly level?: Level | undefined },
  ): ScenarioResult {
    const scenario = readScenario(source);
    const { implementation, name } = this.#system;
    for (const setting of Object.keys(options.settings ?? {}))
      requireKnown('setting', setting, Object.keys(this.#system.settings));
    const config = this.#configOf(scenario, options);
    const level = options.level ?? scenario.level ?? (implementation ? 'impl' : 'protocol');
    if (level !== 'protocol' && !(level === 'impl' && implementation))
      throw new UsageError(`${name} cannot be run at the level "${level}"`);
    const run = requireDecided(this.#run(scenario, config, level));
    const { record, seen } = run.outcome;
    const subject = level === 'impl' ? 'implementation' : 'protocol';
    const lines = [
      ...(record?.steps.length ? [formatSteps(withDisplayNames(record)), ''] : []),
      record && run.outcome.violation && run.problem
        ? displayViolation(run.problem, displayNamesIn(record))
        : (run.problem
          ?? `The ${subject} of ${name} follows ${scenario.name}: all ${seen.steps} steps were allowed.`),
      formatFailureModel(this.#system) ?? [],
    ];
    return { ...run, config, text: lines.flat().join('\n') };
  }

  save(behaviour: SavedBehaviour): string {
    return scenarioText(this.#system, behaviour);
  }

  /** The level in the header of the scenario that `from` names, if any. */
  levelOf(settings: CampaignSettings): Level | undefined {
    return this.#scenarioIn(settings)?.level;
  }

  /** Adds the size and the settings of the scenario that `from` names, if any. */
  fixed(settings: CampaignSettings): CampaignSettings {
    const { hosts, ...own } = settings;
    const scenario = this.#scenarioIn(settings);
    if (scenario === undefined) return settings;
    const config = this.#configOf(scenario, { hosts: hosts as number | undefined, settings: own });
    return { ...settings, ...config.settings, hosts: config.hosts };
  }

  /**
   * The run that the explorer continues, if `from` names a scenario. A scenario may leave choices to the implementation,
   * so that is tried if the protocol alone cannot follow it.
   */
  leadIn(hosts: number, settings: CampaignSettings) {
    const scenario = this.#scenarioIn(settings);
    if (scenario === undefined) return undefined;
    const config = this.#configOf(scenario, { hosts, settings });
    let run = this.#start(scenario, config, 'protocol');
    if (
      run.problem
      && !run.isViolated
      && this.#system.implementation
      && scenario.level !== 'protocol'
    )
      run = this.#start(scenario, config, 'impl');
    if (run.problem !== undefined && !run.isViolated) throw new UsageError(run.problem);
    const options = run.problem ? endingInViolation(run) : startingAfter(run.taken);
    return { ...run, options, initial: config.initial ?? {}, sentence: formatStart(scenario) };
  }

  /** Adds the option `from` to a campaign. */
  withOption(service: AnyCampaignService): AnyCampaignService {
    if (!this.hasOption) return service;
    const scenarioIn = ({ settings = {} }: CampaignOptions) => this.#scenarioIn(settings);
    const narrowed = (options: CampaignOptions): CampaignOptions => {
      const scenario = scenarioIn(options);
      const { hosts, settings } = scenario ? this.#configOf(scenario, options) : options;
      return withoutSetting(
        { ...options, hosts, settings: { ...options.settings, ...settings } },
        'from',
      );
    };
    return {
      ...service,
      settings: { ...service.settings, ...FROM_SETTING },
      optionErrors: (options) => {
        this.#startOf(options, service.level);
        return service.optionErrors(narrowed(options));
      },
      assumptions: (options) => {
        const scenario = scenarioIn(options);
        return [
          ...(service.assumptions?.(options) ?? []),
          ...(scenario ? [formatStart(scenario)] : []),
        ];
      },
      configGoals: (config, options) =>
        options.settings?.['from'] ? {} : (service.configGoals?.(config, options) ?? {}),
      shapes: (options) => {
        const config = this.#startOf(options, service.level);
        const testCases = service.shapes(narrowed(options));
        return config ? testCases.map(({ plan }) => ({ config, plan })) : testCases;
      },
    };
  }

  /**
   * Returns the configuration whose `start` has the scenario's events, or `undefined` without `from`. A violation in
   * the scenario does not throw here: the campaign's behaviours repeat it and report it.
   */
  #startOf(options: CampaignOptions, level: Level) {
    const scenario = this.#scenarioIn(options.settings ?? {});
    if (scenario === undefined) return undefined;
    const config = this.#configOf(scenario, options);
    const { outcome, problem, time, clocks, clients } = this.#start(scenario, config, level);
    if (problem !== undefined && outcome.violation === undefined) throw new UsageError(problem);
    return { ...config, start: { events: outcome.schedule?.events ?? [], time, clocks, clients } };
  }

  /** Runs a scenario without its `heal`, since behaviours continue after it. The result is cached. */
  #start(scenario: Scenario, config: ScenarioConfig, level: Level): ScenarioRun {
    const lines = scenario.lines.filter(({ command }) => command.kind !== 'heal');
    const key = JSON.stringify([lines, config, level]);
    const run = this.#starts.get(key) ?? this.#run({ lines }, config, level);
    this.#starts.set(key, run);
    return run;
  }

  #run(scenario: Pick<Scenario, 'lines'>, config: ScenarioConfig, level: Level): ScenarioRun {
    const run = runScenario(this.#system, scenario, config, level);
    if (run.problem !== undefined) return run;
    const checker = new DenialChecker(instanceOf(this.#system, config), this.#file, run.taken);
    for (const line of scenario.lines) checker.check(line);
    return run;
  }

  #scenarioIn({ from }: CampaignSettings): Scenario | undefined {
    return from === undefined || !this.hasOption ? undefined : readScenario(String(from));
  }

  /** Options take precedence over the scenario's settings, so that one scenario can test a bug and its repair. */
  #configOf(
    scenario: Scenario,
    { hosts: fixedHosts, settings: overrides = {} }: CampaignOptions,
  ): ScenarioConfig {
    const system = this.#system;
    const fail = (problem: string): never => {
      throw new UsageError(`${scenario.name}: ${problem}`);
    };
    const { hosts = fixedHosts ?? system.sizes[0], settings: named = [] } = scenario;
    if ((fixedHosts ?? hosts) !== hosts) fail(`it has ${hosts} hosts, not ${fixedHosts}`);
    if (hosts <= fixedHostCount(system) || hosts > MAX_HOSTS)
      fail(`${system.name} cannot have ${hosts} hosts`);
    const values = system.settings;
    const unknown = named.find(({ name }) => !Object.hasOwn(values, name));
    if (unknown !== undefined) fail(`${system.name} has no setting "${unknown.name}"`);
    const entries = Object.entries(values).map(([name, all]: [string, readonly SettingValue[]]) => {
      const literal = named.find((setting) => setting.name === name)?.value;
      const wanted = overrides[name] ?? all[literal ? indexIn(all, literal) : 0];
      const value = all.find((each) => String(each) === String(wanted));
      return [name, value ?? fail(`${name} must be one of ${all.join(', ')}`)];
    });
    const settings = Object.fromEntries(entries);
    const states = new InitialStates(system, configurationOf(system, hosts, settings));
    const initial =
      states.matching(scenario.initial ?? {}, indexIn)
      ?? fail('`initial:` must list the choices of an initial state');
    return { hosts, settings, ...(Object.keys(initial).length > 0 && { initial }) };
  }
}

/**
 * The model starts before the violating step, and the search finds that step among its first. If the model lacks it,
 * the search must not go on and pass.
 */
const endingInViolation = ({
  taken,
  problem,
}: ScenarioRun): Pick<DescribedOptions, 'startsAfter' | 'constraint'> => ({
  constraint: () => true,
  startsAfter(model, initial) {
    const leadIn = startingAfter(taken).startsAfter?.(model, initial) ?? { initial, steps: [] };
    const last = leadIn.steps.at(-1)?.state ?? initial;
    let violation = model.checkState(last);
    model.successors(last, (_, next) => {
      violation ??= model.checkStep() ?? model.checkState(next);
    });
    if (violation === undefined)
      throw new UsageError(
        `the explorer cannot repeat the violation of ${problem?.replaceAll('\n', '\n  ')}`,
      );
    return leadIn;
  },
});

/** `heal` may add many thousands of steps, and the table's layout takes quadratic time. */
const MAX_LISTED_STEPS = 200;

function formatSteps(record: BehaviourRecord): string {
  const rows = transcriptOf(record);
  return formatStepTable(rows.length > MAX_LISTED_STEPS ? shorten(rows, record) : rows);
}

const UNDECIDED = 'The linearizability check stayed undecided. Use fewer concurrent requests.';

const requireDecided = (run: ScenarioRun): ScenarioRun =>
  run.problem === undefined && run.outcome.historyStats?.undecided
    ? { ...run, problem: UNDECIDED }
    : run;

const formatStart = ({ name }: Scenario): string =>
  `Every behaviour starts with the steps of ${name}.`;
