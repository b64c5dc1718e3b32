/**
 * # The statements and steps that explain a violation
 *
 * Dependencies between steps do not reach the other session of a race, because that one acts through the database. So
 * whole transactions are chosen: first those next to the violation, then those of requests and of lock waits, then the
 * rest as far as there is space. Polling, the setup of sessions, and what ended before the first request are left out.
 */
import type { BehaviourRecord, RecordedRefusal, RecordedStatement } from './record.ts';

/** How many statements are chosen, and up to how many the list is filled with those of background work. */
const [MAX_STATEMENTS, MAX_WITH_BACKGROUND] = [36, 16];
/** How many steps are chosen of clients, of changes of the specification, and of other causes. */
const [MAX_OF_CLIENTS, MAX_OF_SPEC, MAX_OF_CAUSES] = [24, 4, 5];
/** A transaction that is the same this many times is polling. */
const MIN_REPEATS = 3;
/** A statement is next to the violation within this many steps, each of which caused the next. */
const NEXT_TO = 3;

export interface Relevant {
  /** In their order. */
  readonly statements: readonly RecordedStatement[];
  /** The steps to show besides: requests and responses, observations, faults. */
  readonly steps: readonly number[];
  /** The last step that matters. */
  readonly end: number;
  /** How many statements up to that step are left out, by the reason. */
  readonly leftOut: { readonly setup: number; readonly polling: number; readonly other: number };
}

/** A transaction, or a statement outside of one. */
type Transaction = readonly RecordedStatement[];

const BEGINS = /^(?:begin|start transaction|multi|watch)\b/i;
const ENDS = /(?:^|; ?)(?:commit|rollback(?! to)|end|abort|exec|discard|unwatch)\b[^;]*$/i;

export function transactionsOf(statements: readonly RecordedStatement[]): readonly Transaction[] {
  const all: RecordedStatement[][] = [];
  const open = new Map<number, RecordedStatement[]>();
  for (const statement of statements) {
    const { connection, summary } = statement;
    const transaction = open.get(connection) ?? [];
    if (transaction.push(statement) === 1) all.push(transaction);
    if (BEGINS.test(summary)) open.set(connection, transaction);
    if (ENDS.test(summary)) open.delete(connection);
  }
  return all;
}

/** Transactions are of one kind if they differ only in times and generated identifiers. */
const kindOf = (transaction: Transaction): string =>
  transaction
    .map(({ summary, result }) => `${summary} ${result?.text}`)
    .join()
    .replace(/[\w:.+-]+/g, (word) => (word.length > 9 && /\d.*\d.*\d/.test(word) ? '#' : word));

export const stepsOf = ({ step, waits, result }: RecordedStatement): readonly number[] => [
  step,
  ...waits.map((wait) => wait.step),
  ...(result ? [result.step] : []),
];

/** The transactions that held a lock while another waited for it. */
function holdersIn(transactions: readonly Transaction[]): ReadonlySet<Transaction | undefined> {
  const waits = transactions.flat().flatMap((statement) => statement.waits);
  return new Set(
    waits
      .slice(-MAX_STATEMENTS)
      .flatMap(({ step, holders }) =>
        holders.map((holder) =>
          transactions.findLast(([first]) => first?.connection === holder && first.step <= step),
        ),
      ),
  );
}

/** The latest transaction that did the same as the violating one, as when a job is done twice. */
function twinIn(transactions: readonly Transaction[], step: number | undefined) {
  const textOf = (each: Transaction): string => each.map(({ summary }) => summary).join();
  const index = transactions.findLastIndex((each) => each.flatMap(stepsOf).includes(step ?? -1));
  const text = textOf(transactions[index] ?? []);
  return transactions.findLast((each, at) => at < index && textOf(each) === text);
}

interface Ranked {
  readonly transaction: Transaction;
  readonly rank: 'violation' | 'foreground' | 'background' | 'startup' | 'polling' | 'setup';
}

function ranked(
  transactions: readonly Transaction[],
  distances: ReadonlyMap<number, number>,
  refusal: RecordedRefusal | undefined,
): readonly Ranked[] {
  const twin = twinIn(transactions, refusal?.step);
  const firstRequest = transactions.flat().find(({ client }) => client !== undefined)?.step ?? 0;
  const holders = holdersIn(transactions);
  const kinds = transactions.map(kindOf);
  const counts = new Map<string | undefined, number>();
  for (const kind of kinds) counts.set(kind, (counts.get(kind) ?? 0) + 1);
  const lastOfKind = new Set(new Map(kinds.map((kind, index) => [kind, index])).values());
  return transactions.map((transaction, index) => {
    const repeats = counts.get(kinds[index]) ?? 0;
    const distance = transaction
      .flatMap(stepsOf)
      .reduce((min, step) => Math.min(min, distances.get(step) ?? min), Number.POSITIVE_INFINITY);
    const hasFailed = transaction.some(({ result }) => result?.outcome === 'error');
    const hasWaited = transaction.some(({ waits }) => waits.length > 0) || holders.has(transaction);
    const rank = (): Ranked['rank'] => {
      // Clients try commands that older servers refuse, so a failure alone does not make a setup matter.
      const isSuspect = hasWaited || (hasFailed && distance <= 1);
      if (transaction.every(({ isSetup }) => isSetup) && !isSuspect) return 'setup';
      if (distance <= NEXT_TO || transaction === twin) return 'violation';
      if (transaction.some(({ client }) => client !== undefined)) return 'foreground';
      const isEarly = transaction.flatMap(stepsOf).every((step) => step < firstRequest);
      if (isEarly && !hasWaited) return 'startup';
      if (repeats < MIN_REPEATS) return hasFailed || hasWaited ? 'foreground' : 'background';
      // Where progress fails to come, it matters what the programs keep doing instead.
      return refusal?.boundary === 'liveness' && lastOfKind.has(index) ? 'background' : 'polling';
    };
    return { transaction, rank: rank() };
  });
}

