/** # Watches the objects that programs share, and detects some patches of them without a scan */
import { asSimulator } from '../core/caller.ts';
import { addToScans, hideFromLoader, makeHot, withoutPatches } from '../core/patches.ts';
import { builtIn, isPerProgram, running } from '../core/seams.ts';
import { ObjectSnapshot, valueSlot } from '../core/slots.ts';
import { forbidCallsOf } from './machine.ts';

const { apply, defineProperty, getOwnPropertyDescriptor, getPrototypeOf, ownKeys } = Reflect;

const snapshots = new Map<unknown, ObjectSnapshot>();
/** Bound, because a program may patch `Map.prototype`. */
const snapshotOf = snapshots.get.bind(snapshots);

/** Tables and caches. Node itself modifies some of them, and the others are large. */
const SKIPPED_KEYS = /^(?:_cache|_pathCache|_events|constants|config|codes|parsers)$/;

/** Properties that tracing agents, fake timers and polyfills assign, and may restore before a scan. */
const oftenPatched = (): readonly (readonly [object, ...string[]])[] => [
  [globalThis, 'Date', 'Promise', 'setTimeout', 'setInterval'],
  [Error, 'prepareStackTrace', 'stackTraceLimit'],
  [Date, 'now'],
  [Math, 'random'],
];

const isObject = (value: unknown): value is object => Object(value) === value;

/**
 * True if the value has members that could be patched. Classes and functions with properties do; plain functions do
 * not.
 */
function hasMembers(value: object): boolean {
  if (typeof value !== 'function') return !Array.isArray(value) && !ArrayBuffer.isView(value);
  const prototype: unknown = getOwnPropertyDescriptor(value, 'prototype')?.value;
  return (
    Object.keys(value).length > 0
    || (isObject(prototype)
      && (ownKeys(prototype).length > 1 || getPrototypeOf(prototype) !== Object.prototype))
  );
}

/** Takes snapshots of an object and of the objects reachable from it. */
function watch(value: unknown, name: string, isIntrinsic = false, isPrototype = false): void {
  if (!isObject(value) || snapshots.has(value) || Object.isFrozen(value)) return;
  // `switchTo` saves and restores the exit code.
  for (const key of isIntrinsic || isPrototype ? [] : ownKeys(value))
    if (key !== 'exitCode') wrapAccessor(value, key, `${name}.${String(key)}`);
  const snapshot = new ObjectSnapshot(value, name, isIntrinsic);
  snapshots.set(value, snapshot);
  addToScans(snapshot.slots);
  const parent = getPrototypeOf(value);
  watch(parent, `the prototype of ${name}`, isIntrinsic, typeof parent !== 'function');
  for (const key of ownKeys(value)) {
    const member: unknown = getOwnPropertyDescriptor(value, key)?.value;
    if (typeof key !== 'string' || SKIPPED_KEYS.test(key) || !isObject(member)) continue;
    if (key === 'prototype' || hasMembers(member))
      watch(member, `${name}.${key}`, isIntrinsic, key === 'prototype');
  }
}

function scanAccessor(name: string, read: () => unknown, write: (value: unknown) => void): void {
  const value = read();
  if (isObject(value)) watch(value, name);
  else addToScans([valueSlot(name, read, write)]);
}

/**
 * Node's getters load modules, such as `fs.promises`, and some then replace themselves. Its setters change variables,
 * such as `EventEmitter.defaultMaxListeners`.
 */
function wrapAccessor(owner: object, key: PropertyKey, name: string): void {
  const { get, set, configurable, enumerable = false } = getOwnPropertyDescriptor(owner, key) ?? {};
  if (get === undefined || isPerProgram(get)) return;
  if (!configurable) {
    if (set !== undefined)
      scanAccessor(
        name,
        () => apply(get, owner, []),
        (value) => apply(set, owner, [value]),
      );
    return;
  }
  let isLoaded = false;
  let isSet = false;
  const wrapped = {
    get(): unknown {
      if (isLoaded) return apply(get, this, []);
      isLoaded = true;
      const before = getOwnPropertyDescriptor(owner, key);
      const value: unknown = apply(get, this, []);
      if (getOwnPropertyDescriptor(owner, key)?.get !== wrapped.get && before?.get === wrapped.get)
        snapshotOf(owner)?.rebase(key);
      if (isObject(value) && hasMembers(value)) asSimulator(() => watch(value, name));
      return value;
    },
    set(value: unknown): void {
      if (!isLoaded) apply(wrapped.get, owner, []);
      const isStillAccessor = getOwnPropertyDescriptor(owner, key)?.get === wrapped.get;
      if (running.program !== undefined && isStillAccessor && !isSet) {
        isSet = true;
        const read = (): unknown => apply(get, owner, []);
        makeHot(valueSlot(name, read, (each) => set?.call(owner, each)));
      }
      set?.call(this, value);
    },
  };
  defineProperty(owner, key, { enumerable, get: wrapped.get, ...(set && { set: wrapped.set }) });
}

