/** # Models of the functions of JavaScript and Node with which programs build paths and lists of routes */
import { posix } from 'node:path';
import {
  callOf,
  concatenate,
  fieldOf,
  functionOf,
  isKnown,
  type Model,
  StaticObject,
  UNKNOWN,
  type Value,
} from './values.ts';

const MAX_ITEMS = 1_000;

/** Bounds a list, which could otherwise double in each step. */
export const bounded = (items: Value[]): Value[] =>
  items.length > MAX_ITEMS ? [...items.slice(0, MAX_ITEMS), UNKNOWN] : items;

/** URLs of files are represented by their paths. */
function pathCall(name: string, args: readonly Value[]): Value {
  if (!args.every((each) => typeof each === 'string') || concatenate(args) === UNKNOWN)
    return UNKNOWN;
  const [first = '', base] = args;
  if (name.endsWith('join')) return posix.join(...args);
  if (name.endsWith('resolve')) return posix.resolve('/', ...args);
  if (name.endsWith('dirname')) return posix.dirname(first);
  if (name.endsWith('fileURLToPath')) return first;
  return base?.startsWith('/') ? posix.join(posix.dirname(base), first) : UNKNOWN;
}

function objectCall(name: string, [target, ...sources]: readonly Value[]): Value {
  if (name === 'freeze') return target;
  if (!(target instanceof StaticObject) || !isKnown(target)) return UNKNOWN;
  const keys = [...target.fields.keys()];
  if (name === 'keys') return keys;
  if (name === 'values') return keys.map((key) => target.get(key));
  if (name === 'entries') return keys.map((key) => [key, target.get(key)]);
  if (name !== 'assign') return UNKNOWN;
  for (const source of sources) target.assign(source);
  return target;
}

export const builtInModel: Model = (name, args) => {
  const [first] = args;
  if (
    /^(?:path(?:\.posix)?\.(?:join|resolve|dirname)|url\.fileURLToPath|(?:url\.)?URL)$/.test(name)
  )
    return pathCall(name, args);
  if (name.startsWith('Object.')) return objectCall(name.slice('Object.'.length), args);
  if (name === 'process.cwd') return '/';
  if (name === 'Promise.resolve') return first;
  if (!/^(?:Number|(?:Number\.)?parseInt)$/.test(name)) return undefined;
  if (first === undefined) return Number.NaN;
  return /^\d+$/.test(String(concatenate([first]))) ? Number(first) : UNKNOWN;
};

/** Reads a member, including the methods of arrays, strings and promises. A promise is represented by its result. */
export function memberOf(value: Value, key: string, isCertain: boolean): Value {
  if (key === 'then') return functionOf(([callback]) => callOf(callback, [value]));
  if (key === 'catch' || key === 'finally') return functionOf(() => value);
  if (typeof value === 'string' && key === 'toLowerCase')
    return functionOf(() => value.toLowerCase());
  if (!Array.isArray(value)) return fieldOf(value, key);
  if (key === 'length') return value.includes(UNKNOWN) ? UNKNOWN : value.length;
  if (key === 'forEach' || key === 'map')
    return functionOf(([callback]) => value.map((item, index) => callOf(callback, [item, index])));
  if (key !== 'push') return fieldOf(value, key);
  return functionOf((items) =>
    value.length > MAX_ITEMS ? UNKNOWN : value.push(...(isCertain ? items : ([UNKNOWN] as const))),
  );
}
