/**
 * # The checkers, compared on one description
 *
 * The explorer must have the naive search's verdict, its states and its deadlocks, and must not claim liveness that
 * it does not have. What a campaign reaches or refuses, the explorer must reach or refuse, or name as not checked.
 */
import { compileFunction } from 'node:vm';
import fc from 'fast-check';
import { runBatch } from '../../search/campaign/batch.ts';
import type { AnyCampaignService } from '../../search/campaign/services.ts';
import type { ExploredInstance } from '../../search/explorer/exploration.ts';
import { exploreInstance, type InstanceResult } from '../../search/explorer/exploreInstance.ts';
import { instanceReport, summary } from '../../search/explorer/systemReport.ts';
import { defineSystem } from '../../system/defineSystem.ts';
import { campaignAt } from '../../system/system.ts';
import { type Feature, type Generated, generate } from './generate.ts';
import { textOf, type Untyped } from './naiveHost.ts';
import { naiveLiveness } from './naiveLiveness.ts';
import { type Node, naiveSearch } from './naiveSearch.ts';

const MAX_NAIVE_STATES = 600;
/** The explorer has more states than the naive search where time passes host by host. */
const MAX_EXPLORED_STATES = 50_000;
const BEHAVIOURS = 4;
const STEPS = 60;

export interface Comparison {
  /** What was found, such as `holds` or `liveness starves`. */
  readonly outcomes: readonly string[];
  /** How the checkers disagree, if they do: the kind, a colon, and details. */
  readonly disagreement?: string;
}

class Disagreement extends Error {}

export async function compareCheckers(seed: number): Promise<Comparison> {
  const outcomes: string[] = [];
  try {
    await compare(generate(seed), seed, outcomes);
    return { outcomes };
  } catch (error) {
    const disagreement =
      error instanceof Disagreement ? error.message : `a checker throws: ${error}`;
    return { outcomes, disagreement };
  }
}

/** A new copy of the description, and the snapshots that its invariants are given. */
function load({ source }: Generated) {
  const snapshots = new Set<string>();
  const observe = ({ hosts, time }: Untyped): boolean => {
    snapshots.add(textOf({ hosts, time }));
    return true;
  };
  const description: Untyped = compileFunction(`'use strict';\n${source}`, ['observe'])(observe);
  return { description, snapshots };
}

/** `explored` is absent if the explorer reports a function that is not pure. */
async function explore(generated: Generated, keepOrder = false) {
  const { description, snapshots } = load(generated);
  const [instance] = (await defineSystem(description).exploration()).instances({});
  const options = { maxStates: MAX_EXPLORED_STATES, keepOrder };
  const explored = unlessImpure(generated, () =>
    exploreInstance(instance as ExploredInstance, options),
  );
  return { explored, snapshots };
}

function unlessImpure<Result>({ features }: Generated, check: () => Result): Result | undefined {
  try {
    return check();
  } catch (error) {
    if (features.has('moduleState') && `${error}`.includes('different result')) return undefined;
    throw error;
  }
}

async function compare(generated: Generated, seed: number, outcomes: string[]): Promise<void> {
  const { description, snapshots: reachable } = load(generated);
  const naive = naiveSearch(description, MAX_NAIVE_STATES);
  outcomes.push(naive.verdict);
  if (naive.verdict === 'too large') return;
  const { explored, snapshots } = await explore(generated);
  if (explored === undefined) return;
  const { counterexample } = explored.found;
  if (naive.verdict !== 'holds') {
    if (counterexample === undefined)
      throw new Disagreement(`the explorer passes what is ${naive.verdict}`);
    return;
  }
  if (counterexample !== undefined) {
    throw new Disagreement(`the explorer refuses what holds: ${instanceReport(explored)}`);
  }
  requireSubset(reachable, snapshots, 'the explorer misses a state');
  // While it merges orders, the explorer may see states that no behaviour has.
  const exact =
    snapshots.size === reachable.size ? snapshots : (await explore(generated, true)).snapshots;
  requireSubset(exact, reachable, 'the explorer has a state too many');
  if (!generated.features.has('quorum')) compareDeadlocks(naive.nodes, explored, outcomes);
  if (explored.liveness !== undefined) {
    const expected = naiveLiveness(naive.nodes, description.eventually.goal);
    const { holds } = explored.liveness;
    outcomes.push(`liveness ${expected}${holds === undefined ? ', not decided' : ''}`);
    if (expected === 'starves' ? holds === true : holds !== (expected === 'holds')) {
      throw new Disagreement(
        `liveness ${expected}, and the explorer differs: ${instanceReport(explored)}`,
      );
    }
  }
  compareCampaign(generated, seed, explored, reachable, outcomes);
  if (naive.nodes.every(({ packets, isCut }) => packets.length === 0 && !isCut)) {
    requireNoPacketGoals(generated, seed, outcomes);
  }
}

