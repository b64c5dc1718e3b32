/**
 * # What a campaign of programs has not checked
 *
 * Programs that never start, or calls that always throw, violate no specification. So each behaviour counts what it
 * has exercised, and the sums show the gaps. The counts are plain data: they are added up over threads and workers.
 */
import { plural, showCount } from '../../../impl/commandLine/counts.ts';

/** By table and by subject. */
export type Exercised = Partial<Record<ExercisedTable, Record<string, number>>>;

type ExercisedTable =
  /** By the sentence that reports it: a gap for as long as its count is 0. One of `required` fails the campaign. */
  | 'required'
  | 'expected'
  /** By program: in how many behaviours it ran and died, the same for those without faults, and in how many it did work. */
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
  /** By program, for database servers only: 1 or more. */
  | 'servers'
  /** By query: how often it had a new result, and how often it could not be evaluated. */
  | 'results'
  | 'skipped'
  /** By {@link errorKey}. */
  | 'errors'
  /** By `file:line:column name`: 0 for a function that never ran. */
  | 'functions';

/** Adds to the count of a subject. An amount of 0 makes the subject known. */
export type Count = (table: ExercisedTable, subject: string, amount: number | boolean) => void;

export interface Gap {
  readonly text: string;
  /** Whether chance cannot explain it. Then the campaign is not green. */
  readonly isFatal: boolean;
}

/** `subject` is a program, a query, a kind of request, or a sentence of `required` or `expected`. */
export const errorKey = (subject: string, error: string): string => `${subject}\n${error}`;

/** Further subjects of a table are dropped. */
const MAX_SUBJECTS = 50_000;
const MAX_ERRORS = 1_000;

export function addExercised(into: Exercised, from: Exercised): Exercised {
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

const zeros = (counts: Readonly<Record<string, number>> = {}): string[] =>
  Object.keys(counts).filter((subject) => counts[subject] === 0);

const fatalFirst = (a: Gap, b: Gap): number => Number(b.isFatal) - Number(a.isFatal);

/** How many programs that die, how many kinds of requests, and how many queries are named. */
const MAX_NAMED = 3;

function firstOf(gaps: readonly Gap[], what: string): readonly Gap[] {
  if (gaps.length <= MAX_NAMED) return gaps;
  const text = `${showCount(gaps.length - MAX_NAMED)} more ${what}`;
  return [...gaps.toSorted(fatalFirst).slice(0, MAX_NAMED), { text, isFatal: false }];
}

function idleFaults({ faults }: Exercised): readonly Gap[] {
  const kinds = zeros(faults);
  const text = `the ${kinds.length > 1 ? 'faults' : 'fault'} ${kinds.join(', ')} never took effect`;
  return kinds.length === 0 ? [] : [{ text, isFatal: false }];
}

const sentences = (exercised: Exercised, table: 'required' | 'expected'): readonly Gap[] =>
  zeros(exercised[table]).map((sentence) => {
    const error = commonestError(exercised, sentence);
    const text = error === undefined ? sentence : `${sentence} (${error})`;
    return { text, isFatal: table === 'required' };
  });

/** The fatal ones come first. */
export const gapsIn = (exercised: Exercised = {}): readonly Gap[] =>
  [
    ...sentences(exercised, 'required'),
    ...firstOf(dyingPrograms(exercised), 'died'),
    ...firstOf(failingCalls(exercised), 'got no reply'),
    ...firstOf(failingQueries(exercised), 'could not be evaluated'),
    ...idleFaults(exercised),
    ...sentences(exercised, 'expected'),
  ].sort(fatalFirst);

function commonestError({ errors = {} }: Exercised, subject: string): string | undefined {
  const prefix = errorKey(subject, '');
  const [first] = Object.entries(errors)
    .filter(([key]) => key.startsWith(prefix))
    .sort(([, a], [, b]) => b - a);
  return first?.[0].slice(prefix.length);
}

/** A fault may keep a program from reaching the line at which it dies, so this share of behaviours counts as all. */
const NEARLY_ALL = 0.9;

function dyingPrograms(exercised: Exercised): readonly Gap[] {
  const { ran = {}, died = {}, ranWithoutFaults, diedWithoutFaults, worked, servers } = exercised;
  return Object.entries(ran).flatMap(([program, runs]) => {
    const [deaths = 0, faultless = 0] = [died[program], ranWithoutFaults?.[program]];
    const needsNoFault = faultless > 0 && diedWithoutFaults?.[program] === faultless;
    if (deaths < NEARLY_ALL * runs && !needsNoFault) return [];
    const how = `${showCount(deaths)} of ${plural(runs, 'behaviour')}${needsNoFault ? ', also without faults' : ''}`;
    const text = `${program} died in ${how} (it ${commonestError(exercised, program) ?? 'fails'})`;
    // A program may be meant to die and start again. A database server never is.
    return {
      text,
      isFatal: Boolean(servers?.[program]) || (deaths === runs && !worked?.[program]),
    };
  });
}

/** So many calls of a kind must have thrown without any fault before that fails a campaign. */
const MIN_THROWN = 5;

function failingCalls(exercised: Exercised): readonly Gap[] {
  const { calls = {}, replies, threwWithoutFaults = {} } = exercised;
  const kinds = zeros(replies).sort((a, b) => (calls[b] ?? 0) - (calls[a] ?? 0));
  return kinds.map((kind) => {
    const error = commonestError(exercised, kind);
    const why = error === undefined ? 'no reply came in time' : `\`call\` threw ${error}`;
    const text = `the request ${kind} got no reply in ${plural(calls[kind] ?? 0, 'call')} (${why})`;
    return { text, isFatal: (threwWithoutFaults[kind] ?? 0) >= MIN_THROWN };
  });
}

function failingQueries(exercised: Exercised): readonly Gap[] {
  const { results = {}, skipped } = exercised;
  return Object.entries(results).flatMap(([query, count]): Gap[] => {
    const times = skipped?.[query] ?? 0;
    if (count > 0 && times === 0) return [];
    const why = commonestError(exercised, query) ?? 'its server never listened';
    if (count === 0) return [{ text: `${query} was never evaluated (${why})`, isFatal: true }];
    const text = `${query} was skipped ${plural(times, 'time')} (${why}), so some states and changes were not checked`;
    return [{ text, isFatal: false }];
  });
}

/** Coverage goals that were missed, among them the names that were never observed. */
export const missedGoals = (goals: readonly string[]): readonly Gap[] =>
  goals.map((goal) => ({ text: `it never happened that ${goal}`, isFatal: false }));

/** All gaps in one line. */
export const formatGaps = (gaps: readonly Gap[]): string => gaps.map(({ text }) => text).join('; ');

/** The functions of the user's own files that ran in no behaviour, by file and line. */
export const functionsNeverRun = (exercised: Exercised = {}): readonly string[] =>
  zeros(exercised.functions).sort(new Intl.Collator('en', { numeric: true }).compare);

/** A heading and at most `max` of these functions; no line if there are none. */
export function formatNeverRun(exercised: Exercised | undefined, max: number): readonly string[] {
  const all = functionsNeverRun(exercised);
  if (all.length === 0) return [];
  return [
    `${plural(all.length, 'function')} of your own files never ran:`,
    ...all.slice(0, max),
    ...(all.length > max ? [`and ${showCount(all.length - max)} more; --json lists all`] : []),
  ];
}
