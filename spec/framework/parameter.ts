/**
 * # Parameters
 *
 * The numeric settings that all hosts of a service share. Each service has a table with one row per parameter. A row
 * determines the server option, its help text, the comparison between servers when they connect, the campaign setting,
 * and the representation in files.
 */
export interface Parameter {
  /** The unit. */
  readonly takes: 'count' | 'ms' | 'bytes';
  /** A short description for help texts. Line breaks are preserved. */
  readonly about: string;
  readonly default: number;
  /** The user-facing name, if it differs from the key: `batchBytes` for `batchbytes=` and `--batch-bytes`. */
  readonly name?: string;
  /** The minimum value. Defaults to 1. */
  readonly least?: number;
  /** The maximum value that a server accepts. */
  readonly most?: number;
  /** IronFleet's value, if it differs from the default. */
  readonly original?: number;
  /** The error in compatible mode for a value above `original`, or for any limit if that is {@link NO_LIMIT}. */
  readonly originalRule?: string;
  /** Text that the help shows instead of IronFleet's value. */
  readonly originalWords?: string;
  /**
   * The release that introduced the parameter, if later than 0.2, the first whose servers compare parameters. Servers
   * announce such a parameter only if it differs from its default, so the default must match the behaviour of earlier
   * releases.
   */
  readonly since?: string;
  /** Whether it affects only timing or cost. Then servers may differ in it, and a restart may change it. */
  readonly isTunable?: true;
  /** Whether only campaigns set it. */
  readonly isForTests?: true;
}

const parameterFactory =
  <Unit extends Parameter['takes']>(unit: Unit) =>
  <const Options extends Partial<Parameter>>(
    about: string,
    defaultValue: number,
    options?: Options,
  ) =>
    ({ takes: unit, about, default: defaultValue, ...options }) as {
      readonly takes: Unit;
      readonly about: string;
      readonly default: number;
    } & Options;

/** Each of these creates a table row from a description, a default value and further options. */
export const count = parameterFactory('count');
export const ms = parameterFactory('ms');
export const bytes = parameterFactory('bytes');

export type ParameterTable<Name extends string = string> = Readonly<Record<Name, Parameter>>;

/** The value that means "unlimited". */
export const NO_LIMIT = Number.MAX_SAFE_INTEGER;

type ParameterValues<Table> = { readonly [Name in keyof Table]: number };

/** The values for clusters that run only this implementation. */
export const defaultsOf = <Table extends ParameterTable>(table: Table): ParameterValues<Table> =>
  valuesOf(table, (row) => row.default);

/** The values for clusters that include IronFleet's hosts. */
export const originalsOf = <Table extends ParameterTable>(table: Table): ParameterValues<Table> =>
  valuesOf(table, (row) => row.original ?? row.default);

const valuesOf = <Table extends ParameterTable>(table: Table, value: (row: Parameter) => number) =>
  Object.fromEntries(
    Object.entries(table).map(([name, row]) => [name, value(row)]),
  ) as ParameterValues<Table>;

/** True if IronFleet has no such parameter. */
export const isNew = ({ original, originalRule, originalWords }: Parameter): boolean =>
  original === NO_LIMIT || (originalWords !== undefined && originalRule === undefined);

/** Validates parameter values. Returns one message per error. */
export const parameterErrors = (
  table: ParameterTable,
  values: { readonly compatible: boolean },
): string[] =>
  Object.entries(table).flatMap(([name, { least: min = 1, original = 0, originalRule }]) => {
    const value = Number((values as Readonly<Record<string, unknown>>)[name]);
    if (!Number.isSafeInteger(value) || value < min) {
      return [`${name} must be a whole number of at least ${min}, not ${value}`];
    }
    const isOriginal = original === NO_LIMIT ? value === original : value <= original;
    return values.compatible && !isOriginal && originalRule !== undefined ? [originalRule] : [];
  });
