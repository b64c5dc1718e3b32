/**
 * # The tiers of tests
 *
 * A test belongs to the gate unless it has the tag `deep`. One with the tag `scaled` runs in both tiers, and chooses its
 * size with {@link byTier}. `.ci/run` names the tier in `TEST_TIER`. Without that, all tests run in the gate's sizes.
 *
 * The gate is the default tier of `.ci/run`. Deep is the longer one, and the soak adds new seeds and long searches.
 */

const TIERS = ['gate', 'deep', 'soak'] as const;
export type Tier = (typeof TIERS)[number];

function currentTier(): Tier {
  const name = process.env['TEST_TIER'] ?? 'gate';
  const tier = TIERS.find((each) => each === name);
  if (tier === undefined)
    throw new RangeError(`TEST_TIER must be one of ${TIERS.join(', ')}, not "${name}"`);
  return tier;
}

export const TIER = currentTier();

/** A tier without a size has that of the one before it. */
export function byTier<Size>(sizes: { gate: Size; deep?: Size; soak?: Size }): Size {
  const { gate, deep = gate, soak = deep } = sizes;
  return { gate, deep, soak }[TIER];
}

/** False if a file has no test of the tier, so that it need not be loaded. */
export function hasTestsOf(tier: Tier, source: string): boolean {
  if (tier === 'gate') return !/@module-tag deep\b/.test(source);
  return (tier === 'deep' ? /@module-tag|\btags: .*'(?:deep|scaled)'/ : /\bsoak: /).test(source);
}

/** The processor time that a test file may use, in seconds of a 2 GHz processor. It includes child processes. */
const DEFAULT_BUDGET = byTier({ gate: 30, deep: 90 });

/** The files that need more. They start first, so that no core waits for one at the end. */
export const BUDGETS: Readonly<Record<string, { readonly gate?: number; readonly deep?: number }>> =
  {
    'harness/commands/check/proveServices.process.test.ts': { gate: 350, deep: 420 },
    'harness/commands/check/campaign.process.test.ts': { gate: 45, deep: 160 },
    'harness/commands/package.process.test.ts': { gate: 60, deep: 460 },
    'harness/commands/output/brief.process.test.ts': { gate: 40 },
    'harness/commands/run/dataFolders.process.test.ts': { gate: 45 },
    'harness/tools/crash/crash.process.test.ts': { gate: 60 },
    'harness/docs/manual.examples.test.ts': { gate: 100, deep: 600 },
    'harness/dev/site/site.process.test.ts': { deep: 270 },
    'harness/page/examples.process.test.ts': { deep: 350 },
    'harness/platform.windows.test.ts': { deep: 200 },
    'harness/prover/examples.long.test.ts': { deep: 130 },
    'harness/prover/layered/proveLayered.process.test.ts': { deep: 110 },
    'harness/prover/proof/induction.process.test.ts': { deep: 150 },
    'harness/servers/availability/campaign.process.test.ts': { deep: 200 },
    'harness/servers/coordination/campaign.process.test.ts': { deep: 110 },
    'harness/servers/rollout/campaign.process.test.ts': { deep: 120 },
    'harness/servers/cluster/campaign.process.test.ts': { gate: 80 },
    'harness/models/verdicts.process.test.ts': { gate: 50, deep: 280 },
    'harness/dev/corpus/corpus.process.test.ts': { deep: 700 },
    'harness/dev/mutants/livenessMutants.process.test.ts': { deep: 600 },
    'harness/dev/mutants/wrongProofs.process.test.ts': { deep: 150 },
    'harness/dev/published/large.long.test.ts': { deep: 120 },
    'impl/deployment/image.process.test.ts': { deep: 300 },
    'impl/resp/redisClients.process.test.ts': { gate: 50 },
    'impl/storage/powerCut.process.test.ts': { deep: 110 },
  };

export const budgetOf = (file: string): number =>
  BUDGETS[file]?.[TIER === 'gate' ? 'gate' : 'deep'] ?? DEFAULT_BUDGET;
