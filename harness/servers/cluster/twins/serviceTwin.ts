/**
 * # A copy of a replica's service, rebuilt from its snapshot
 *
 * A snapshot can have the right entries and still lose what is derived from them, such as an index or a used budget.
 * So the copy executes the requests that followed the snapshot, and must end with the same replies and the same state.
 * The chunks are read only after the original has executed these requests, which must not change them.
 */
import type { Service, ServiceClass } from '../../../../impl/apps/service.ts';
import {
  deserializeInSteps,
  restoreFrom,
  runToCompletion,
  snapshotOf,
} from '../../../../impl/apps/snapshots.ts';
import type { StepOutput } from '../../../programs/worldMessages.ts';
import { printable } from './hostTwin.ts';

const REQUESTS_PER_ROUND = 12;
const SHOWN_BYTES = 60;

const CLAUSE = 'a service that is rebuilt from its snapshot behaves like the original';

interface Round {
  readonly original: Service;
  readonly calls: (readonly [request: Uint8Array, reply: Uint8Array])[];
  rebuild(): Service;
}

export class Twin {
  readonly #report: (output: StepOutput) => void;
  #round: Round | undefined;
  #rounds = 0;

  constructor(report: (output: StepOutput) => void) {
    this.#report = report;
  }

  /** Called after the original has executed a request. */
  onExecuted(
    service: ServiceClass,
    original: Service,
    request: Uint8Array,
    reply: Uint8Array,
  ): void {
    const round = this.#round;
    if (round?.original === original) {
      if (round.calls.push([Buffer.from(request), Buffer.from(reply)]) < REQUESTS_PER_ROUND) return;
      const detail = differencesOf(round);
      if (detail.length > 0) this.#report({ type: 'violation', clause: CLAUSE, detail });
      else if (this.#rounds === 2)
        this.#report({ type: 'note', text: 'agrees with its rebuilt copy' });
    }
    this.#round = this.#begin(service, original);
  }

  /** Alternates between the chunks that a replica saves and the state that it sends to another. */
  #begin(service: ServiceClass, original: Service): Round {
    if (this.#rounds++ % 2 === 0) {
      const state = original.serialize();
      return {
        original,
        calls: [],
        rebuild: () => runToCompletion(deserializeInSteps(service, state)),
      };
    }
    const chunks = snapshotOf(original);
    return {
      original,
      calls: [],
      rebuild: () => restoreFrom(service, { [Symbol.iterator]: () => chunks }),
    };
  }
}

function differencesOf({ original, calls, rebuild }: Round): readonly string[] {
  try {
    const copy = rebuild();
    for (const [request, reply] of calls) {
      const lines = compare(`The replies to ${show(request)}`, reply, copy.handleRequest(request));
      if (lines.length > 0) return lines;
    }
    if (copy.usedBytes !== original.usedBytes)
      return [
        `The original uses ${original.usedBytes} bytes of its budget, and the copy ${copy.usedBytes}.`,
      ];
    return compare('The states', original.serialize(), copy.serialize());
  } catch (error) {
    return [`The copy fails with ${error}`];
  }
}

function compare(subject: string, original: Uint8Array, copy: Uint8Array): readonly string[] {
  if (Buffer.compare(original, copy) === 0) return [];
  let offset = 0;
  while (original[offset] === copy[offset]) offset++;
  const from = Math.max(0, offset - SHOWN_BYTES / 2);
  return [
    `${subject} differ at byte ${offset}:`,
    `original  ${show(original.subarray(from))}`,
    `copy      ${show(copy.subarray(from))}`,
  ];
}

const show = (bytes: Uint8Array): string =>
  printable(Buffer.from(bytes.subarray(0, SHOWN_BYTES)).toString('latin1'));
