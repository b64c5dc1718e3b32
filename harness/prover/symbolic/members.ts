/** # Properties of records, and methods of collections */
import { Log } from '../../../spec/framework/log.ts';
import { isTerm, subtract } from '../smt/terms.ts';
import { ARRAY_METHODS, forEach, type Methods, withFunction } from './arrays.ts';
import { reject } from './context.ts';
import {
  asKey,
  call,
  IteratorValue,
  mutate,
  project,
  split,
  splitCases,
  throws,
  unexpected,
  unsupported,
  withInteger,
} from './control.ts';
import {
  elementAt,
  hasKey,
  isPrefix,
  lengthOf,
  samePrimitive,
  valueAt,
  withEntries,
  withoutKey,
} from './items.ts';
import { checked, sizeOf } from './operators.ts';
import {
  alternativesOf,
  Collection,
  DETAIL,
  FunctionValue,
  isInteger,
  isPrimitive,
  isString,
  itemOf,
  newRecord,
  Opaque,
  RecordValue,
  type Single,
  tuple,
  type Value,
} from './values.ts';

const KEYED_METHODS: Methods = {
  has: ({ items }, key) => hasKey(items, asKey(key)),
  keys: (self) =>
    new IteratorValue(
      self,
      project(self.items, ({ key }) => key),
    ),
  values: (self) =>
    new IteratorValue(
      self,
      project(self.items, ({ value }) => value),
    ),
  entries: (self) =>
    new IteratorValue(
      self,
      project(self.items, ({ key, value }) => tuple(key, value)),
    ),
  forEach: (self, callback) =>
    withFunction(self, callback, (single) =>
      forEach(self.items, ({ key, value }) => single.call(value, key, self)),
    ),
  delete(self, key) {
    const wasPresent = hasKey(self.items, asKey(key));
    mutate(self, withoutKey(self.items, key));
    return wasPresent;
  },
};

export const METHODS: Readonly<Record<Collection['kind'], Methods>> = {
  array: ARRAY_METHODS,
  map: {
    ...KEYED_METHODS,
    get: ({ items }, key) => valueAt(items, asKey(key)),
    set: (self, key, value) =>
      mutate(self, withEntries('map', self.items, [{ ...itemOf(value), key: asKey(key) }])),
  },
  set: {
    ...KEYED_METHODS,
    add: (self, key) =>
      mutate(self, withEntries('set', self.items, [{ ...itemOf(key), key: asKey(key) }])),
  },
  log: {
    at: ({ items }, position) => withInteger(position, (index) => elementAt(items, index)),
    append: ({ items }, value) => new Collection('log', [...items, itemOf(value)]),
    isPrefixOf: ({ items }, other, same) =>
      split(other, (log) => {
        if (!(log instanceof Collection && log.kind === 'log')) return unexpected(log, 'a Log');
        const isSimple = [...items, ...log.items].every((item) =>
          alternativesOf(item.value).every(({ value }) => isPrimitive(value)),
        );
        return isSimple && same === undefined
          ? isPrefix(items, log.items, samePrimitive)
          : reject('`isPrefixOf` of objects', 'Compare them with `every`.');
      }),
  },
};

export const PROTOTYPES = {
  array: Array.prototype,
  map: Map.prototype,
  set: Set.prototype,
  log: Log.prototype,
};

/** Whether a function is the built-in one of this name, and not a replacement. */
export const isBuiltIn = (value: unknown, name: string): boolean =>
  typeof value === 'function'
  && Function.prototype.toString.call(value) === `function ${name}() { [native code] }`;

/** Runs for each name that a computed key may be. */
export const withName = (key: Value, run: (name: string) => Value): Value =>
  splitCases(key, (name) => {
    if (isTerm(name))
      return unsupported('an unbounded value as the name of a property', 'Use a Map.');
    if (!isPrimitive(name)) return unexpected(name, 'the name of a property');
    return String(name) in {}
      ? unsupported(`the inherited property \`${name}\``, 'Use another name.')
      : run(String(name));
  });

export const withRecord = (value: Value, run: (record: RecordValue) => Value): Value =>
  split(value, (single) => {
    if (!(single instanceof RecordValue)) return unexpected(single, 'a plain object');
    return Object.values(single.fields).includes(DETAIL) ? unexpected(DETAIL, 'data') : run(single);
  });

const withField = (record: RecordValue, key: Value, run: (name: string) => Value): Value =>
  withName(key, (name) =>
    record.traits.hidden?.includes(name)
      ? unsupported(`\`${name}\``, 'Model a timeout as an action that may happen at any time.')
      : run(name),
  );

export const hasProperty = (object: Value, key: Value): Value =>
  withRecord(object, (record) => withField(record, key, (name) => name in record.fields));

/** `{ ...target, ...source }` */
export const spreadRecord = (target: Value, source: Value): Value =>
  withRecord(target, (record) =>
    split(source, (single) => {
      if (isPrimitive(single) && !isString(single)) return record;
      return withRecord(single, ({ fields, traits }) =>
        newRecord({ ...record.fields, ...fields }, record.traits.isOrdered && traits.isOrdered),
      );
    }),
  );

/** `{ ...target, [key]: value }` */
export const withProperty = (target: Value, key: Value, value: Value): Value =>
  withName(key, (name) =>
    spreadRecord(target, new RecordValue({ [name]: value }, { isOrdered: true })),
  );

function collectionProperty(collection: Collection, key: Single): Value {
  const { kind, items, isKeyed } = collection;
  if (kind === 'array' && isInteger(key)) return elementAt(items, key);
  if (key === (isKeyed ? 'size' : 'length')) return sizeOf(collection);
  if (kind === 'log' && key === 'last') return elementAt(items, subtract(lengthOf(items), 1));
  if (typeof key !== 'string') return unexpected(key, 'an index');
  return unsupported(
    `\`${key}\` of this ${kind}`,
    `Call one of ${Object.keys(METHODS[kind]).join(', ')}.`,
  );
}

export const getProperty = (object: Value, key: Value): Value =>
  split(object, (single) => {
    if (single === undefined || single === null)
      return throws(`reading a property of \`${single}\``);
    if (single instanceof RecordValue) return withField(single, key, (name) => single.fields[name]);
    if (single instanceof Collection) return split(key, (each) => collectionProperty(single, each));
    if ((single instanceof Opaque || single instanceof FunctionValue) && single.get)
      return withName(key, single.get);
    if (single instanceof Opaque) return unexpected(single, 'a plain object');
    return splitCases(single, (text) =>
      typeof text === 'string' && key === 'length'
        ? checked(text.length)
        : unsupported(
            'a property of a string, number or function',
            'Compare strings with `===`, and use records for structured data.',
          ),
    );
  });

/** The callee of `object[key](…)`. A method of a collection cannot be read without calling it, since it needs `this`. */
export function getMethod(object: Single, key: Value): Value {
  if (
    !(
      object instanceof Collection
      && typeof key === 'string'
      && Object.hasOwn(METHODS[object.kind], key)
    )
  )
    return getProperty(object, key);
  const { kind } = object;
  if (
    kind !== 'log'
    && !isBuiltIn(
      Reflect.get(PROTOTYPES[kind], key),
      kind === 'set' && key === 'keys' ? 'values' : key,
    )
  ) {
    reject(
      `a replacement of the built-in method \`${key}\``,
      'Do not load the code that replaces it.',
    );
  }
  return new FunctionValue((...args) => METHODS[kind][key]?.(object, ...args));
}

export const callMethod = (object: Value, name: string, ...args: Value[]): Value =>
  split(object, (single) => call(getMethod(single, name), ...args));
