import { statSync } from 'node:fs';
import { join } from 'node:path';
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { PREFIX_BYTES } from '../../impl/trace/payloads.ts';
import { TraceWriter } from '../../impl/trace/traceWriter.ts';
import { endPoint } from '../dev/testing/hosts/recordedHosts.ts';
import { withDirectory } from '../dev/testing/hosts/traces.ts';
import { TraceReader, type TraceStep } from './reader.ts';

const HEADER = {
  service: 'Test',
  serviceType: 'IronLock',
  hosts: [{ name: 'one', endPoint: endPoint('a') }],
  host: 0,
  parameters: {},
  start: {},
};

function stepsIn(path: string): readonly TraceStep[] {
  const reader = TraceReader.open(path);
  const steps: TraceStep[] = [];
  for (let step = reader.next(); step; step = reader.next()) steps.push(step);
  reader.close();
  return steps;
}

/** Generates payloads that are all zero except for at most one byte. */
const payload = fc
  .record({ length: fc.constantFrom(3, 255, 256, 257, 5_000), at: fc.nat(5_000), value: fc.nat(2) })
  .map(({ length, at: offset, value }) =>
    new Uint8Array(length).fill(value, offset % length, (offset % length) + 1),
  );

const value = fc.oneof(
  fc.constantFrom<unknown>(0, 1, 'x', null, undefined, true, [], [0], [0, 1], [null], [[0]], {
    a: 0,
  }),
  fc.array(fc.nat(1), { minLength: 8, maxLength: 10 }),
);
const state = fc.oneof(
  { weight: 9, arbitrary: fc.record({ a: value, b: value, ü: value }) },
  fc.constantFrom<unknown>(7, [], null),
);

describe('a compact trace', () => {
  test('round-trips all payloads and states, including across a restart', () => {
    const steps = fc.array(fc.record({ payloads: fc.array(payload, { maxLength: 4 }), state }));
    fc.assert(
      fc.property(steps, steps, (first, second) =>
        withDirectory((directory) => {
          const path = join(directory, 'x.trace');
          const run = (writer: TraceWriter, taken: typeof first, write: number): void => {
            writer.begin(HEADER, write);
            const buffer = new Uint8Array(5_000);
            const io = writer.watch({
              receive: () => undefined,
              readClock: () => 0,
              send: () => {},
            });
            for (const { payloads, state } of taken) {
              for (const bytes of payloads) {
                // Hosts reuse their buffers.
                buffer.set(bytes);
                io.send(endPoint('b'), buffer.subarray(0, bytes.length));
              }
              writer.endStep('act', state);
            }
            writer.close(true);
          };
          run(TraceWriter.create(path, false), first, 0);
          run(TraceWriter.resume(path), second, 0);
          const read = stepsIn(path).filter(({ isRestart }) => !isRestart);
          const viaJson = (text: unknown): unknown => JSON.parse(JSON.stringify(text));
          expect(read.map((step) => step.state)).toEqual(
            [...first, ...second].map((step) => viaJson(step.state)),
          );
          expect(read.flatMap(({ io }) => io.map((each) => 'bytes' in each && each.bytes))).toEqual(
            [...first, ...second].flatMap(({ payloads }) =>
              payloads.map((bytes) => Buffer.from(bytes).toString('hex')),
            ),
          );
        }),
      ),
      { numRuns: 60 },
    );
  });

  test('stores the body of a broadcast proposal and its votes only once', () => {
    withDirectory((directory) => {
      const path = join(directory, 'x.trace');
      const writer = TraceWriter.create(path, false);
      writer.begin(HEADER);
      const io = writer.watch({ receive: () => undefined, readClock: () => 0, send: () => {} });
      const proposal = new Uint8Array(10_000);
      const vote = Uint8Array.from(proposal).fill(1, 0, PREFIX_BYTES);
      for (const bytes of [proposal, proposal, vote, vote, vote]) io.send(endPoint('b'), bytes);
      writer.endStep('act', {});
      writer.close(true);
      expect(statSync(path).size).toBeLessThan(22_000);
    });
  });
});
