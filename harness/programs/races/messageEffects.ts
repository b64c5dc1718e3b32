/**
 * # Turns the messages that are not HTTP calls into tables, one for each destination
 *
 * Some destinations get other messages than in a serial run even from a correct program, such as heartbeats. They are
 * listed as omitted instead. If they get more messages, that is still a violation.
 */
import type { DatabaseKind } from '../databases/definitions.ts';
import { MAX_TABLE_ROWS, TOO_LARGE_REASON } from '../databases/wire/contents.ts';
import { groupBy } from '../statements.ts';
import type { ProgramStep, RecordedEffects, SentMessage } from '../worldMessages.ts';
import type { EffectTable, PartialEffects } from './effects.ts';
import { publicationsIn } from './publications.ts';

/**
 * Returns the steps of the requests and all that they have led to. A timer counts only if it leads to a response. Others
 * may send heartbeats, or one message for several requests.
 */
function workOf(requestSteps: readonly number[], steps: readonly ProgramStep[]): Set<number> {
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
  for (const [name, group] of groupBy(all, (each) => each.name)) {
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