/** By rank, and then the latest first. Of a transaction that is too long, its first statement and its end. */
function choose(all: readonly Ranked[]): ReadonlySet<RecordedStatement> {
  const chosen = new Set<RecordedStatement>();
  for (const wanted of ['violation', 'foreground', 'background']) {
    const limit = wanted === 'background' ? MAX_WITH_BACKGROUND : MAX_STATEMENTS;
    for (const { transaction } of all.filter(({ rank }) => rank === wanted).reverse()) {
      const part = transaction.filter(
        (_, at) => at === 0 || transaction.length - at < MAX_STATEMENTS / 2,
      );
      if (chosen.size + part.length > limit) break;
      for (const statement of part) chosen.add(statement);
    }
  }
  return chosen;
}

/** What a step has sent to programs other than databases and clients, such as a request to another service. */
export function messagesOf(record: BehaviourRecord, index: number): readonly string[] {
  const { steps, packets, participants, connections = [] } = record;
  const isService = (who: number | string): who is number =>
    typeof who === 'number'
    && participants[who]?.kind === 'host'
    && !connections.some(({ server }) => server === who);
  return (steps[index]?.sent ?? [])
    .flatMap((packet) => packets[packet] ?? [])
    .flatMap(({ from, to, text }) =>
      isService(from) && isService(to) && !/^(?:FIN|RST|probe)$/.test(text)
        ? `sends ${text} to ${participants[to]?.name}`
        : [],
    );
}

/** The steps besides statements: see `Relevant.steps`. */
function otherSteps(
  record: BehaviourRecord,
  distances: ReadonlyMap<number, number>,
  statements: readonly RecordedStatement[],
  end: number,
): readonly number[] {
  const [first, shown] = [statements[0]?.step ?? 0, new Set(statements.flatMap(stepsOf))];
  const { steps, participants, initial } = record;
  const all = [...steps.keys()].slice(0, end + 1);
  const hasOutput = (index: number): boolean => (steps[index]?.output?.length ?? 0) > 0;
  const isOfClient = (index: number): boolean =>
    participants[steps[index]?.participant ?? -1]?.kind === 'client';
  const changes = all.filter((index) => {
    const { spec } = steps[index] ?? {};
    return spec !== undefined && spec.text !== (steps[index - 1]?.spec ?? initial).text;
  });
  const causes = [...distances]
    .filter(([step]) => step <= end && !isOfClient(step))
    .sort(([, a], [, b]) => a - b);
  const chosen = [
    ...causes.flatMap(([step, distance]) => (distance === 0 ? step : [])),
    ...causes
      .filter(([step, distance]) => distance > 0 && step >= first)
      .flatMap(([step]) => (hasOutput(step) || messagesOf(record, step).length > 0 ? step : []))
      .slice(0, MAX_OF_CAUSES),
    ...all.filter((index) => isOfClient(index) && hasOutput(index)).slice(-MAX_OF_CLIENTS),
    ...changes.filter((step) => shown.has(step)),
    ...changes.filter((step) => step < first).slice(-1),
    ...changes.filter((step) => step >= first).slice(-MAX_OF_SPEC),
  ];
  return [...new Set(chosen)].sort((a, b) => a - b);
}

/** `distances` say how far each step is from the violation by dependencies. Undefined if no statement matters. */
export function relevantStatements(
  record: BehaviourRecord,
  distances: ReadonlyMap<number, number>,
): Relevant | undefined {
  const { statements: all = [], refusal, steps } = record;
  const causes = refusal?.dependsOn?.flatMap((each) => each.steps) ?? [];
  const end = Math.max(refusal?.step ?? steps.length - 1, ...causes);
  const before = all.filter(({ step }) => step <= end);
  const transactions = ranked(transactionsOf(before), distances, refusal);
  const chosen = choose(transactions);
  const statements = before.filter((statement) => chosen.has(statement));
  if (statements.length === 0) return undefined;
  const countOf = (wanted: Ranked['rank']): number =>
    transactions.flatMap(({ rank, transaction }) => (rank === wanted ? transaction : [])).length;
  const [setup, polling] = [countOf('setup'), countOf('polling')];
  return {
    ...{ statements, end, steps: otherSteps(record, distances, statements, end) },
    leftOut: { setup, polling, other: before.length - statements.length - setup - polling },
  };
}
