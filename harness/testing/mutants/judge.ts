/** # What becomes of mutants, each for itself, and whether that is as it should be. */
import { complaintOf, type Mutant } from './mutant.ts';
import { PatchedBuild } from './patchedBuild.ts';
import { MutantThread } from './thread.ts';
import type { MutantEnd, MutantOrder } from './trial.ts';

/** The program as it is compiled, which all mutants without patches share. */
const UNPATCHED = new URL('trial.js', import.meta.url);

/** Patched modules stay in the memory of a thread, so it ends after this number of mutants. */
const MUTANTS_PER_THREAD = 100;

export interface Result extends MutantEnd {
  readonly mutant: Mutant;
  /** Why the command fails because of this mutant; nothing if all is as it should be. */
  readonly complaint: string | undefined;
}

export type Trial = Pick<MutantOrder, 'seed' | 'first' | 'limit' | 'shrinking' | 'unpatched'>;

/** Tries one mutant after another. */
export class Judge {
  readonly #build = new PatchedBuild('harness/testing/mutants/trial.js');
  readonly #thread = new MutantThread();
  #patched = 0;

  async judge(mutant: Mutant, trial: Trial): Promise<Result> {
    try {
      const end = await this.#end(mutant, trial);
      return { ...end, mutant, complaint: complaintOf(mutant, end.refusal) };
    } catch (error) {
      const nothing = { refusal: undefined, steps: 0, seconds: 0, length: undefined };
      return { ...nothing, shortest: undefined, mutant, complaint: `cannot run: ${error}` };
    }
  }

  end(): Promise<void> {
    return this.#thread.end();
  }

  #end({ change: _, ...mutant }: Mutant, trial: Trial): Promise<MutantEnd> {
    const order: MutantOrder = { mutant, ...trial };
    if (mutant.patches === undefined) return this.#thread.live(UNPATCHED, order, order.limit);
    return this.#build.with(mutant.patches, async (main) => {
      if (this.#patched++ % MUTANTS_PER_THREAD === 0) await this.end();
      return this.#thread.live(main, order, order.limit);
    });
  }
}
