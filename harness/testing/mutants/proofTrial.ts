/** # A campaign and a proof of one protocol. This module is loaded from a build that contains one mutant. */
import fc from 'fast-check';
import type { LayeredOutcome, LayeredUndecided } from '../../prover/layered/outcome.ts';
import { proveLayered } from '../../prover/layered/proveLayered.ts';
import type { LayeredSubject } from '../../prover/layered/subject.ts';
import { withTerms } from '../../prover/proof/induction.ts';
import { lockSubjects } from '../../prover/services/lock.ts';
import { rslSubjects } from '../../prover/services/rsl.ts';
import { shtSubjects } from '../../prover/services/sht.ts';
import type { Solver } from '../../prover/smt/solver.ts';
import type { CampaignOptions } from '../../search/campaign/generation/settings.ts';
import type { CampaignService } from '../../search/campaign/services.ts';
import { lockProtocolCampaign } from '../../services/lock/campaign.ts';
import { rslProtocolCampaign } from '../../services/rsl/campaign.ts';
import { shtProtocolCampaign } from '../../services/sht/campaign.ts';

export interface ProofTrial {
  /** The violation of a proved property that the campaign has found. */
  readonly harm?: string | undefined;
  readonly outcome:
    | LayeredOutcome['verdict']
    | LayeredUndecided['cause']
    | 'not tried'
    | 'cannot start';
  readonly detail?: string;
}

/** A subject, and the campaigns that run its protocol. */
interface Variant {
  readonly subject: LayeredSubject;
  readonly options: readonly CampaignOptions[];
}

interface ProvedService {
  readonly campaign: CampaignService<unknown>;
  readonly behaviours: number;
  readonly variants: readonly Variant[];
  /** The numbered invariants that follow from the proof. Default: all. */
  readonly invariants?: RegExp;
}

const SERVICES = {
  lock: {
    campaign: lockProtocolCampaign,
    behaviours: 8,
    variants: lockSubjects.map((subject) => {
      const { compatible, durable } = subject.mode;
      return {
        subject,
        options: [2, 3].map((hosts) => ({ hosts, compatible, steps: 200, settings: { durable } })),
      };
    }),
  },
  rsl: {
    campaign: rslProtocolCampaign,
    behaviours: 30,
    variants: rslSubjects.map((subject) => ({
      subject,
      options: [{ settings: { members: subject.name === 'changing members' } }],
    })),
    invariants: /^R(?:[2356789]|1[0-3]|2[3467]|38)$/,
  },
  sht: {
    campaign: shtProtocolCampaign,
    behaviours: 30,
    variants: shtSubjects.map((subject) => ({ subject, options: [{}] })),
    invariants: /^S(?:4|26)$/,
  },
} satisfies Record<string, ProvedService>;

export type ServiceName = keyof typeof SERVICES;

/** Returns `undefined` for a violation of something that is only tested, such as liveness or a bound on memory. */
function harmOf(
  { invariants }: ProvedService,
  { boundary, clause }: { boundary: string; clause: string },
): string | undefined {
  const [name = ''] = clause.split(':');
  const isProved = boundary === 'B4' || (boundary === 'B3' && (invariants?.test(name) ?? true));
  return isProved ? `${boundary}, ${clause}` : undefined;
}

/** Throws if the mutant rejects its configuration, of which a proof claims nothing. */
function findHarm(service: ProvedService, { options }: Variant, seed: number): string | undefined {
  const { campaign, behaviours: numRuns } = service;
  for (const { config, plan } of options.flatMap((each) =>
    fc.sample(campaign.shapes(each), { seed, numRuns }),
  )) {
    const behaviours = campaign.behaviours(config);
    try {
      const { refusal: violation } = behaviours.run(plan);
      const harm = violation && harmOf(service, violation);
      if (harm) return harm;
    } catch (error) {
      if (error instanceof RangeError) throw error;
      return String(error);
    }
  }
  return undefined;
}

/** Several mutants are tried at once, and their proofs must take turns. */
const prove = (subject: LayeredSubject, solver: Solver): Promise<LayeredOutcome> =>
  withTerms(() => proveLayered(subject, { solver }));

export function proveSubjectNamed(
  service: ServiceName,
  name: string | undefined,
  solver: Solver,
): Promise<LayeredOutcome> {
  const variants: readonly Variant[] = SERVICES[service].variants;
  const variant = variants.find(({ subject }) => name === undefined || subject.name === name);
  if (variant === undefined) throw new Error(`${service} has no proof for ${name}`);
  return prove(variant.subject, solver);
}

export async function tryToProve(
  name: ServiceName,
  solver: Solver,
  seed: number,
  provesAll: boolean,
): Promise<ProofTrial> {
  const service: ProvedService = SERVICES[name];
  let harm: string | undefined;
  let harmed: Variant | undefined;
  try {
    harmed = service.variants.find((variant) => {
      harm = findHarm(service, variant, seed);
      return harm !== undefined;
    });
  } catch (error) {
    return { harm: String(error), outcome: 'cannot start' };
  }
  const variant = harmed ?? (provesAll ? service.variants.at(-1) : undefined);
  if (variant === undefined) return { outcome: 'not tried' };
  const result = await prove(variant.subject, solver);
  return result.verdict === 'undecided'
    ? { harm, outcome: result.cause, detail: result.message }
    : { harm, outcome: result.verdict };
}
