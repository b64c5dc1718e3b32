/**
 * # Turns the messages that are not HTTP calls into tables, one for each destination
 *
 * The messages are mails, publications and the like, sent since the first concurrent request. A *table* has one row for
 * each message, and must equal that of a serial run. Where even a correct program varies, as with heartbeats, the
 * destination is `omitted`. `serialCheck.ts` still reports it if its `messageCounts` exceed those of the serial runs.
 */
import type { DatabaseKind } from '../databases/definitions.ts';
import { MAX_TABLE_ROWS, TOO_LARGE_REASON } from '../databases/wire/contents.ts';
import type { ProgramStep, RecordedEffects, SentMessage } from '../worldMessages.ts';
import type { EffectTable, PartialEffects } from './effects.ts';
import { publicationsIn } from './publications.ts';

/**
 * Returns the steps of the requests and all steps that they caused. It leaves out timers that lead to no response, and
 * the steps that those cause: such a timer may send heartbeats, or one message for several requests.
 */
function workOf(requestSteps: readonly number[], steps: readonly ProgramStep[]): Set<number> {
  // The steps from which a chain of causes leads to a response.
  const awaited = new Set<number | undefined>();
  for (const [index, { cause, output }] of [...steps.entries()].reverse())
    if (awaited.has(index) || output.some(({ type }) => type === 'reply')) awaited.add(cause);
  const work = new Set(requestSteps);
  for (const [index, { cause, action }] of steps.entries()) {
    const isBackground = action === 'timer' && !awaited.has(index);
    if (cause !== undefined && work.has(cause) && !isBackground) work.add(index);
  }
  return work;
}

/** A connection in an unknown protocol counts its writes. Any other message counts 1, or 0 if it is omitted. */
const countOf = ({ writes, omissionReason }: SentMessage): number =>
  writes ?? Number(omissionReason === undefined);

export function messageEffectsOf(
  recorded: RecordedEffects | undefined,
  steps: readonly ProgramStep[],
  kindOf: (server: string) => DatabaseKind | undefined,
): PartialEffects {
  const { requestSteps = [], messages = [] } = recorded ?? {};
  const [start = steps.length] = requestSteps;
  const requested = workOf(requestSteps, steps);
  const hasCrash = steps.some(({ fault }) => fault);
  const reasonOf = ({ omissionReason, step, isLossy }: SentMessage): string | undefined => {
    if (omissionReason !== undefined) return omissionReason;
    if (hasCrash && isLossy) return 'after a crash';
    return step === undefined || requested.has(step) ? undefined : 'sent in the background';
  };
  const all = [...messages, ...publicationsIn(steps, kindOf)].filter(
    ({ step = start }) => step >= start,
  );
  const tables: EffectTable[] = [];
  const omitted = [...(recorded?.omitted ?? [])];
  const messageCounts = new Map<string, number>();
  for (const [name, group] of Map.groupBy(all, (each) => each.name)) {
    const count = group.reduce((sum, each) => sum + countOf(each), 0);
    if (!hasCrash) messageCounts.set(name, count);
    const reason =
      group.length > MAX_TABLE_ROWS ? TOO_LARGE_REASON : group.map(reasonOf).find(Boolean);
    if (reason === undefined) {
      tables.push({ name, kind: 'calls', rows: JSON.stringify(group.map(({ row = {} }) => row)) });
      omitted.push({ name: `bodies of ${name}`, reason: 'only counted' });
    } else omitted.push({ name, reason });
  }
  return { tables, omitted, messageCounts };
}
