/** # The scores of a sample, and its survivors */
import { formatMutant, type GeneratedMutant } from '../mutants/generatedMutants.ts';
import { TIMED_OUT } from './groupTesting.ts';

export interface Kill {
  /** A command, or a test file. */
  readonly check: string;
  readonly isCampaign: boolean;
  readonly failure: string;
}

export interface ScoredMutant extends GeneratedMutant {
  readonly kill: Kill | undefined;
}

/** The 97.5th percentile of the standard normal distribution. */
const Z = 1.96;

/** The Wilson score interval of a proportion, with 95 % confidence. */
export function wilsonInterval(count: number, total: number): readonly [number, number] {
  const centre = count + Z ** 2 / 2;
  const radius = Z * Math.sqrt((count * (total - count)) / total + Z ** 2 / 4);
  return [(centre - radius) / (total + Z ** 2), (centre + radius) / (total + Z ** 2)];
}

function formatScore(kills: readonly Kill[], total: number): string {
  const percent = (share: number): number => Math.round(100 * share);
  const interval = wilsonInterval(kills.length, total).map(percent).join(' to ');
  const timeouts = kills.filter(({ failure }) => failure === TIMED_OUT).length;
  const share = `${percent(kills.length / total)} % (95 % interval: ${interval})`;
  const note = timeouts === 0 ? '' : `; ${timeouts} of them by a timeout`;
  return `${kills.length} of ${total}, or ${share}${note}`;
}

export function formatScores(
  mutants: readonly ScoredMutant[],
  unusable: readonly string[],
  isWholeGate: boolean,
): string {
  const kills = mutants.flatMap(({ kill }) => kill ?? []);
  const byCampaigns = kills.filter(({ isCampaign }) => isCampaign);
  return [
    ...mutants.flatMap((mutant) => (mutant.kill ? [] : `Survives: ${formatMutant(mutant)}`)),
    ...unusable.map((check) => `Not used, because it fails without a mutant: ${check}`),
    `The campaigns kill ${formatScore(byCampaigns, mutants.length)}.`,
    ...(isWholeGate ? [`The whole gate kills ${formatScore(kills, mutants.length)}.`] : []),
  ].join('\n');
}
