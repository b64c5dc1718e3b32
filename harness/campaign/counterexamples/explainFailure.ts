/** # Reruns a failure against the current code and explains it step by step */

import { plural } from '../../../impl/support/counts.ts';
import { causalSlice, nearestSteps } from '../../record/causalSlice.ts';
import { initialStates } from '../../record/describedStates.ts';
import { displayNamesIn, displayViolation, withDisplayNames } from '../../record/displayNames.ts';
import { foldTranscript, type TranscriptLine } from '../../record/foldTranscript.ts';
import { formatSessions } from '../../record/formatSessions.ts';
import type { BehaviourRecord } from '../../record/record.ts';
import { type TranscriptStep, transcriptOf } from '../../record/transcript.ts';
import { legend } from '../../simulator/names.ts';
import type { CampaignFailure } from '../behaviour/failure.ts';
import { formatCrowdHint } from '../crowds.ts';
import { formatStepTable, headline, nameOf } from '../report.ts';
import { type AnyCampaignService, defaultConfigFor } from '../services.ts';
import { rerun } from './rerun.ts';
import { formatSourceLocations, locateText } from './sourceLocation.ts';

const MAX_STEPS_SHOWN = 60;

/** The number of lines in each section of a liveness counterexample. */
const LINES_PER_SECTION = 20;

/** The packets that a program's step sent are shown only if they fit in this many characters. */
const MAX_SENT_CHARS = 100;

/** Starts the line with a clause's source location. */
const CLAUSE_PREFIX = 'clause: ';

/** A formatted behaviour, and its verdict with the current code. */
interface FailureExplanation {
  readonly text: string;
  readonly violation: CampaignFailure['refusal'] | undefined;
  readonly transcript: readonly TranscriptStep[];
  readonly record: BehaviourRecord;
  /** The source location of the violated clause as `file:line`, if found. */
  readonly place: string | undefined;
}

/** Reruns a failure, and marks it with `repeats: false` if the violation does not recur. */
export function markIfFlaky(
  service: AnyCampaignService,
  failure: CampaignFailure,
): CampaignFailure {
  if (failure.refusal.boundary === 'determinism') return failure;
  const isReproduced = rerun(service, failure).violation !== undefined;
  return isReproduced ? failure : { ...failure, repeats: false };
}

/**
 * Reruns and formats a failure's behaviour: the shrunk one, or the original with `full`. With `why`, the record
 * includes each step's dependencies.
 */
export function explainFailure(
  service: AnyCampaignService,
  saved: CampaignFailure,
  full = false,
  why = false,
): FailureExplanation {
  const { config, foundIn = config } = saved;
  const failure = full ? { ...saved, config: foundIn } : saved;
  const { record, violation, differs, roles } = rerun(service, saved, { full, why });
  if (saved.refusal.boundary === 'determinism') {
    const outcome =
      differs?.message ?? `All runs of it are the same now. Before:\n${saved.refusal.message}`;
    const text = `${headline(failure, defaultConfigFor(service, config), service.programs)}\n\n${outcome}`;
    return { text, violation: differs, transcript: [], record, place: undefined };
  }
  const rows = transcriptOf(record);
  if (saved.repeats === false && violation === undefined) {
    const { clause, message } = saved.refusal;
    const location = locateText(clause, saved.service);
    const text = formatFlaky(
      saved,
      location === undefined ? [message] : [message, `  ${CLAUSE_PREFIX}${location}`],
    );
    return { text, violation, transcript: rows, record, place: location };
  }
  const shown = withDisplayNames(record);
  const rename = displayNamesIn(record);
  const table =
    record.level === 'program'
      ? (formatSessions(record, process.stdout.columns) ?? formatCauses(rows, record))
      : formatStepTable(shorten(transcriptOf(shown), shown));
  const names = legend(table, new Map([...roles].map(([name, role]) => [rename(name), role])));
  // A program's steps are not named actions, so only the clause has a source location.
  const source = (
    violation === undefined ? [] : formatSourceLocations(violation, failure.service)
  ).filter((line) => record.level !== 'program' || line.startsWith(CLAUSE_PREFIX));
  const text = [
    headline(failure, defaultConfigFor(service, config), service.programs),
    ...formatCrowdHint(failure.config),
    ...(names === '' ? [] : [`Names: ${names}.`]),
    ...initialStates(record),
    '',
    table,
    '',
    violation ? displayViolation(violation.message, rename) : 'Every step is allowed now.',
    ...source.map((line) => `  ${line}`),
  ].join('\n');
  const location = source
    .find((line) => line.startsWith(CLAUSE_PREFIX))
    ?.slice(CLAUSE_PREFIX.length);
  return { text, violation, transcript: rows, record, place: location };
}

/** Keeps the last steps. For a liveness violation it also keeps the first, which explain the lack of progress. */
export function shorten(
  rows: readonly TranscriptStep[],
  record: BehaviourRecord,
): readonly TranscriptLine[] {
  const { healed = 0, omitted, violation } = record;
  const isLiveness = violation?.boundary === 'liveness';
  const shown = isLiveness
    ? foldTranscript(withLosses(rows, record), healed, LINES_PER_SECTION)
    : rows.slice(-MAX_STEPS_SHOWN);
  const leftOut = omitted + (isLiveness ? 0 : rows.length - shown.length);
  return leftOut > 0 ? [{ leftOut }, ...shown] : shown;
}

/**
 * Annotates each step before healing with the hosts that never received its packets, and the last row with the missing
 * progress.
 */
function withLosses(
  rows: readonly TranscriptStep[],
  record: BehaviourRecord,
): readonly TranscriptStep[] {
  const { steps, packets, participants, healed = 0 } = record;
  return rows.map((step, index) => {
    if (index >= steps.length)
      return { ...step, host: 'deadline', action: '', note: `still missing: ${step.host}` };
    const lost = (index < healed ? (steps[index]?.sent ?? []) : [])
      .flatMap((packetIndex) => packets[packetIndex] ?? [])
      .flatMap(({ to, receivedBy }) =>
        receivedBy.length > 0 ? [] : (participants[Number(to)] ?? []),
      )
      .flatMap(({ kind, name }) => (kind === 'host' ? name : []));
    return lost.length === 0 ? step : { ...step, lostFor: [...new Set(lost)].join(' ') };
  });
}

/** Shows only the steps that led to the violation, because programs take many steps. */
function formatCauses(rows: readonly TranscriptStep[], record: BehaviourRecord): string {
  const steps = nearestSteps(causalSlice(record))
    .flatMap((step) => rows[step] ?? [])
    // Show a packet's text only where it is sent.
    .map((step) => ({ ...step, received: step.received?.replace(/ bytes ".*"/, ' bytes') }))
    .map((step) =>
      step.sent.join().length > MAX_SENT_CHARS ? { ...step, sent: ['many packets'] } : step,
    );
  const footer = `These are ${steps.length} of ${plural(record.steps.length, 'step')}; use --report to see all.`;
  return [
    formatStepTable(steps, 'program'),
    ...(steps.length < record.steps.length ? [footer] : []),
  ].join('\n');
}

/** Omits the steps, because they do not explain the violation. */
const formatFlaky = (failure: CampaignFailure, details: readonly string[]): string =>
  [
    `A behaviour of ${nameOf(failure)} had a violation that did not recur when it was rerun:`,
    '',
    ...details,
    '',
    'The result depends on something outside the behaviour. Look for',
    '  - state that outlives a behaviour: an outer variable that the functions of the system change;',
    '  - randomness and time: use `choose` and `after` instead of Math.random and Date.now.',
  ].join('\n');
