/** # Short forms of types, for settings and for the results of unread functions */
import { constant, type Type, union } from '../symbolic/types.ts';

export const INTEGER: Type = { kind: 'integer' };
export const NATURAL: Type = { kind: 'natural' };
export const BIGINT: Type = { kind: 'bigint' };
export const STRING: Type = { kind: 'string' };
export const BOOLEAN: Type = { kind: 'boolean' };

export const record = (fields: Readonly<Record<string, Type>>): Type => ({
  kind: 'record',
  fields: Object.entries(fields),
});
export const arrayOf = (element: Type): Type => ({ kind: 'array', element });
export const mapOf = (key: Type, element: Type): Type => ({ kind: 'map', key, element });
export const optional = (type: Type): Type => union([constant(undefined), type]);

/** Any natural numbers and booleans, under the names that these parameters have. */
export const parametersLike = (parameters: object): Type =>
  record(
    Object.fromEntries(
      Object.entries(parameters).map(([name, value]) => [
        name,
        typeof value === 'boolean' ? BOOLEAN : NATURAL,
      ]),
    ),
  );
