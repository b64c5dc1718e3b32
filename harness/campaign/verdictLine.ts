/** # The one-line verdict on a violation, for campaigns and the explorer */
import { formatBoundary, stepInMessage } from '../../refinement/framework/violation.ts';
import { isTerminationClause } from '../simulator/supervision/stepTimeout.ts';
import type { CampaignFailure } from './behaviour/failure.ts';

/** The outer clause of every violation of a specification's step. The boundary's name already implies it. */
const SPEC_STEP_PREFIX = /^the specification allows the step: /;

/** Quotes a path of clauses. An invariant's number precedes the quotation: `R7 "…"`. */
function quoteClause(clause: string): string {
  const [, invariant, text] = /^([A-Z]\d+[a-z]?): (.*)/s.exec(clause) ?? [];
  return invariant ? `${invariant} "${text}"` : `"${clause.replace(SPEC_STEP_PREFIX, '')}"`;
}

interface VerdictParts {
  readonly boundary: string | undefined;
  readonly level?: string;
  /** What violates the clause, such as `step 5`. */
  readonly subject: string;
  readonly clause: string;
}

/** Formats a verdict: `REFUSED at B3 (protocol refines specification): step 5 violates "…"`. */
export function verdictLine({ boundary, level = '', subject, clause }: VerdictParts): string {
  const location = boundary === undefined ? '' : ` at ${formatBoundary(boundary, { level })}`;
  const predicate = isTerminationClause(clause.split(': ')[0])
    ? 'does not terminate'
    : `violates ${quoteClause(clause)}`;
  return `REFUSED${location}: ${subject} ${predicate}`;
}

/** The subjects of violations that no single step causes. */
const SUBJECTS: Readonly<Record<string, string>> = {
  liveness: 'a fair behaviour',
  determinism: 'a second run',
};

/** Formats the verdict on a campaign's failure. */
export function failureVerdictLine({
  level,
  refusal: { boundary, clause, message },
}: Pick<CampaignFailure, 'level' | 'refusal'>): string {
  const step = stepInMessage(message);
  const subject = SUBJECTS[boundary] ?? (step === undefined ? 'a step' : `step ${step}`);
  return verdictLine({ boundary, level, subject, clause });
}
