/**
 * # Modules that all programs of a thread share
 *
 * A campaign of this project's servers lists folders whose modules have no state. Evaluating those at each start would
 * make new classes, and then V8's inline caches would miss in all of their functions.
 */
import { fileURLToPath } from 'node:url';
import * as probes from '../../../../impl/framework/probes.ts';
import { computeOnce } from '../core/caller.ts';
import type { Exports } from './commonJs.ts';
import { compileCached, importsOf, isCode } from './moduleGraph.ts';

/** Matches shared packages, and the built-in modules of which programs have no instance of their own. */
const SHARED_BY_ALL = /^(?:shared:|node:(?!module$|console$))/;

/** Programs get the world's own instance of this module, whose listener follows the running program. */
const PROBES = fileURLToPath(new URL('../../../../impl/framework/probes.js', import.meta.url));
/** Matches that module in another release of this package, which is replaced too if its folder is listed. */
const ANY_PROBES = /[\\/]impl[\\/]framework[\\/]probes\.[jt]s$/;
const PROBE_EXPORTS: Exports = { __esModule: true, ...probes };

/** By file: the module and all that it imports, or `undefined` if one of them may have state. */
type Graphs = Map<string, readonly string[] | undefined>;

/** The exports that stand-ins have replaced, each with a copy of its original values. */
const originals = new Map<Exports, Exports>();

/**
 * Shared modules call each other through their exports. So stand-ins are assigned there, and behaviours with and without
 * them run the same instances of all other modules.
 */
export function useStandIns(
  standIns: Readonly<Record<string, string>>,
  load: (file: string) => Exports,
): void {
  for (const [exports, original] of originals) Object.assign(exports, original);
  // A stand-in may capture an original while it loads.
  const pairs = Object.entries(standIns).map(([file, other]) => [load(file), load(other)] as const);
  for (const [exports, standIn] of pairs) {
    if (!originals.has(exports)) originals.set(exports, { ...exports });
    for (const name of Object.keys(exports)) exports[name] = standIn[name] ?? exports[name];
  }
}

/** One program's view of the shared modules. */
export class StatelessModules {
  readonly #prefixes: readonly string[];
  readonly #graphs: Graphs;
  readonly #exports: Map<string, Exports>;
  readonly #loaded = new Set<string>();

  /** Programs with other replacements of packages get other instances. */
  constructor(prefixes: readonly string[], replacements: object | undefined) {
    this.#prefixes = prefixes;
    const key = JSON.stringify(replacements);
    this.#graphs = computeOnce(`stateless graphs ${key} ${prefixes}`, () => new Map());
    this.#exports = computeOnce(`stateless exports ${key}`, () => new Map());
  }

  /** True if this program would have loaded the module by now, if it had its own instances. */
  isLoaded(file: string): boolean {
    return this.#loaded.has(file);
  }

  /** Returns `undefined` if the module may have state. Calls `evaluate` only for the first program that needs it. */
  load(file: string, evaluate: () => Exports): Exports | undefined {
    if (file === PROBES || (ANY_PROBES.test(file) && isListed(file, this.#prefixes)))
      return PROBE_EXPORTS;
    const graphs = this.#graphs;
    const exports = this.#exports;
    if (!graphs.has(file)) graphs.set(file, statelessGraphOf(file, this.#prefixes));
    const graph = graphs.get(file);
    if (graph === undefined) return undefined;
    if (!this.#loaded.has(file)) for (const each of graph) this.#loaded.add(each);
    if (!exports.has(file)) exports.set(file, evaluateShared(evaluate));
    return exports.get(file);
  }
}

function evaluateShared(evaluate: () => Exports): Exports {
  // The listener can change limits. A shared module must not capture those of the behaviour that loads it first.
  const listener = probes.probeListener();
  probes.setProbeListener(undefined);
  try {
    const exports = evaluate();
    // The copy has values instead of getters, which makes calls between modules faster.
    return exports['__esModule'] ? { __esModule: true, ...exports } : exports;
  } finally {
    probes.setProbeListener(listener);
  }
}

const isListed = (file: string, prefixes: readonly string[]): boolean =>
  prefixes.some((prefix) => file.startsWith(prefix));

/** Returns a module and all that it imports, if all their paths have one of the prefixes. */
function statelessGraphOf(file: string, prefixes: readonly string[]): string[] | undefined {
  const graph = new Set([file]);
  for (const each of graph) {
    if (!isListed(each, prefixes) || (isCode(each) && compileCached(each).asyncExports))
      return undefined;
    for (const imported of importsOf(each)) if (!SHARED_BY_ALL.test(imported)) graph.add(imported);
  }
  return [...graph];
}
