/**
 * # Deciding without hints
 *
 * Searches all orders of the calls. Their number grows exponentially with the concurrent calls, unless their replies
 * rule most orders out. But if the machine's state is a `Map`, and every call touches just one key, then the calls of
 * each key are checked apart. That is not assumed: the search watches each step that any order can take.
 */
import type { SequentialSpec } from '../../../refinement/framework/clientCalls.ts';
import { BLACK_BOX, ILLEGAL } from '../../../refinement/framework/linearizing/machine.ts';
import { findOrder } from '../../../refinement/framework/linearizing/search.ts';
import { sweep } from '../../../refinement/framework/linearizing/sweep.ts';
import { kindOf } from '../../../spec/framework/kind.ts';
import { deepFreeze } from '../../../spec/framework/support/deepFreeze.ts';
import { fingerprintKey } from '../../../spec/framework/support/fingerprint.ts';
import { Interner } from '../../simulator/interner.ts';
import { execute, type TracedCall, timelineOf } from './tracedCall.ts';

/** A call that no order explains, or else the verdict. */
type Outcome = TracedCall | 'order' | 'unsure';

type Entries = ReadonlyMap<unknown, unknown>;

/** The limits of a search grow with the number of calls. */
const maxVisits = ({ length }: readonly TracedCall[]): number => 1_000_000 + 500 * length;
const maxStates = ({ length }: readonly TracedCall[]): number => 50_000 + 2 * length;
const MAX_CONFIGURATIONS = 10_000;
/** A search gives up if it finds this many new states and reaches no further call. */
const MAX_STALLED_STATES = 1_000;

/** Ends a search that cannot be completed. */
class GivenUp extends Error {}

export function searchAllOrders(spec: SequentialSpec, calls: readonly TracedCall[]): Outcome {
  for (const search of kindOf(spec.initial) === 'map'
    ? [searchByKey, searchWhole]
    : [searchWhole]) {
    try {
      return search(spec, calls);
    } catch (error) {
      if (!(error instanceof GivenUp)) throw error;
    }
  }
  return 'unsure';
}

function searchWhole(spec: SequentialSpec, calls: readonly TracedCall[]): Outcome {
  const timeline = timelineOf(calls);
  const limits = { looks: maxVisits(calls), stallBudget: maxVisits(calls) };
  const { verdict, farthest } = findOrder(timeline, numbered(spec, calls), limits);
  return verdict === 'none' ? (calls[timeline.rowOfReply(farthest)] as TracedCall) : verdict;
}

function searchByKey(spec: SequentialSpec, calls: readonly TracedCall[]): Outcome {
  const initial = spec.initial as Entries;
  const byKey = Map.groupBy(calls, ({ request }) => handleWatched(spec, initial, request).key);
  const refused = [...byKey].flatMap(([key, group]) => {
    const entry: SequentialSpec = {
      initial: new Map(initial.has(key) ? [[key, initial.get(key)]] : []),
      handle(state, request) {
        const next = handleWatched(spec, state as Entries, request);
        if (next.key !== key && next.key !== NO_KEY) throw new GivenUp();
        return next;
      },
    };
    // A last call that never fits makes the sweep try all that the others can still do.
    const timeline = timelineOf([...group, IMPOSSIBLE_CALL]);
    const limits = { configurations: MAX_CONFIGURATIONS, looks: maxVisits(group) };
    const result = sweep(timeline, numbered(entry, group), limits);
    if (result.verdict !== 'none') throw new GivenUp();
    return group[timeline.rowOfReply(result.place)] ?? [];
  });
  return refused.sort((a, b) => a.completed - b.completed)[0] ?? 'order';
}

const IMPOSSIBLE_CALL = { invoked: Number.MAX_VALUE, completed: Number.MAX_VALUE } as TracedCall;

function numbered(spec: SequentialSpec, calls: readonly TracedCall[]) {
  const states = new Interner<unknown>(fingerprintKey);
  let count = 0;
  let progress = { op: 0, count };
  const step = (state: number, op: number): number => {
    const call = calls[op];
    const next = call && execute(spec, states.at(state), call);
    const id = next === undefined ? ILLEGAL : states.idOf(next.state);
    count = Math.max(count, id);
    if (op > progress.op) progress = { op, count };
    if (count > Math.min(maxStates(calls), progress.count + MAX_STALLED_STATES))
      throw new GivenUp();
    return id;
  };
  return { ...BLACK_BOX, initial: states.idOf(spec.initial), step };
}

const NO_KEY = Symbol('no key');
const KEYED_METHODS: readonly unknown[] = ['get', 'has', 'set', 'delete'];

/**
 * Handles a request, and returns the one key that it touches. Gives up if it does anything else with the map, except to
 * copy it with `new Map(map)`. Only the constructor distinguishes that from an iteration, so it is replaced.
 */
function handleWatched(spec: SequentialSpec, map: Entries, request: TracedCall['request']) {
  const keys = new Set<unknown>();
  const originals = new Map<unknown, Entries>();
  let isKeyed = true;
  const watch = (original: Entries): Entries => {
    const watched = new Proxy(original, {
      get(_, name) {
        isKeyed &&= KEYED_METHODS.includes(name);
        if (Object.hasOwn(original, name)) return Reflect.get(original, name);
        return (key: unknown, value: unknown) => {
          keys.add(key);
          const result = Reflect.get(original, name).call(original, key, value);
          return result === original ? watched : result;
        };
      },
    });
    originals.set(watched, original);
    return watched;
  };
  const NativeMap = Map;
  globalThis.Map = new Proxy(NativeMap, {
    construct(_, [source], subclass) {
      const original = originals.get(source);
      const copy = Reflect.construct(NativeMap, [original ?? source], subclass);
      return original ? watch(copy) : copy;
    },
  });
  try {
    const next = spec.handle(watch(deepFreeze(map)), request);
    const state = originals.get(next.state);
    const [key] = keys.size === 0 ? [NO_KEY] : keys;
    // A reply that contains the map shows all keys, and fails here.
    fingerprintKey([next.reply, state]);
    if (state && isKeyed && keys.size <= 1 && typeof key !== 'object')
      return { state, reply: next.reply, key };
  } catch {
    // The search over the whole machine reports an error that is the description's own.
  } finally {
    globalThis.Map = NativeMap;
  }
  throw new GivenUp();
}
