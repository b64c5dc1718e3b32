/** # What each tool does with a probe: it finds the violation, or it says what it leaves out */
import { UsageError } from '../../../impl/support/usageError.ts';
import { runBatch } from '../../campaign/batch.ts';
import { exploreInstance } from '../../explorer/exploreInstance.ts';
import { UNRELIABLE_WARNING } from '../../models/serve/server.ts';
import { campaignAt } from '../../models/system.ts';
import { describedSystem } from '../../page/stepper/describedSystem.ts';
import { Stepper } from '../../page/stepper/stepper.ts';
import { Unsupported } from '../../prover/symbolic/context.ts';
import { claimOf } from '../../prover/verdict/claim.ts';
import { Random } from '../../simulator/random.ts';
import { crashConditionsNote } from '../../tools/crash/program.ts';
import { describeReport } from '../../traces/report.ts';
import type { Untyped } from './naiveHost.ts';
import { BASE_PROBE, type Probe, systemOfProbe } from './probes.ts';
import { checkRecordedServers } from './recordedServers.ts';

export interface ProbedTool {
  /** Its command. */
  readonly name: string;
  /** Whether it runs the implementation on servers. */
  readonly needsServers?: true;
  /** The refusals and the gaps that it reports, in its own words. */
  statements(system: Untyped): Promise<readonly string[]> | readonly string[];
  /** Whether it finds a violation. Absent if it is no search, or needs a solver. */
  finds?(system: Untyped): Promise<boolean> | boolean;
}

const CAMPAIGN = { options: { steps: 100 }, seed: 1, runs: 100 };
const WALKS = { count: 20, steps: 12 };
const TRACED_EVENTS = 300;

const failureOf = (system: Untyped) => runBatch(campaignAt(system), CAMPAIGN).failure;

const instanceOf = async (system: Untyped) => (await system.exploration()).instances({})[0];

const notChecked = (parts: readonly string[] = []): readonly string[] =>
  parts.map((part) => `Not checked: ${part}`);

function scenarioOf(system: Untyped): string | undefined {
  const failure = failureOf(system);
  // A violation in the initial state needs no scenario.
  const hasSteps = failure?.schedule?.thenFair !== undefined || failure?.length !== 0;
  return failure && (hasSteps ? system.scenarios.save({ ...failure, module: 'a.ts' }) : '\nwait 1');
}

const stepperOf = ({ compiled }: Untyped): Stepper => new Stepper(describedSystem(compiled, []));

function walkFinds(stepper: Stepper, random: Random): boolean {
  stepper.reset(random.below(stepper.instance.initialNames?.length ?? 1));
  for (let step = 0; step < WALKS.steps; step++) {
    const choices = stepper.choices();
    if (choices.length > 0) stepper.take(random.pick(choices));
  }
  return stepper.violation !== undefined;
}

const tracesOf = (system: Untyped) =>
  checkRecordedServers(system, { hosts: 2, settings: {} }, new Random(1), TRACED_EVENTS);

export const PROBED_TOOLS: readonly ProbedTool[] = [
  { name: 'campaign', statements: () => [], finds: (system) => failureOf(system) !== undefined },
  {
    name: 'explore',
    async statements(system) {
      const { notChecked: parts, whyNotLiveness } = await instanceOf(system);
      const liveness = whyNotLiveness ? [`liveness, because ${whyNotLiveness}`] : [];
      return notChecked([...parts, ...liveness]);
    },
    async finds(system) {
      const { found, liveness } = exploreInstance(await instanceOf(system));
      return found.counterexample !== undefined || liveness?.holds === false;
    },
  },
  {
    name: 'replay',
    statements(system) {
      scenarioOf(system);
      return [];
    },
    finds: (system) =>
      system.scenarios.replay(scenarioOf(system), {}).outcome.violation !== undefined,
  },
  {
    name: 'page',
    statements: (system) => notChecked(stepperOf(system).instance.notChecked),
    finds(system) {
      const stepper = stepperOf(system);
      const random = new Random(1);
      return Array.from({ length: WALKS.count }).some(() => walkFinds(stepper, random));
    },
  },
  {
    name: 'prove',
    statements(system) {
      const { configurations, notProved } = claimOf(system, {});
      configurations[0]?.subject();
      return notProved.map((part) => `Not proved: ${part}`);
    },
  },
  {
    name: 'induction',
    statements: async (system) =>
      (await system.induction()).use(([{ gaps }]: Untyped) =>
        gaps.map(({ text }: Untyped) => text),
      ),
  },
  {
    name: 'serve',
    needsServers: true,
    statements: ({ serving }) =>
      serving.needsReliable(['a', 'b'], {}) ? [UNRELIABLE_WARNING] : [],
  },
  { name: 'crash', needsServers: true, statements: ({ serving }) => crashConditionsNote(serving) },
  {
    name: 'check-trace',
    needsServers: true,
    statements: (system) => describeReport(tracesOf(system)).match(/^A trace cannot .*/gm) ?? [],
    finds: (system) => tracesOf(system).violation !== undefined,
  },
];

async function allStatements(tool: ProbedTool, probe: Probe): Promise<readonly string[]> {
  let system: Untyped;
  try {
    system = systemOfProbe(probe, tool.needsServers);
  } catch (error) {
    if (error instanceof TypeError && tool.needsServers) return [error.message];
    throw error;
  }
  try {
    return await tool.statements(system);
  } catch (error) {
    if (error instanceof Unsupported) return [`Not supported: ${error.message}. ${error.hint}`];
    if (error instanceof UsageError) return [error.message];
    throw error;
  }
}

/** What a tool says about a probe, and not about the base description. */
export async function statementsOf(tool: ProbedTool, probe: Probe): Promise<readonly string[]> {
  const ofBase = await allStatements(tool, BASE_PROBE);
  return (await allStatements(tool, probe)).filter((text) => !ofBase.includes(text));
}
