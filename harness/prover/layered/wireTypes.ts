/**
 * # The types of messages, from a wire format
 *
 * Encodes a value for each case of each union in the grammar, and for empty and other arrays, and lets the wire format
 * decode it. Any field may then have any value of the kind that it had.
 */
import { type Grammar, type WireValue, write } from '../../../refinement/framework/wire.ts';
import { reject } from '../symbolic/context.ts';
import { constant, type Type } from '../symbolic/types.ts';
import { joinTypes } from '../symbolic/valueTypes.ts';
import type { WireFormat } from './subject.ts';

function samplesOf(grammar: Grammar): readonly WireValue[] {
  switch (grammar.kind) {
    case 'u64':
      return [0, 1];
    case 'u64Exact':
      return [0n, 1n];
    case 'bytes':
      return [Uint8Array.of(1)];
    case 'array':
      return [[], ...samplesOf(grammar.of).map((element) => [element])];
    case 'union':
      return grammar.of.flatMap((part, number) =>
        samplesOf(part).map((value) => ({ case: number, value })),
      );
    case 'tuple': {
      const fields = grammar.of.map(samplesOf);
      const first = fields.map(([value]) => value as WireValue);
      return [
        first,
        ...fields.flatMap((values, index) =>
          values.slice(1).map((value) => first.with(index, value)),
        ),
      ];
    }
  }
}

function typeOfReal(real: unknown, field = ''): Type {
  if (typeof real === 'string') return field === 'type' ? constant(real) : { kind: 'string' };
  if (typeof real === 'number') return { kind: 'integer' };
  if (typeof real === 'boolean' || typeof real === 'bigint')
    return { kind: typeof real as 'boolean' | 'bigint' };
  if (real === undefined || real === null) return constant(real);
  if (Array.isArray(real)) {
    const parts = real.map((element) => typeOfReal(element));
    // The sampled arrays have at most one element.
    return parts.length > 1
      ? { kind: 'tuple', parts }
      : { kind: 'array', element: joinTypes(parts) };
  }
  if (Object.getPrototypeOf(real) === Object.prototype)
    return {
      kind: 'record',
      fields: Object.entries(real).map(([name, value]) => [name, typeOfReal(value, name)]),
    };
  if (!(typeof real === 'object' && 'get' in real && Symbol.iterator in real))
    return reject(`the field \`${field}\` of a message`, 'Decode it to plain data, or to a Map.');
  const entries = [...(real as Map<unknown, unknown>)];
  const column = (index: number): Type =>
    joinTypes(entries.map((entry) => typeOfReal(entry[index])));
  return { kind: 'map', key: column(0), element: column(1) };
}

/** The type of all that a host may receive, including what malformed bytes are read as. */
export function typeOfMessages({ grammar, read }: WireFormat): Type {
  const invalid = read(new Uint8Array());
  const messages = samplesOf(grammar).map((value) => {
    const message = read(write(grammar, value));
    const number = typeof value === 'object' && 'case' in value ? value.case : 0;
    return message === invalid
      ? reject(
          `case ${number} of the wire format, which rejects a sample`,
          'Add a valid one to harness/prover/layered/wireTypes.ts.',
        )
      : message;
  });
  return joinTypes([...messages, invalid].map((message) => typeOfReal(message)));
}
