/**
 * # What `orderSearch.ts` needs to know of a run
 *
 * A *choice* is a point at which `../world/gate.ts` picks the request that continues. Two choices *conflict* if they
 * access the same table or program, and at least one of them writes.
 */

import { z } from '../../../impl/zod.ts';
import { accessOf } from '../../record/accesses.ts';
import type { ProgramsRun } from '../programSystem.ts';
import type { GateChoice, MachineConfig, ProgramStep } from '../worldMessages.ts';
import { RequestChecker } from './requestChecker.ts';

const index = z.int().min(0);

/** Feedback is validated, since it may come from a worker on another machine. See also `GateReport`. */
export const ORDER_FEEDBACK = z.object({
  choices: z.array(
    z.object({
      alternatives: z.array(index),
      request: index,
      /** The requests with a later choice that conflicts with this one. */
      conflicts: z.array(index),
      /** The program that would continue now, if it is not a database server and has begun its work. */
      program: z.string().optional(),
    }),
  ),
  sleeps: z.array(z.number().min(0)),
  isTruncated: z.boolean(),
  hasLateWork: z.boolean().default(false),
  unordered: z.array(z.string().max(200)).max(100),
  /** Whether a request of `concurrent` has succeeded. An incomplete run reports only this. */
  hasSuccess: z.boolean(),
  /** How long the first request took, unless it got no response or a server error. */
  responseMs: z.number().min(0).optional(),
});

export type OrderFeedback = z.infer<typeof ORDER_FEEDBACK>;

/** Maps each accessed table to true if it is written. A machine's name stands for all of that machine's state. */
type Accesses = Map<string, boolean>;

function addAccesses(into: Accesses, from: Iterable<readonly [string, boolean]>): void {
  for (const [name, writes] of from) into.set(name, writes || into.get(name) === true);
}

/** A commit counts as all accesses of its transaction, since it publishes them and releases their locks. */
function accessesByChoice(
  choices: readonly GateChoice[],
  steps: readonly ProgramStep[],
  machines: readonly MachineConfig[],
): readonly Accesses[] {
  const transactions = new Map<string, Accesses>();
  let previous: Accesses = new Map();
  return choices.map(({ step, kind, receiver }, at) => {
    const accesses: Accesses = new Map(kind === 'flush' ? previous : []);
    if (kind === 'wait') accesses.set(receiver, true);
    for (const { program, connection, output } of steps.slice(step, choices[at + 1]?.step)) {
      const isRedis = machines.find(({ name }) => name === program)?.database?.kind === 'redis';
      const session = `${program} ${connection?.number}`;
      for (const each of output) {
        if (each.type === 'request') accesses.set(program, true);
        if (each.type !== 'wire' || each.event.type !== 'statement') continue;
        const { tables, writes, boundary } = accessOf(each.event.text, isRedis);
        for (const table of tables) addAccesses(accesses, [[`${program}.${table}`, writes]]);
        if (boundary === 'begin') transactions.set(session, new Map());
        addAccesses(transactions.get(session) ?? new Map(), accesses);
        if (boundary !== 'end') continue;
        addAccesses(accesses, transactions.get(session) ?? []);
        transactions.delete(session);
      }
    }
    previous = accesses;
    return accesses;
  });
}

export function feedbackOf(run: ProgramsRun): Partial<OrderFeedback> | undefined {
  const { gate, checker } = run;
  const { machines } = run.worldConfig;
  if (!(checker instanceof RequestChecker)) return undefined;
  const { hasSuccess } = checker;
  if (!checker.isComplete) return { hasSuccess };
  const { choices = [], sleeps = [], isTruncated = false, unordered = [] } = gate ?? {};
  const { steps } = checker;
  const accesses = accessesByChoice(choices, steps.slice(0, checker.contentsStep), machines);
  // By request: what it accesses after the current choice. The choices are visited from last to first.
  const later = new Map<number, Accesses>();
  const reversed = [...choices.entries()]
    .reverse()
    .map(([at, { alternatives, request, kind, receiver }]) => {
      const own = [...(accesses[at] ?? [])];
      const conflicts = [...later].flatMap(([other, theirs]) =>
        own.some(([name, writes]) => theirs.has(name) && (writes || theirs.get(name))) ? other : [],
      );
      const all = later.get(request) ?? new Map();
      addAccesses(all, own);
      later.set(request, all);
      const isProgram =
        kind !== 'request' && !machines.find(({ name }) => name === receiver)?.database;
      return {
        alternatives: [...alternatives],
        request,
        conflicts,
        ...(isProgram && { program: receiver }),
      };
    });
  const [first] = checker.exchanges('concurrent');
  const timeOf = (step: number): number => steps[step]?.time ?? 0;
  return {
    choices: reversed.reverse(),
    sleeps: [...sleeps],
    isTruncated,
    hasSuccess,
    hasLateWork: checker.hasLateWork(gate),
    unordered: unordered.slice(0, 100),
    ...(first?.reply
      && first.reply.status < 500 && {
        responseMs: timeOf(first.endStep) - timeOf(first.startStep),
      }),
  };
}
