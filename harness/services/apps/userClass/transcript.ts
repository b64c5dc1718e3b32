/** # What one instance of a service returns for a sequence of events */
import { inspect } from 'node:util';
import { deserialize } from 'node:v8';
import type { Service } from '../../../../impl/apps/service.ts';
import { asTextOrBytes } from '../../../../refinement/apps/decoded.ts';
import { ofBytes } from '../../../../refinement/framework/byteStrings.ts';
import type { Bytes } from '../../../../spec/framework/bytes.ts';
import { ClassViolation, type GuardedClass } from './guardedClass.ts';
import type { Rule } from './rules.ts';

/** A request, or a point at which a replica may restart from a snapshot. */
export type ClassEvent =
  | { readonly type: 'ask'; readonly request: Uint8Array; readonly isMalformed?: boolean }
  | { readonly type: 'restore' };

export type Sequence = readonly ClassEvent[];

export interface Output {
  readonly step: number;
  readonly kind: 'reply' | 'state' | 'usedBytes' | 'minCachedReplies';
  readonly bytes: Bytes;
}

/** The replies, and then the final state. */
export type Transcript = readonly Output[];

/** How a run differs from that of a replica which only executes requests. */
export interface Variation {
  start?(): Service;
  handle?(service: Service, request: Uint8Array): Bytes;
  /** Returns the instance that continues after a `restore` event. */
  restart?(service: Service): Service;
}

export function transcriptOf(
  subject: GuardedClass,
  events: Sequence,
  { start, handle, restart }: Variation = {},
): Transcript {
  subject.step = 0;
  let service = start?.() ?? subject.initialize();
  const outputs: Output[] = [];
  const add = (kind: Output['kind'], bytes: Bytes) =>
    outputs.push({ step: subject.step, kind, bytes });
  for (const event of events) {
    subject.step++;
    if (event.type === 'restore') service = restart?.(service) ?? service;
    else add('reply', handle?.(service, event.request) ?? subject.handle(service, event.request));
  }
  add('state', subject.serialize(service));
  add('usedBytes', String(service.usedBytes));
  add('minCachedReplies', String(service.minCachedReplies));
  return outputs;
}

/** A violation replaces the reply, so that the transcripts differ there. */
export function transcriptOrViolation(subject: GuardedClass, events: Sequence): Transcript {
  try {
    return transcriptOf(subject, events);
  } catch (error) {
    if (!(error instanceof ClassViolation)) throw error;
    const { step } = subject;
    const before =
      step === 0 ? [] : repliesIn(transcriptOrViolation(subject, events.slice(0, step - 1)));
    return [...before, { step, kind: 'reply', bytes: error.evidence.cause ?? error.clause }];
  }
}

export const repliesIn = (transcript: Transcript): Transcript =>
  transcript.filter(({ kind }) => kind === 'reply');

export const stateIn = (transcript: Transcript): Bytes =>
  transcript.find(({ kind }) => kind === 'state')?.bytes ?? '';

/** Returns the first expected output that differs. */
export const firstMismatch = (expected: Transcript, actual: Transcript): Output | undefined =>
  expected.find(({ bytes }, index) => bytes !== actual[index]?.bytes);

/** Throws a violation of the rule unless `actual` begins with `expected`. */
export function requireSame(
  subject: GuardedClass,
  rule: Rule,
  expected: Transcript,
  actual: Transcript,
): void {
  const output = firstMismatch(expected, actual);
  if (output === undefined) return;
  subject.step = output.step;
  subject.method = output.kind === 'reply' ? 'handleRequest' : 'serialize';
  const actualBytes = actual[expected.indexOf(output)]?.bytes ?? '';
  requireSameBytes(subject, rule, output.bytes, actualBytes, output.kind);
}

export function requireSameBytes(
  subject: GuardedClass,
  rule: Rule,
  expected: Bytes,
  actual: Bytes,
  kind: Output['kind'] = 'state',
): void {
  if (expected === actual) return;
  const difference = {
    path: `the ${kind}`,
    expected: asTextOrBytes(expected),
    actual: asTextOrBytes(actual),
  };
  if (areEqualV8Values(expected, actual)) {
    const cause = '`v8.serialize` wrote different bytes for equal values';
    const advice = 'Replicas compare the bytes. Use another format, such as JSON.';
    throw subject.violation({ ...rule, advice }, { difference, cause });
  }
  const isReordered = sortedBytes(expected).equals(sortedBytes(actual));
  const cause = isReordered ? 'only the order differs' : undefined;
  throw subject.violation(rule, { difference, cause });
}

export const sortedBytes = (bytes: Bytes): Buffer => Buffer.from(bytes).sort();

function areEqualV8Values(a: Bytes, b: Bytes): boolean {
  // Unlike a deep comparison, the text shows the order of keys.
  const textOf = (bytes: Bytes) =>
    inspect(deserialize(ofBytes(bytes)), {
      depth: null,
      maxArrayLength: null,
      maxStringLength: null,
    });
  try {
    return textOf(a) === textOf(b);
  } catch {
    return false;
  }
}
