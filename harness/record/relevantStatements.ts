/**
 * # The statements and steps that explain a violation
 *
 * Step dependencies do not reach the other session of a race, because it acts through the database. So entire
 * transactions are selected: first those near the violation, then those that serve requests or take part in lock waits,
 * then others while there is space. Polling, session setup and work that ended before the first request are omitted.
 * If the requests' own statements are too many, those that conflict are selected instead.
 */
import { beginsTransaction, endsTransaction } from './accesses.ts';
import { conflictingStatements } from './conflicts.ts';
import type { BehaviourRecord, RecordedStatement, RecordedViolation } from './record.ts';

/** The limit on selected statements. */
const MAX_STATEMENTS = 36;
/** The size up to which the list is padded with background work. */
const MAX_WITH_BACKGROUND = 16;
/** Limits on the selected client steps, specification changes and other causes. */
const MAX_CLIENT_STEPS = 24;
const MAX_SPEC_STEPS = 4;
const MAX_CAUSE_STEPS = 5;
/** A transaction that repeats this many times counts as polling. */
const MIN_REPEATS = 3;
/** A statement is near the violation if a causal chain of at most this many steps connects them. */
const MAX_NEAR_DISTANCE = 3;

export interface StatementSelection {
  /** In the order in which they were received. */
  readonly statements: readonly RecordedStatement[];
  /** Additional steps to show: requests and responses, observations, faults. */
  readonly steps: readonly number[];
  /** The last relevant step. */
  readonly end: number;
  /** The number of omitted statements up to `end`, by reason. */
  readonly omitted: { readonly setup: number; readonly polling: number; readonly other: number };
  readonly isByConflict: boolean;
}

/** A transaction, or a statement outside of one. */
type Transaction = readonly RecordedStatement[];