/** Loads a module that all programs share. */
export const loadShared = <Exports>(name: string): Exports =>
  withoutPatches(() => {
    const exports = builtIn<Exports>(name);
    // A shared package changes its own caches.
    if (!name.startsWith('node:')) return exports;
    forbidCallsOf(name, exports as object);
    watch(exports, name);
    return exports;
  });

function watchIntrinsics(): void {
  const { runInNewContext } = builtIn<typeof import('node:vm')>('node:vm');
  const names: string[] = runInNewContext('Object.getOwnPropertyNames(globalThis)');
  watch(Object.prototype, 'Object.prototype', true);
  watch(Function.prototype, 'Function.prototype', true);
  for (const name of names.filter((each) => each !== 'globalThis' && each !== 'console'))
    watch(Reflect.get(globalThis, name), name, true);
  const unnamed = {
    ArrayIterator: [].values(),
    MapIterator: new Map().values(),
    SetIterator: new Set().values(),
    StringIterator: ''[Symbol.iterator](),
    AsyncFunction: async () => {},
    *GeneratorFunction() {},
    async *AsyncGeneratorFunction() {},
  };
  for (const [name, value] of Object.entries(unnamed))
    watch(getPrototypeOf(value), `${name}.prototype`, true);
}

/** Returns the descriptor to define instead: a patch must stay removable. */
function beforeDefine(
  snapshot: ObjectSnapshot,
  owner: object,
  key: PropertyKey,
  property: unknown,
) {
  makeHot(snapshot.slotOf(key));
  if (!isObject(property)) return property;
  const existing = getOwnPropertyDescriptor(owner, key);
  if (existing?.configurable !== false) return { __proto__: property, configurable: true };
  return existing.writable ? { __proto__: property, writable: true } : property;
}

/** Node's own code holds the original functions, so only calls by programs and the simulator are intercepted. */
function interceptDefinitions(): void {
  const intercept = (owner: object, name: string, wrap: (real: Define) => Define): void => {
    const real = Reflect.get(owner, name) as Define;
    const value = new Proxy(real, {
      apply: (_, self, args) => apply(snapshotOf(args[0]) ? wrapped : real, self, args),
    });
    const wrapped = wrap(real);
    defineProperty(owner, name, { value });
  };
  for (const owner of [Object, Reflect]) {
    intercept(owner, 'defineProperty', (real) => (target, key, property) => {
      const snapshot = snapshotOf(target) as ObjectSnapshot;
      if (running.program) return real(target, key, beforeDefine(snapshot, target, key, property));
      const result = real(target, key, property);
      snapshot.rebase(key);
      return result;
    });
  }
  intercept(Object, 'defineProperties', () => (target, properties: unknown) => {
    const descriptors: Record<PropertyKey, PropertyDescriptor> = { ...(properties as object) };
    for (const key of ownKeys(descriptors))
      Object.defineProperty(target, key, descriptors[key] as PropertyDescriptor);
    return target;
  });
  for (const [owner, name] of [
    [Object, 'freeze'],
    [Object, 'seal'],
    [Object, 'preventExtensions'],
    [Reflect, 'preventExtensions'],
  ] as const) {
    intercept(owner, name, (real) => (target, ...rest) => {
      running.program?.rejectCall(
        'freezes no object that programs share',
        `It calls ${name} on ${snapshotOf(target)?.name}, which could not be undone for other programs.`,
        'Turn that hardening off in the test, for example with a variable in `env`.',
      );
      return real(target, ...rest);
    });
  }
}

type Define = (target: object, key: PropertyKey, property: unknown) => unknown;

/** Call once, after the simulator has installed all its replacements. */
export function watchSharedObjects(): void {
  interceptDefinitions();
  watchIntrinsics();
  watch(process, 'process');
  watch(globalThis, 'globalThis');
  // Programs reach these classes through instances, without an import.
  for (const name of ['events', 'stream', 'net', 'buffer']) watch(builtIn(name), `node:${name}`);
  watch(builtIn<{ Timeout: object }>('internal/timers').Timeout, 'Timeout');
  watch(console.Console, 'Console');
  watch(builtIn<{ FileHandle: object }>('internal/fs/promises').FileHandle, 'FileHandle');
  for (const name of ['node:fs', 'node:path']) {
    watch(builtIn(name), name);
    const { slots, addedKeys } = snapshotOf(builtIn(name)) as ObjectSnapshot;
    // The loader calls nothing that a program has added, and listing the keys is slow.
    hideFromLoader(slots.filter((slot) => slot !== addedKeys));
  }
  for (const [owner, ...keys] of oftenPatched())
    for (const key of keys) makeHot((snapshotOf(owner) as ObjectSnapshot).slotOf(key));
}

/**
 * Isolates the variables that programs add to `globalThis`. Listing its keys is slow, so IronFleet's own servers skip
 * this.
 */
export const watchNewGlobals = (): void =>
  makeHot((snapshotOf(globalThis) as ObjectSnapshot).addedKeys);
