/**
 * # The parts of a description, by name
 *
 * The list comes from the table by which descriptions are validated, so it has every key that a description may have.
 * A part that may be a function or an object counts once for each form.
 */
import { NETWORK_KINDS } from '../../../protocol/framework/described/network.ts';
import {
  type FieldKind,
  fieldKind,
  namedFields,
} from '../../../spec/framework/support/fieldKind.ts';
import type { Field } from '../../../spec/framework/support/messages.ts';
import { DESCRIPTION, type Form } from '../../models/validate/parts.ts';
import { FIELD_KINDS } from './generateFields.ts';
import type { Untyped } from './naiveHost.ts';

const keyPath = (path: string, key: string): string => (path === '' ? key : `${path}.${key}`);

function partsOfForm(path: string, form: Form): readonly string[] {
  if (typeof form === 'string') return [];
  if ('functionOr' in form) return [`${path}()`, ...partsOfForm(path, form.functionOr)];
  if ('each' in form) return [`${path}.*`, ...partsOfForm(`${path}.*`, form.each)];
  return Object.entries(form.keys).flatMap(([key, inner]) => [
    keyPath(path, key),
    ...partsOfForm(keyPath(path, key), inner),
  ]);
}

function partsOfValue(path: string, form: Form, value: Untyped): readonly string[] {
  if (typeof form === 'string') return [];
  if ('functionOr' in form)
    return typeof value === 'function' ? [`${path}()`] : partsOfValue(path, form.functionOr, value);
  return Object.entries(value).flatMap(([key, inner]) => {
    const part = keyPath(path, 'each' in form ? '*' : key);
    return [
      part,
      ...partsOfValue(part, 'each' in form ? form.each : (form.keys[key] as Form), inner),
    ];
  });
}

const kindPart = (kind: FieldKind['kind'] | 'optional'): string => `a field of the kind ${kind}`;
const networkPart = (kind: string): string => `the network ${kind}`;

function kindsOf(field: Field): readonly string[] {
  const kind = fieldKind(field);
  if (kind.kind === 'record') return [kindPart(kind.kind), ...kindsOfFields(field)];
  return [kindPart(kind.kind), ...('of' in kind ? kindsOf(kind.of) : [])];
}

const kindsOfFields = (fields: Untyped): readonly string[] =>
  namedFields(fields).flatMap(({ field, isOptional }) => [
    ...(isOptional ? [kindPart('optional')] : []),
    ...kindsOf(field),
  ]);

/** Such as `clients.machine.handle`, `actions.*.after` and `clocks()`. */
export const ALL_PARTS: readonly string[] = [
  ...partsOfForm('', DESCRIPTION),
  ...[...FIELD_KINDS, 'optional' as const].map(kindPart),
  ...NETWORK_KINDS.map(networkPart),
];

/** The parts that a description has. */
export function partsIn(description: Untyped): ReadonlySet<string> {
  const { roles, messages, network } = description;
  const programs = Object.values(roles?.((program: unknown) => program) ?? {});
  return new Set([
    ...[description, ...programs].flatMap((each) => partsOfValue('', DESCRIPTION, each)),
    ...Object.values(messages).flatMap(kindsOfFields),
    ...(typeof network === 'function' ? [] : [network].flat().map(networkPart)),
  ]);
}
