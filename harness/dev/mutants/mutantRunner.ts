/** # Running each mutant in isolation and checking its outcome */
import { checkOutcome, type Mutant } from './mutant.ts';
import { PatchedBuild } from './patchedBuild.ts';
import { MutantThread } from './thread.ts';
import type { MutantJob, MutantOutcome } from './trial.ts';

/** The compiled entry point, shared by all mutants without patches. */
const UNPATCHED = new URL('trial.js', import.meta.url);

/** A thread never unloads patched modules, so it is replaced after this many mutants. */
const MUTANTS_PER_THREAD = 100;

export interface MutantResult extends MutantOutcome {
  readonly mutant: Mutant;
  /** Describes an unexpected outcome, which fails the command. `undefined` if the outcome is as expected. */
  readonly complaint: string | undefined;
}

export type TrialOptions = Pick<MutantJob, 'seed' | 'first' | 'limit' | 'shrinking' | 'unpatched'>;

/** Runs mutants sequentially in one worker thread. */
export class MutantRunner {
  readonly #build = new PatchedBuild('harness/dev/mutants/trial.js');
  readonly #thread = new MutantThread();
  #patchedCount = 0;

  async run(mutant: Mutant, options: TrialOptions): Promise<MutantResult> {
    try {
      const outcome = await this.#runInThread(mutant, options);
      return { ...outcome, mutant, complaint: checkOutcome(mutant, outcome.violation) };
    } catch (error) {
      const empty = { violation: undefined, steps: 0, seconds: 0, length: undefined };
      return { ...empty, shortest: undefined, mutant, complaint: `cannot run: ${error}` };
    }
  }

  close(): Promise<void> {
    return this.#thread.terminate();
  }

  #runInThread({ change: _, ...mutant }: Mutant, options: TrialOptions): Promise<MutantOutcome> {
    const job: MutantJob = { mutant, ...options };
    if (mutant.patches === undefined) return this.#thread.run(UNPATCHED, job, job.limit);
    return this.#build.with(mutant.patches, async (main) => {
      if (this.#patchedCount++ % MUTANTS_PER_THREAD === 0) await this.close();
      return this.#thread.run(main, job, job.limit);
    });
  }
}
