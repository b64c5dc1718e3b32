/**
 * # Coverage gaps in a campaign of programs
 *
 * Programs that never start, or calls that always throw, violate no specification. So each behaviour counts what it has
 * exercised, and the sums show the gaps. The counts are plain data, summed over threads and workers.
 */
import { plural, showCount } from '../../../impl/support/counts.ts';

/** Counts, by table and subject. */
export type ExerciseCounts = Partial<Record<ExercisedTable, Record<string, number>>>;

type ExercisedTable =
  /** By the message that reports the gap if the count stays 0. A gap in `required` is fatal. */
  | 'required'
  | 'expected'
  /**
   * By program: the number of behaviours in which it ran, died (both also for fault-free behaviours only), and did
   * work.
   */
  | 'ran'
  | 'died'
  | 'ranWithoutFaults'
  | 'diedWithoutFaults'
  | 'worked'
  /** By kind of request: all calls, those with a reply, and those that threw before any fault. */
  | 'calls'
  | 'replies'
  | 'threwWithoutFaults'
  /** By chosen kind of fault: in how many behaviours it took effect. */
  | 'faults'
  /** By program: positive if it is a database server, and otherwise absent. */
  | 'servers'
  /** By query: how often it had a new result, and how often it could not be evaluated. */
  | 'results'
  | 'skipped'
  /** By {@link errorKey} of a reason and the name of a table or field that was not compared. */
  | 'uncompared'
  /** By a sentence on a limit of the tool, which the verdict shows if the count stays 0. It is no gap. */
  | 'notes'
  /** How often each error occurred, by {@link errorKey} of its subject and its text. */
  | 'errors'
  /** The keys are the data: {@link errorKey} of a failed request's gap, and of its response and logs. */
  | 'transcripts'
  /** By `file:line:column name`: 0 for a function that never ran. */
  | 'functions';

/** Adds to the count of a subject. An amount of 0 just registers the subject. */
export type AddCount = (table: ExercisedTable, subject: string, amount: number | boolean) => void;

/** The table `functions` of one behaviour. */
export type FunctionCounts = Readonly<Record<string, number>>;

export interface CoverageGap {
  readonly text: string;
  /** True if bad luck cannot explain the gap. More behaviours would not help. */
  readonly isFatal: boolean;
}

/** `subject` is a program, a query, a kind of request, or a sentence of `required` or `expected`. */
export const errorKey = (subject: string, error: string): string => `${subject}\n${error}`;

/** Further subjects of a table are dropped. */
const MAX_SUBJECTS = 50_000;
const MAX_ERRORS = 1_000;

export function addExercised(into: ExerciseCounts, from: ExerciseCounts): ExerciseCounts {
  for (const [name, counts] of Object.entries(from) as [ExercisedTable, Record<string, number>][]) {
    const table = into[name] ?? {};
    into[name] = table;
    let free: number | undefined;
    for (const [subject, count] of Object.entries(counts)) {
      if (Object.hasOwn(table, subject)) {
        table[subject] = (table[subject] ?? 0) + count;
        continue;
      }
      free ??= (name === 'errors' ? MAX_ERRORS : MAX_SUBJECTS) - Object.keys(table).length;
      if (free-- > 0) table[subject] = count;
    }
  }
  return into;
}

const subjectsAtZero = (counts: Readonly<Record<string, number>> = {}): string[] =>
  Object.keys(counts).filter((subject) => counts[subject] === 0);

const fatalFirst = (a: CoverageGap, b: CoverageGap): number =>
  Number(b.isFatal) - Number(a.isFatal);

/** The maximum number of gaps listed in each category: dying programs, kinds of requests, and queries. */
const MAX_LISTED = 3;

function truncate(gaps: readonly CoverageGap[], summary: string): readonly CoverageGap[] {
  if (gaps.length <= MAX_LISTED) return gaps;
  const text = `${showCount(gaps.length - MAX_LISTED)} more ${summary}`;
  return [...gaps.toSorted(fatalFirst).slice(0, MAX_LISTED), { text, isFatal: false }];
}

function ineffectiveFaults({ faults }: ExerciseCounts): readonly CoverageGap[] {
  const kinds = subjectsAtZero(faults);
  const text = `the ${kinds.length > 1 ? 'faults' : 'fault'} ${kinds.join(', ')} never took effect`;
  return kinds.length === 0 ? [] : [{ text, isFatal: false }];
}

const unmetConditions = (
  exercised: ExerciseCounts,
  table: 'required' | 'expected',
): readonly CoverageGap[] =>
  subjectsAtZero(exercised[table]).map((sentence) => {
    const error = commonestError(exercised, sentence);
    const text = error === undefined ? sentence : `${sentence} (${error})`;
    return { text, isFatal: table === 'required' };
  });

/** Returns all gaps, fatal ones first. */
export const gapsIn = (exercised: ExerciseCounts = {}): readonly CoverageGap[] =>
  [
    ...unmetConditions(exercised, 'required'),
    ...truncate(dyingPrograms(exercised), 'died'),
    ...truncate(failingCalls(exercised), 'got no reply'),
    ...truncate(failingQueries(exercised), 'could not be evaluated'),
    ...ineffectiveFaults(exercised),
    ...unmetConditions(exercised, 'expected'),
  ].sort(fatalFirst);

function commonestError({ errors = {} }: ExerciseCounts, subject: string): string | undefined {
  const prefix = errorKey(subject, '');
  const [first] = Object.entries(errors)
    .filter(([key]) => key.startsWith(prefix))
    .sort(([, a], [, b]) => b - a);
  return first?.[0].slice(prefix.length);
}

/** The maximum number of failed requests that are shown in full. */
const MAX_TRANSCRIPTS = 5;