/** A campaign must not demand faults of packets from a system that sends none. */
function requireNoPacketGoals(generated: Generated, seed: number, outcomes: string[]): void {
  if (generated.features.has('strangers') || generated.features.has('eventually')) return;
  const campaign = campaignAt(defineSystem(load(generated).description), 'protocol');
  const { tally } = runBatch(campaign, { options: { steps: STEPS }, seed, runs: 1 });
  const goal = Object.keys(tally.faults).find((fault) => fault.includes('packet'));
  if (goal !== undefined) throw new Disagreement(`a campaign demands what cannot happen: ${goal}`);
  outcomes.push('no packets');
}

function requireSubset(some: ReadonlySet<string>, all: ReadonlySet<string>, kind: string): void {
  const missing = [...some].find((snapshot) => !all.has(snapshot));
  if (missing !== undefined) throw new Disagreement(`${kind}: ${missing}`);
}

/** Not for quorums: in the explorer it is no step to collect a message. */
function compareDeadlocks(
  nodes: readonly Node[],
  { found }: InstanceResult,
  outcomes: string[],
): void {
  const expected = nodes.some(
    ({ isCut, edges }) => !isCut && edges.every(({ isNoStep }) => isNoStep),
  );
  if (expected) outcomes.push('deadlock');
  if (expected !== found.deadlocks > 0) {
    throw new Disagreement(`the explorer ${expected ? 'misses' : 'invents'} a deadlock`);
  }
}

/** The features of which campaigns try more than the explorer, and how its verdict must name them. */
const GAPS: readonly (readonly [Feature, RegExp])[] = [
  ['strangers', /not checked: .*strangers/],
  ['clients', /not checked: .*clients/],
  ['clocks', /not checked: .*ticks/],
  ['constraint', /was cut[.;]/],
];

function compareCampaign(
  generated: Generated,
  seed: number,
  explored: InstanceResult,
  reachable: ReadonlySet<string>,
  outcomes: string[],
): void {
  const { description, snapshots } = load(generated);
  const campaign: AnyCampaignService = campaignAt(defineSystem(description), 'protocol');
  const shapes = fc.sample(campaign.shapes({ steps: STEPS }) as fc.Arbitrary<Untyped>, {
    seed,
    numRuns: BEHAVIOURS,
  });
  // A verdict that refuses names no gaps.
  const verdict = summary([{ ...explored, liveness: undefined }]);
  const isNamed = GAPS.some(
    ([feature, name]) => generated.features.has(feature) && name.test(verdict),
  );
  for (const { config, plan } of shapes) {
    const { refusal } = campaign.behaviours(config).run(plan);
    if (refusal === undefined) continue;
    const isLiveness = refusal.boundary === 'liveness';
    // In a campaign no time passes while a host has something to do, so it misses the deadline.
    const isLate = refusal.message.includes('no time passes');
    const isOpen = isLiveness && (explored.liveness?.holds !== true || isLate);
    if (!isNamed && !isOpen) throw new Disagreement(`only a campaign refuses: ${refusal.message}`);
    outcomes.push(
      `a campaign refuses ${isLiveness ? 'liveness' : 'what was named as not checked'}`,
    );
    break;
  }
  // A handler can change its module without changing its result, and no repeated call shows that.
  if (!isNamed && !generated.features.has('moduleState'))
    requireSubset(snapshots, reachable, 'only a campaign reaches a state');
}
