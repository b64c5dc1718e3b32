/** # A random sample of the generated mutants */
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { type GeneratedMutant, instrument } from '../mutants/generatedMutants.ts';
import { compile } from '../mutants/patchedBuild.ts';
import { ROOT } from '../testing/pages.ts';

export interface Sample {
  readonly mutants: readonly GeneratedMutant[];
  /** The number of mutants from which they were drawn. */
  readonly population: number;
  /** The compiled code of each source file with a sampled mutant. It lacks the definitions of the switches. */
  readonly modules: ReadonlyMap<string, string>;
}

function sourceFilesIn(path: string): readonly string[] {
  const stats = statSync(join(ROOT, path), { throwIfNoEntry: false });
  if (stats === undefined || !/^(?:impl|protocol)(?:\/|$)/.test(path))
    throw new RangeError(`"${path}" is not a part of impl/ or protocol/`);
  const names = stats.isDirectory()
    ? readdirSync(join(ROOT, path), { recursive: true, encoding: 'utf8' })
    : [''];
  return names.map((name) => join(path, name)).filter((file) => /(?<!\.test)\.ts$/.test(file));
}

/** The rank does not depend on a mutant's line, so a seed draws almost the same sample after an edit. */
const rankOf = ({ file, within, was, is, nth }: GeneratedMutant, seed: number): number =>
  createHash('sha256')
    .update(JSON.stringify([seed, file, within, was, is, nth]))
    .digest()
    .readUIntBE(0, 6);

/** Draws `size` of the mutants in these folders or files, each with the same probability. */
export async function drawSample(
  paths: readonly string[],
  size: number,
  seed: number,
): Promise<Sample> {
  const sourceOf = (file: string): string => readFileSync(join(ROOT, file), 'utf8');
  const all: GeneratedMutant[] = [];
  const firstIds = new Map<string, number>();
  for (const file of [...new Set(paths.flatMap(sourceFilesIn))].sort()) {
    firstIds.set(file, all.length);
    all.push(...instrument(file, sourceOf(file), all.length).mutants);
  }
  if (all.length === 0) throw new RangeError(`there are no mutants in ${paths.join(' and ')}`);
  const mutants = all
    .map((mutant) => ({ mutant, rank: rankOf(mutant, seed) }))
    .sort((a, b) => a.rank - b.rank)
    .slice(0, size)
    .map(({ mutant }) => mutant)
    .sort((a, b) => a.id - b.id);
  const ids = new Set(mutants.map(({ id }) => id));
  const modules = new Map<string, string>();
  for (const [file, firstId] of firstIds) {
    if (!mutants.some((mutant) => mutant.file === file)) continue;
    const { source } = instrument(file, sourceOf(file), firstId, (id) => ids.has(id));
    modules.set(file, await compile(file, source));
  }
  return { mutants, population: all.length, modules };
}
