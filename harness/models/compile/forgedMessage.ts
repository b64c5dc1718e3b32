/**
 * # Forged messages
 *
 * Models a stranger who knows the message table and has observed some traffic. It sends any message type, and reuses
 * observed values so that its messages often interfere with the hosts' next steps.
 */
import {
  fieldKind,
  type NamedField,
  namedFields,
} from '../../../spec/framework/support/fieldKind.ts';
import type { AnyMessage, Field, Messages } from '../../../spec/framework/support/messages.ts';
import type { Random } from '../../simulator/random.ts';

/** The probability that a field is copied from an observed message. */
const COPY_PROBABILITY = 0.5;
const MAX_ITEMS = 3;

export function forgedMessage(
  messages: Messages,
  random: Random,
  observed: readonly AnyMessage[],
): AnyMessage {
  const type = random.pick(Object.keys(messages));
  const sameType = observed.filter((message) => message.type === type);
  const generate = (field: NamedField): unknown =>
    sameType.length > 0 && random.happens(COPY_PROBABILITY)
      ? random.pick(sameType)[field.name]
      : randomFieldValue(field, random);
  return { ...recordOf(namedFields(messages[type] ?? {}), generate), type };
}

/** Builds a record, omitting optional fields that have no value. */
const recordOf = (fields: readonly NamedField[], generate: (field: NamedField) => unknown) =>
  Object.fromEntries(
    fields.map((field) => [field.name, generate(field)]).filter(([, value]) => value !== undefined),
  );

const randomFieldValue = ({ field, isOptional }: NamedField, random: Random): unknown =>
  isOptional && random.happens(0.5) ? undefined : randomValue(field, random);

function randomValue(field: Field, random: Random): unknown {
  const kind = fieldKind(field);
  switch (kind.kind) {
    case 'number':
      return random.happens(0.9) ? random.below(6) : random.pick([-1, 0.5, 2 ** 53]);
    case 'boolean':
      return random.happens(0.5);
    case 'string':
      return random.pick(['', 'a', 'b', 'mallory']);
    case 'bytes':
      return new Uint8Array(random.below(4)).fill(random.below(256));
    case 'word':
      return random.pick(kind.words);
    case 'list':
      return randomList(kind.max, random, () => randomValue(kind.of, random));
    case 'set':
      return new Set(randomList(kind.max, random, () => randomValue(kind.of, random)));
    case 'map':
      return new Map(
        randomList(kind.max, random, () => [
          randomValue(kind.key, random),
          randomValue(kind.of, random),
        ]),
      );
    case 'record':
      return recordOf(kind.fields, (each) => randomFieldValue(each, random));
  }
}

const randomList = <T>(max = MAX_ITEMS, random: Random, generate: () => T): readonly T[] =>
  Array.from({ length: random.below(Math.min(max, MAX_ITEMS) + 1) }, generate);
