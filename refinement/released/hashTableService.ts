/**
 * # The hash table for programs written for version 0.2
 *
 * The path `spec/sht/service` resolves here. This is the specification, with the argument that `replyWasExecuted` had in
 * that version.
 */
import type { Packet } from '../../spec/framework/environment.ts';
import type { Verdict } from '../../spec/framework/verdict.ts';
import * as service from '../../spec/sht/service.ts';
import { onlyRow } from '../framework/onlyRow.ts';

export * from '../../spec/sht/service.ts';

/**
 * As in the specification; `position` is the index of the reply's row in the log, if it is known.
 */
export const replyWasExecuted = (
  packet: Packet<service.ReplyMessage>,
  s: service.State,
  position?: number,
): Verdict =>
  service.replyWasExecuted(
    packet,
    position === undefined ? s : { ...s, executed: onlyRow(s.executed, position) },
  );
