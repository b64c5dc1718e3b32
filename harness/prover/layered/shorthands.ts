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

/** A type that includes `undefined`. The field exists only for the compiler. */
type Optional = Type & { readonly isOptional: true };

export const optional = (type: Type): Optional => union([constant(undefined), type]) as Optional;

type TypesOf<Settings> = {
  readonly [Name in keyof Settings]-?: undefined extends Settings[Name] ? Optional : Type;
};

/** A record with a type for every field of `Settings`, so that a new setting, even an optional one, does not compile without. */
export const settingsOf = <Settings>(fields: TypesOf<Settings>): Type => record(fields);

function typeOfParameter(name: string, value: unknown): Type {
  if (typeof value === 'boolean') return BOOLEAN;
  if (Number.isSafeInteger(value) && (value as number) >= 0) return NATURAL;
  throw new TypeError(
    `The parameter \`${name}\` is no natural number or boolean. State its type in harness/prover/services.`,
  );
}

/** Any natural numbers and booleans, under the names that these parameters have. None may be optional. `types` overrides some. */
export const parametersLike = <Parameters extends object>(
  parameters: Parameters & Required<Parameters>,
  types: Readonly<Record<string, Type>> = {},
): Type =>
  record(
    Object.fromEntries(
      Object.entries(parameters).map(([name, value]) => [
        name,
        types[name] ?? typeOfParameter(name, value),
      ]),
    ),
  );