/** For each request that has never succeeded, by its gap: the response, with the logs and statements. */
export function transcriptsIn({
  required,
  expected,
  transcripts = {},
}: ExerciseCounts = {}): Map<string, string> {
  const entries = subjectsAtZero({ ...required, ...expected }).flatMap((gap) => {
    const prefix = errorKey(gap, '');
    const key = Object.keys(transcripts).find((each) => each.startsWith(prefix));
    return key === undefined ? [] : [[gap, key.slice(prefix.length)] as const];
  });
  return new Map(entries.slice(0, MAX_TRANSCRIPTS));
}

/** A fault may keep a program from reaching the line at which it dies, so this share of behaviours counts as all. */
const NEARLY_ALL = 0.9;

function dyingPrograms(exercised: ExerciseCounts): readonly CoverageGap[] {
  const { ran = {}, died = {}, ranWithoutFaults, diedWithoutFaults, worked, servers } = exercised;
  return Object.entries(ran).flatMap(([program, runs]) => {
    const deaths = died[program] ?? 0;
    const faultless = ranWithoutFaults?.[program] ?? 0;
    const needsNoFault = faultless > 0 && diedWithoutFaults?.[program] === faultless;
    if (deaths < NEARLY_ALL * runs && !needsNoFault) return [];
    const frequency = `${showCount(deaths)} of ${plural(runs, 'behaviour')}${needsNoFault ? ', also without faults' : ''}`;
    const text = `${program} died in ${frequency} (it ${commonestError(exercised, program) ?? 'fails'})`;
    // A program may be designed to exit and restart. A database server never is.
    return {
      text,
      isFatal: Boolean(servers?.[program]) || (deaths === runs && !worked?.[program]),
    };
  });
}

/** The number of calls of one kind that must throw without any fault for a fatal gap. */
const MIN_THROWN = 5;

function failingCalls(exercised: ExerciseCounts): readonly CoverageGap[] {
  const { calls = {}, replies, threwWithoutFaults = {} } = exercised;
  const kinds = subjectsAtZero(replies).sort((a, b) => (calls[b] ?? 0) - (calls[a] ?? 0));
  return kinds.map((kind) => {
    const error = commonestError(exercised, kind);
    const reason = error === undefined ? 'no reply came in time' : `\`call\` threw ${error}`;
    const text = `the request ${kind} got no reply in ${plural(calls[kind] ?? 0, 'call')} (${reason})`;
    return { text, isFatal: (threwWithoutFaults[kind] ?? 0) >= MIN_THROWN };
  });
}

function failingQueries(exercised: ExerciseCounts): readonly CoverageGap[] {
  const { results = {}, skipped } = exercised;
  return Object.entries(results).flatMap(([query, count]): CoverageGap[] => {
    const times = skipped?.[query] ?? 0;
    if (count > 0 && times === 0) return [];
    const reason = commonestError(exercised, query) ?? 'its server never listened';
    if (count === 0) return [{ text: `${query} was never evaluated (${reason})`, isFatal: true }];
    const text = `${query} was skipped ${plural(times, 'time')} (${reason}), so some states and changes were not checked`;
    return [{ text, isFatal: false }];
  });
}

/** Converts missed coverage goals to gaps. They include the names that were never observed. */
export const missedGoals = (goals: readonly string[]): readonly CoverageGap[] =>
  goals.map((goal) => ({ text: `it never happened that ${goal}`, isFatal: false }));

/** Formats all gaps as one line. */
export const formatGaps = (gaps: readonly CoverageGap[]): string =>
  gaps.map(({ text }) => text).join('; ');

/** How many names of tables and fields are listed for one reason. */
const MAX_UNCOMPARED = 12;

/** The names of the tables and fields that were not compared, by reason. */
export function uncomparedIn({ uncompared = {} }: ExerciseCounts = {}): Record<string, string[]> {
  const byReason: Record<string, string[]> = {};
  for (const key of Object.keys(uncompared).sort()) {
    const [reason = '', ...name] = key.split('\n');
    byReason[reason] ??= [];
    byReason[reason].push(name.join('\n'));
  }
  return byReason;
}

const formatUncompared = (exercised: ExerciseCounts | undefined): readonly string[] =>
  Object.entries(uncomparedIn(exercised)).map(([reason, names]) => {
    const rest = names.length - MAX_UNCOMPARED;
    const more = rest > 0 ? ` and ${showCount(rest)} more; --json lists all` : '';
    return `Not compared (${reason}): ${names.slice(0, MAX_UNCOMPARED).join(', ')}${more}.`;
  });

export const notesIn = ({ notes }: ExerciseCounts = {}): readonly string[] => subjectsAtZero(notes);

/** The limits of the tool that a campaign has met. */
export const formatLimits = (exercised: ExerciseCounts | undefined): readonly string[] => [
  ...formatUncompared(exercised),
  ...notesIn(exercised).map((note) => `Note: ${note}.`),
];

/** The functions of the user's own files that ran in no behaviour, by file and line. */
export const functionsNeverRun = (exercised: ExerciseCounts = {}): readonly string[] =>
  subjectsAtZero(exercised.functions).sort(new Intl.Collator('en', { numeric: true }).compare);

/** Returns a heading and up to `max` functions that never ran, or no lines if all ran. */
export function formatNeverRun(
  exercised: ExerciseCounts | undefined,
  max: number,
): readonly string[] {
  const all = functionsNeverRun(exercised);
  if (all.length === 0) return [];
  return [
    `${plural(all.length, 'function')} of your own files never ran:`,
    ...all.slice(0, max),
    ...(all.length > max ? [`and ${showCount(all.length - max)} more; --json lists all`] : []),
  ];
}
