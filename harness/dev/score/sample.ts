/** # A random sample of the generated mutants */
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { type GeneratedMutant, instrument } from '../mutants/generatedMutants.ts';
import { compile } from '../mutants/patchedBuild.ts';
import { ROOT } from '../testing/pages.ts';
import { codeAt, newLinesSince } from './newLines.ts';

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

/** Draws `size` of the mutants in these folders or files, each with the same probability. `since` is a commit. */
export async function drawSample(
  paths: readonly string[],
  size: number,
  seed: number,
  since?: string,
): Promise<Sample> {
  const sourceOf = (file: string): string => readFileSync(join(ROOT, file), 'utf8');
  const newLinesOf = since === undefined ? undefined : newLinesSince(codeAt(since));
  const all: GeneratedMutant[] = [];
  const firstIds = new Map<string, number>();
  let nextId = 0;
  for (const file of [...new Set(paths.flatMap(sourceFilesIn))].sort()) {
    const source = sourceOf(file);
    const { mutants } = instrument(file, source, nextId);
    firstIds.set(file, nextId);
    nextId += mutants.length;
    const lines = newLinesOf?.(source);
    all.push(...mutants.filter(({ line }) => lines?.has(line) ?? true));
  }
  if (all.length === 0) {
    const where = `${since === undefined ? '' : 'the new lines of '}${paths.join(' and ')}`;
    throw new RangeError(`there are no mutants in ${where}`);
  }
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
