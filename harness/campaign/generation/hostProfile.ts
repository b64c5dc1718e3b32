/** # The features and the cost of a test case of hosts, by which a campaign ranks its first behaviours */
import type { TestCase } from '../services.ts';
import type { TestCaseProfile } from './ranking.ts';

/** Healing the network and auditing the hosts take about this many steps. */
const FINAL_STEPS = 500;
/** The part of a step's cost that does not grow with the cluster equals that of this many hosts. */
const FIXED_HOSTS = 3;
const DURABLE_FACTOR = 2;

interface HostConfig {
  readonly parameters: object;
}

/** The features are the fields of the configuration, and its Boolean parameters. `slowdown` multiplies the cost. */
export function hostProfile(
  { config: { parameters, ...config }, plan }: TestCase<HostConfig>,
  hosts: number,
  slowdown = 1,
): TestCaseProfile {
  const flags = Object.entries(parameters).filter(([, value]) => typeof value === 'boolean');
  const features = new Set(
    [...Object.entries(config), ...flags].map(([name, value]) =>
      typeof value === 'object' ? name : `${name} ${value}`,
    ),
  );
  const stepCost = (hosts + FIXED_HOSTS) * (features.has('durable true') ? DURABLE_FACTOR : 1);
  return { features, cost: slowdown * stepCost * (plan.steps + FINAL_STEPS) };
}
