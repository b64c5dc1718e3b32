/** # A described system in the check that its invariants are inductive */
import { UsageError } from '../../impl/support/usageError.ts';
import type { HandlerHostState } from '../../protocol/framework/described/handlerRunner.ts';
import type { ViewGhost } from '../../refinement/framework/viewRefinement.ts';
import { INITIAL_TIME } from '../../refinement/framework/worldTime.ts';
import type { AnyMessage } from '../../spec/framework/support/messages.ts';
import { combinations, countCombinations, nameWith } from '../explorer/combinations.ts';
import { type AnyInduction, anyInduction, type InductionModel } from '../induction/model.ts';
import { type CompiledSystem, hasChecks } from './compile/compiledSystem.ts';
import type { DescribedProtocol } from './compile/describedProtocol.ts';
import { formatFailureModel } from './compile/failureModel.ts';
import { resolveSettings, variedSettings } from './compile/settings.ts';
import { hasSecondParameter } from './secondParameter.ts';
import { SystemInstance } from './simulate/instance.ts';

/** The clock readings in the induction check, which ignores time. */
const TIMES = [0];

const NO_TIME = {
  text: '`clocks` was not checked, because clocks read 0 in all steps',
  remedy: 'Check time with `ironfleet explore` or a campaign, and pass --no-strict here',
};

/** The induction check tries at most this many combinations of settings. */
const INDUCTION_SETTINGS = 100;

const TOO_MANY_SETTINGS = {
  text: `only ${INDUCTION_SETTINGS} combinations of settings were tried`,
  remedy: 'List some settings under `onlyIfAsked`',
};

/** Throws a UsageError that names the part of the description that rules the check out, if one does. */
export function inductionOf(system: CompiledSystem): AnyInduction {
  const obstacle = obstacleIn(system);
  if (obstacle !== undefined)
    throw new UsageError(`${obstacle}; use \`ironfleet prove\` or \`ironfleet explore\``);
  const varied = Object.entries(variedSettings(system));
  const settings = combinations(varied, INDUCTION_SETTINGS);
  const untried = countCombinations(varied) > settings.length ? [TOO_MANY_SETTINGS] : [];
  const models = system.sizes.flatMap((hosts) =>
    settings.map((chosen) => {
      const model = modelOf(new SystemInstance(system, hosts, resolveSettings(system, chosen)));
      const gaps = [...(system.clocks ? [NO_TIME] : []), ...untried];
      return { ...model, name: nameWith(model.name, chosen), gaps };
    }),
  );
  return anyInduction(models);
}

/** The invariants must constrain single packets, and no check may depend on history. */
function obstacleIn(system: CompiledSystem): string | undefined {
  const { name, spec, ghost, clients, pairInvariants } = system;
  const parts = { ghost, clients, pairInvariants: hasChecks(pairInvariants) };
  const [unsupported] = Object.entries(parts).find(([, part]) => part) ?? [];
  if (unsupported) return `${name} has \`${unsupported}\`, which \`induction\` does not support`;
  if (spec && hasSecondParameter(spec.view))
    return `\`spec.view\` of ${name} takes the previous view, which random states lack`;
  if (system.constrainsPackets) return undefined;
  return `${name} has no \`packetInvariants\`, which \`induction\` needs`;
}

/** All protocol states that satisfy the invariants, reachable or not. */
function modelOf(
  protocol: DescribedProtocol,
): InductionModel<HandlerHostState, AnyMessage, ViewGhost, unknown> {
  const { spec, name } = protocol.system;
  const refinement = protocol.refinement({ timed: false });
  return {
    name: `${name}, ${protocol.configuration.hosts.length} hosts`,
    ghostOf: (_, hosts) => {
      const snapshot = protocol.snapshot(hosts);
      const view = spec?.view(snapshot, undefined);
      return { snapshot, view, calls: undefined, world: INITIAL_TIME };
    },
    dependsOnHosts: true,
    refinement,
    times: TIMES,
    requiredActions: protocol.requiredActions(),
    failureModel: formatFailureModel(protocol.system),
    others: protocol.system.strangers ? ['mallory'] : [],
  };
}
