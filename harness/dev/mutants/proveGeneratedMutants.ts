/**
 * # Testing that the prover proves no broken protocol
 *
 * `npm run mutants -- --ordinary protocol/rsl --prove harmful` generates mutants, such as `<=` for `<`, and runs each
 * in a short campaign. A mutant is *harmful* if that finds a violation of a proved property. The prover then gets the
 * mutant, and the command fails if it proves it. With `--prove all`, the prover gets the other mutants too.
 *
 * A *subject* is a protocol in one mode, such as with durable hosts, and its proof. A harmful mutant goes to the prover
 * with the subject whose campaign found the violation.
 */

import { readFileSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { ALLOWED } from '../../../refinement/framework/systemMonitor.ts';
import { COMMAND_RESULT } from '../../../refinement/rsl/service.ts';
import type { CampaignOptions } from '../../campaign/generation/settings.ts';
import type { LayeredSubject } from '../../prover/layered/subject.ts';
import { lockSubjects } from '../../prover/services/lock.ts';
import type { NumberedInvariants } from '../../prover/services/numberedInvariants.ts';
import { rslSubjects } from '../../prover/services/rsl.ts';
import { rslNumbered } from '../../prover/services/rslDerivations.ts';
import { shtSubjects } from '../../prover/services/sht.ts';
import { shtNumbered } from '../../prover/services/shtDerivations.ts';
import { sentencesOf } from '../../prover/verdict/serviceTheorem.ts';
import { ROOT } from '../testing/pages.ts';
import { formatMutant, type GeneratedMutant, instrument, switchesFor } from './generatedMutants.ts';
import type { BehaviourSample, GeneratedMutantJob, MutantCoverage } from './generatedTrial.ts';
import { applyPatch, patch } from './mutant.ts';
import { PatchedBuild } from './patchedBuild.ts';
import { PROOF_TRIAL, type ProofResult, proveInThread, type ServiceName } from './proofTrial.ts';
import { MutantThread } from './thread.ts';
import { tryAll } from './tryAll.ts';

/** A subject, and the options of a campaign that runs its protocol. */
interface Variant {
  readonly subject: LayeredSubject;
  readonly options: CampaignOptions;
}

interface ProvedService {
  readonly variants: readonly Variant[];
  /** The numbered invariants that follow from the proof. Default: all. */
  readonly invariants?: readonly string[];
}

const provedInAllModes = ({ derivations }: NumberedInvariants): readonly string[] =>
  Object.entries(derivations).flatMap(([number, { omitsModes }]) => (omitsModes ? [] : number));

/** In this many first steps of each behaviour, the campaign also evaluates the conditions of the proof. */
const PROOF_STEPS = 300;

const SERVICES: Readonly<Record<ServiceName, ProvedService>> = {
  lock: {
    variants: lockSubjects.map((subject) => {
      const { compatible, durable } = subject.mode;
      return { subject, options: { compatible, steps: 200, settings: { durable } } };
    }),
  },
  rsl: {
    variants: rslSubjects.map((subject) => {
      const members = subject.name === 'changing members';
      return { subject, options: { settings: { members, proofSteps: PROOF_STEPS } } };
    }),
    invariants: provedInAllModes(rslNumbered),
  },
  sht: {
    variants: shtSubjects.map((subject) => ({
      subject,
      options: { settings: { proofSteps: PROOF_STEPS } },
    })),
    invariants: provedInAllModes(shtNumbered),
  },
};

const BEHAVIOUR_SAMPLE = { count: 30, maxSteps: 10_000 };
/** Far longer than these behaviours take, even on a busy machine. */
const TIMEOUT_SECONDS = 300;
const MAX_SELECTIONS = 8;

/**
 * The prefixes of the violations that the proof excludes: a packet that contradicts the specification (B4), a crash,
 * and a proved condition on steps or states (B3). A `RangeError` does not count: it may be a rejected configuration.
 */
function harmfulPrefixes(
  invariants: ProvedService['invariants'],
  subject: LayeredSubject,
): readonly string[] {
  const { proof } = subject;
  const { rules, lemmas, hostInvariants, packetInvariants, steps, theorems } = proof;
  const conditions = [rules, lemmas, hostInvariants, packetInvariants, steps, theorems];
  const clauses = [
    ALLOWED,
    ...sentencesOf(subject),
    ...(invariants?.map((number) => `${number}:`) ?? ['']),
    ...[...conditions, proof.invariants].flatMap((table) => Object.keys(table ?? {})),
  ];
  return ['B4', 'TypeError', ...clauses.map((clause) => `B3, ${clause}`)];
}

/** Patches campaigns to check only these invariants. Another could end a behaviour before it shows the harm. */
function withOnlyInvariants(numbers: readonly string[]): readonly [file: string, source: string] {
  const all = '.flatMap((module) => Object.entries(module))';
  const some = `${all}.filter(([number]) => ${JSON.stringify(numbers)}.includes(number))`;
  const file = 'refinement/framework/invariantTables.ts';
  return [file, applyPatch(patch(file, all, some), readFileSync(join(ROOT, file), 'utf8'))];
}

/**
 * Returns all mutants, and sources that contain them. The prover rejects mutable state, so its builds have the `active`
 * mutants as constants. Without that, the sources import `activeMutant.ts`.
 */
function instrumentAll(files: readonly string[], active?: readonly number[]) {
  const all: GeneratedMutant[] = [];
  const sources = new Map<string, string>();
  for (const file of files) {
    const instrumented = instrument(file, readFileSync(join(ROOT, file), 'utf8'), all.length);
    const switchModule = relative(dirname(file), 'harness/dev/mutants/activeMutant.ts');
    const switches = active
      ? switchesFor(active)
      : `import { forceCondition, isMutantActive } from '${switchModule}';`;
    sources.set(file, instrumented.source + switches);
    all.push(...instrumented.mutants);
  }
  return { all, sources };
}

interface Options {
  /** A folder or a module of `protocol/`. */
  readonly path: string;
  readonly seed: number;
  /** Runs every nth mutant; 1 runs all. */
  readonly every: number;
  readonly json: boolean;
  /** `harmful` or `all`. */
  readonly prove: string;
  readonly solver?: string | undefined;
}

interface Result {
  readonly mutant: string;
  /** The violation of a proved property that a campaign has found. */
  readonly harm: string | undefined;
  /** Absent if no proof was tried. */
  readonly proof: ProofResult | undefined;
  readonly complaint: string | undefined;
}

/** Why this mutant fails the command, if it does. In a `mismatch`, the prover's formulas disagree with the code. */
function complaintOf(harm: string | undefined, proof: ProofResult | undefined): string | undefined {
  if (proof?.cause === 'mismatch' || proof?.verdict === 'crashed') return proof.detail;
  return harm && proof?.verdict === 'proved' ? `is proved, but violates ${harm}` : undefined;
}

function formatResults(results: readonly Result[]): string {
  const kinds = results.map(
    ({ harm, proof }) =>
      `${harm ? 'harmful' : 'no harm seen'}: ${proof?.cause ?? proof?.verdict ?? 'not tried'}`,
  );
  return [
    ...results.flatMap(({ mutant, complaint }) => (complaint ? `✗ ${mutant}: ${complaint}` : [])),
    ...[...new Set(kinds)]
      .sort()
      .map((kind) => `${kinds.filter((each) => each === kind).length} ${kind}`),
  ].join('\n');
}

interface SampledBehaviours {
  readonly subject: LayeredSubject;
  readonly sample: BehaviourSample;
  readonly coverage: MutantCoverage;
}

/** For each subject, the behaviours of its campaign, and the mutants that they reach. */
async function sampleBehaviours(main: URL, service: ServiceName, seed: number) {
  const thread = new MutantThread();
  const behaviours: SampledBehaviours[] = [];
  for (const { subject, options } of SERVICES[service].variants) {
    const sample = { ...BEHAVIOUR_SAMPLE, service, seed, options };
    const job: GeneratedMutantJob = { sample };
    const coverage = await thread.run<MutantCoverage>(main, job, TIMEOUT_SECONDS);
    behaviours.push({ subject, sample, coverage });
  }
  await thread.terminate();
  return behaviours;
}

export async function proveGeneratedMutants(options: Options): Promise<void> {
  const { path, prove, seed, every, json, solver } = options;
  const folder = relative(ROOT, resolve(path));
  const names = Object.keys(SERVICES) as ServiceName[];
  const service = names.find((name) => `${folder}/`.startsWith(`protocol/${name}/`));
  if (service === undefined || !['harmful', 'all'].includes(prove))
    throw new RangeError(
      '--prove takes "planted", or else "harmful" or "all" with --ordinary protocol/lock, rsl or sht',
    );
  const proofBuild = new PatchedBuild(PROOF_TRIAL);
  const files = proofBuild.filesIn(folder);
  const proveMutant = (active: readonly number[], subject: LayeredSubject | undefined) =>
    proofBuild.withSources(instrumentAll(files, active).sources, (main) =>
      proveInThread(main, { service, subject: subject?.name, solver, property: 'safety' }),
    );
  const { invariants, variants } = SERVICES[service];
  const defaultSubject = variants.at(-1)?.subject;
  const unmutated = await proveMutant([], defaultSubject);
  if (unmutated.verdict !== 'proved')
    throw new Error(`${service} is not proved without a mutant: ${unmutated.detail}`);

  const { all, sources } = instrumentAll(files);
  if (invariants) sources.set(...withOnlyInvariants(invariants));
  const campaignBuild = new PatchedBuild('harness/dev/mutants/generatedTrial.js');
  let triedProofs = 0;
  await campaignBuild.withSources(sources, async (main) => {
    const sampled = await sampleBehaviours(main, service, seed);
    async function findHarm(thread: MutantThread, { id }: GeneratedMutant) {
      for (const { subject, sample, coverage } of sampled) {
        const behaviours = coverage.byMutant.get(id);
        if (behaviours === undefined) continue;
        const prefixes = harmfulPrefixes(invariants, subject);
        const job: GeneratedMutantJob = {
          sample,
          trial: { mutant: id, behaviours, control: coverage.shortest, prefixes },
        };
        // A crash of the thread is no violation of a proved property.
        const harm = await thread
          .run<string | undefined>(main, job, TIMEOUT_SECONDS)
          .catch(() => undefined);
        // The proof does not cover this clause, about the validity of membership changes.
        if (harm !== undefined && !harm.endsWith(COMMAND_RESULT)) return { harm, subject };
      }
      return { harm: undefined, subject: prove === 'all' ? defaultSubject : undefined };
    }
    const createRunner = () => {
      const thread = new MutantThread();
      const run = async (each: GeneratedMutant): Promise<Result> => {
        const { harm, subject } = await findHarm(thread, each);
        const proof = subject && (await proveMutant([each.id], subject));
        if (proof !== undefined) triedProofs++;
        return { mutant: formatMutant(each), harm, proof, complaint: complaintOf(harm, proof) };
      };
      return { run, close: () => thread.terminate() };
    };
    // `--every N` selects every Nth mutant. Few are harmful, so shift the selection until a proof has been tried.
    for (let offset = 0; offset < Math.min(every, MAX_SELECTIONS) && triedProofs === 0; offset++)
      await tryAll(
        all.filter(({ id }) => (id + seed + offset) % every === 0),
        createRunner,
        (results) => (json ? JSON.stringify : formatResults)([...results.values()]),
      );
  });
  if (triedProofs === 0) throw new RangeError('no mutant is harmful, so no proof was tried');
}