export function transactionsOf(statements: readonly RecordedStatement[]): readonly Transaction[] {
  const all: RecordedStatement[][] = [];
  const open = new Map<number, RecordedStatement[]>();
  for (const statement of statements) {
    const { connection, summary } = statement;
    const transaction = open.get(connection) ?? [];
    if (transaction.push(statement) === 1) all.push(transaction);
    if (beginsTransaction(summary)) open.set(connection, transaction);
    if (endsTransaction(summary)) open.delete(connection);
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
function lockHolders(transactions: readonly Transaction[]): ReadonlySet<Transaction | undefined> {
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
function findDuplicate(transactions: readonly Transaction[], step: number | undefined) {
  const textOf = (each: Transaction): string => each.map(({ summary }) => summary).join();
  const index = transactions.findLastIndex((each) => each.flatMap(stepsOf).includes(step ?? -1));
  const text = textOf(transactions[index] ?? []);
  return transactions.findLast((each, position) => position < index && textOf(each) === text);
}

interface RankedTransaction {
  readonly transaction: Transaction;
  readonly rank: 'violation' | 'foreground' | 'background' | 'startup' | 'polling' | 'setup';
}

function rankTransactions(
  transactions: readonly Transaction[],
  distances: ReadonlyMap<number, number>,
  violation: RecordedViolation | undefined,
): readonly RankedTransaction[] {
  const duplicate = findDuplicate(transactions, violation?.step);
  const firstRequest = transactions.flat().find(({ client }) => client !== undefined)?.step ?? 0;
  const holders = lockHolders(transactions);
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
    const rank = (): RankedTransaction['rank'] => {
      // Clients try commands that older servers reject, so a failure alone does not make setup relevant.
      const isSuspect = hasWaited || (hasFailed && distance <= 1);
      if (transaction.every(({ isSetup }) => isSetup) && !isSuspect) return 'setup';
      if (distance <= MAX_NEAR_DISTANCE || transaction === duplicate) return 'violation';
      if (transaction.some(({ client }) => client !== undefined)) return 'foreground';
      const isEarly = transaction.flatMap(stepsOf).every((step) => step < firstRequest);
      if (isEarly && !hasWaited) return 'startup';
      if (repeats < MIN_REPEATS) return hasFailed || hasWaited ? 'foreground' : 'background';
      // In a liveness violation, the work that the programs keep repeating is relevant.
      return violation?.boundary === 'liveness' && lastOfKind.has(index) ? 'background' : 'polling';
    };
    return { transaction, rank: rank() };
  });
}

/** Selects by rank, latest first. A long transaction is cut to its first statement and its tail. */
function selectStatements(all: readonly RankedTransaction[]): ReadonlySet<RecordedStatement> {
  const selected = new Set<RecordedStatement>();
  for (const wanted of ['violation', 'foreground', 'background']) {
    const limit = wanted === 'background' ? MAX_WITH_BACKGROUND : MAX_STATEMENTS;
    for (const { transaction } of all.filter(({ rank }) => rank === wanted).reverse()) {
      const part = transaction.filter(
        (_, position) => position === 0 || transaction.length - position < MAX_STATEMENTS / 2,
      );
      if (selected.size + part.length > limit) break;
      for (const statement of part) selected.add(statement);
    }
  }
  return selected;
}

/**
 * Selects the conflicting statements. Returns `undefined` for a liveness violation, or if all candidates fit. In a race
 * between requests (`differing`), background transactions are candidates too, because a library may have lost track of
 * which request sent them. `firstCause` is then the step that sent the first racing request.
 */
function selectByConflict(
  record: BehaviourRecord,
  all: readonly RankedTransaction[],
  firstCause: number,
): ReadonlySet<RecordedStatement> | undefined {
  const { boundary, differing } = record.violation ?? {};
  const ranks = ['violation', 'foreground', ...(differing ? ['background', 'startup'] : [])];
  const ranked = all.flatMap(({ rank, transaction }) =>
    ranks.includes(rank) ? [transaction] : [],
  );
  const limit =
    differing && all.some(({ rank }) => rank === 'background')
      ? MAX_WITH_BACKGROUND
      : MAX_STATEMENTS;
  if (boundary === 'liveness' || ranked.flat().length <= limit) return undefined;
  const candidates = ranked.filter(
    (each) => !differing || each.some(({ step }) => step > firstCause),
  );
  return conflictingStatements(record, candidates, MAX_STATEMENTS);
}

/** Describes a step's messages to programs other than databases and clients, such as a request to another service. */
export function messagesOf(record: BehaviourRecord, index: number): readonly string[] {
  const { steps, packets, participants, connections = [] } = record;
  const isService = (participant: number | string): participant is number =>
    typeof participant === 'number'
    && participants[participant]?.kind === 'host'
    && !connections.some(({ server }) => server === participant);
  return (steps[index]?.sent ?? [])
    .flatMap((packet) => packets[packet] ?? [])
    .flatMap(({ from, to, text }) =>
      isService(from) && isService(to) && !/^(?:FIN|RST|probe)$/.test(text)
        ? `sends ${text} to ${participants[to]?.name}`
        : [],
    );
}

/** Computes `StatementSelection.steps`. */
function otherSteps(
  record: BehaviourRecord,
  distances: ReadonlyMap<number, number>,
  statements: readonly RecordedStatement[],
  end: number,
): readonly number[] {
  const first = statements[0]?.step ?? 0;
  const shown = new Set(statements.flatMap(stepsOf));
  const { steps, participants, initial } = record;
  const all = [...steps.keys()].slice(0, end + 1);
  const hasOutput = (index: number): boolean => (steps[index]?.output?.length ?? 0) > 0;
  const isClientStep = (index: number): boolean =>
    participants[steps[index]?.participant ?? -1]?.kind === 'client';
  const changes = all.filter((index) => {
    const { spec } = steps[index] ?? {};
    return spec !== undefined && spec.text !== (steps[index - 1]?.spec ?? initial).text;
  });
  const causes = [...distances]
    .filter(([step]) => step <= end && !isClientStep(step))
    .sort(([, a], [, b]) => a - b);
  const selected = [
    ...causes.flatMap(([step, distance]) => (distance === 0 ? step : [])),
    ...causes
      .filter(([step, distance]) => distance > 0 && step >= first)
      .flatMap(([step]) => (hasOutput(step) || messagesOf(record, step).length > 0 ? step : []))
      .slice(0, MAX_CAUSE_STEPS),
    ...all.filter((index) => isClientStep(index) && hasOutput(index)).slice(-MAX_CLIENT_STEPS),
    ...changes.filter((step) => shown.has(step)),
    ...changes.filter((step) => step < first).slice(-1),
    ...changes.filter((step) => step >= first).slice(-MAX_SPEC_STEPS),
  ];
  return [...new Set(selected)].sort((a, b) => a - b);
}

/**
 * `distances` holds each step's dependency distance from the violation. Returns `undefined` if no statement is
 * relevant.
 */
export function relevantStatements(
  record: BehaviourRecord,
  distances: ReadonlyMap<number, number>,
): StatementSelection | undefined {
  const { statements: all = [], violation, steps } = record;
  const causes = violation?.dependsOn?.flatMap((each) => each.steps) ?? [];
  const end = Math.max(violation?.step ?? steps.length - 1, ...causes);
  const before = all.filter(({ step }) => step <= end);
  const transactions = rankTransactions(transactionsOf(before), distances, violation);
  const conflicting = selectByConflict(record, transactions, Math.min(...causes));
  const selected = conflicting?.size ? conflicting : selectStatements(transactions);
  const statements = before.filter((statement) => selected.has(statement));
  if (statements.length === 0) return undefined;
  const countOf = (wanted: RankedTransaction['rank']): number =>
    transactions.flatMap(({ rank, transaction }) => (rank === wanted ? transaction : [])).length;
  const setup = countOf('setup');
  const polling = countOf('polling');
  return {
    statements,
    end,
    steps: otherSteps(record, distances, statements, end),
    omitted: { setup, polling, other: before.length - statements.length - setup - polling },
    isByConflict: selected === conflicting,
  };
}
