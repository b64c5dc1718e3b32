/**
 * # The order of a step's IO
 *
 * A host performs several operations in one step: it receives, reads its clock, and sends. The step still counts as
 * atomic, because the operations occur in this order: first it receives packets, then it reads the clock at most once,
 * then it sends. In this order, each operation can be moved past the operations of other hosts, until the operations of
 * one step are contiguous.
 *
 *     Legal  ≜  R* (C | T)? S*
 *
 * A receive that finds no packet (T) depends on the current time, just as a clock does, so it counts as a clock read
 * (C).
 *
 * Follows `LIoOpSeqCompatibleWithReduction` in `Common/Framework/Environment.s.dfy` of IronFleet.
 */

/** R received a packet, C read the clock, T found nothing to receive, S sent a packet. */
export type IoOperation = 'R' | 'C' | 'T' | 'S';

/** The stage of a step, by its last operation. It begins with receiving. */
export type IoStage = 'receiving' | 'timed' | 'sending';

export const FIRST_STAGE: IoStage = 'receiving';

/** Returns the stage after an operation, or `undefined` if the operation is out of order. */
export function afterOperation(stage: IoStage, operation: IoOperation): IoStage | undefined {
  switch (operation) {
    case 'R':
      return stage === 'receiving' ? 'receiving' : undefined;
    case 'C':
    case 'T':
      return stage === 'receiving' ? 'timed' : undefined;
    case 'S':
      return 'sending';
  }
}

/** Whether a step may do these operations in this order. */
export function isLegalOrder(operations: Iterable<IoOperation>): boolean {
  let stage: IoStage | undefined = FIRST_STAGE;
  for (const operation of operations) {
    stage = afterOperation(stage, operation);
    if (stage === undefined) return false;
  }
  return true;
}
