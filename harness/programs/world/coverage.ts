/**
 * # Which functions of the user's own files have run
 *
 * V8's precise coverage, binary and by function: it adds no instruction to the code, and leaves the optimizer on. V8
 * reports a function once, when it has first run, together with the functions directly in it that have not.
 */
import type { Profiler, Session } from 'node:inspector';
import { SourceMap } from 'node:module';
import { relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { builtIn } from './seams.ts';

/** The code of this package, of which the stand-in for Redis is a part. */
const PACKAGE = fileURLToPath(new URL('../../..', import.meta.url));
const INSTALLED = /[\\/](?:node_modules|\.yarn)[\\/]/;

interface Script {
  readonly code: string;
  /** In base64. */
  readonly map: string | undefined;
  /** What only clients load belongs to the description, most of which runs in another thread. */
  isOfProgram: boolean;
}

const scripts = new Map<string, Script>();
/** Files that are compiled and have not run. A report now would lose their functions. */
const unloaded = new Set<string>();
let session: Session | undefined;
/** What V8 has reported since the last `takeCoverage`. */
const reported: Profiler.ScriptCoverage[] = [];
let slices = 0;

/** Keeps the code that V8 has compiled for a file, if that is one of the user's own. */
export function registerScript(file: string, code: string, map: string | undefined): void {
  if (INSTALLED.test(file) || file.startsWith(PACKAGE)) return;
  scripts.set(file, { code, map, isOfProgram: false });
  unloaded.add(file);
}

export function markLoaded(file: string, isByClient: boolean): void {
  const script = scripts.get(file);
  if (script === undefined) return;
  script.isOfProgram ||= !isByClient;
  unloaded.delete(file);
}

/** A session with its own thread responds at once. */
function post(method: string, parameters: object = {}): object | undefined {
  let response: object | undefined;
  session?.post(method, parameters, (_error, result) => {
    response = result;
  });
  return response;
}

/** Does nothing the second time, and in a Node that was built without the inspector. */
export function startCoverage(): void {
  if (session !== undefined || !process.features.inspector) return;
  session = new (builtIn<typeof import('node:inspector')>('node:inspector').Session)();
  session.connect();
  post('Profiler.enable');
  post('Profiler.startPreciseCoverage', { callCount: false, detailed: false });
}

function collect(): void {
  const { result = [] }: Partial<Profiler.TakePreciseCoverageReturnType> =
    post('Profiler.takePreciseCoverage') ?? {};
  for (const script of result) reported.push(script);
}

/**
 * Called between the slices of a behaviour. V8 inlines no function that it has not reported, so it reports after 1, 2,
 * 4, … slices of the thread: before hot code is optimized.
 */
export function collectEarly(): void {
  if (session === undefined || unloaded.size > 0) return;
  slices++;
  if ((slices & (slices - 1)) === 0) collect();
}

/** The name that esbuild gives it. */
const DEFAULT_EXPORT = /^stdin_default$/;

/** What is new since the last call, by `file:line:column name`: 1 for a function that has run, and otherwise 0. */
export function takeCoverage(folder: string): Record<string, number> {
  collect();
  const counts: Record<string, number> = {};
  for (const { url, functions } of reported.splice(0)) {
    const file = url.startsWith('file:') ? fileURLToPath(url) : url;
    const script = scripts.get(file);
    if (!script?.isOfProgram) continue;
    const positionOf = positionsIn(script);
    for (const { functionName: name, ranges } of functions) {
      const position = ranges[0] && !name.startsWith('<') && positionOf(ranges[0]);
      if (!position) continue;
      const key = `${relative(folder, file)}:${position} ${name.replace(DEFAULT_EXPORT, 'default') || '(anonymous)'}`;
      counts[key] = (counts[key] ?? 0) + (ranges[0]?.count ?? 0);
    }
  }
  return counts;
}

/** The helpers of esbuild and tsc, and the getters by which a module with top-level `await` exports. */
const GENERATED_LINE = /^(?:"use strict";\{)?var __\w+ = /;
const GENERATED_GETTER = /^get [\w$]+\(\) \{\s*return [\w$]+;\s*\}$/;
/** V8 compiles a function in parentheses early, and then misses its first call if that comes after a report. */
const OPENING_PARENTHESIS = /(?:[^\w$)\]\s.]|\breturn)\s*\(\s*$/;
/** Everything before this is generated. */
const END_OF_EXPORTS = /^module\.exports = __toCommonJS\d*\(/m;

/** Returns a function that maps a range of the code to `line:column` of the source; to nothing for generated code. */
function positionsIn({ code, map }: Script): (range: Profiler.CoverageRange) => string | undefined {
  const sourceMap = map && new SourceMap(JSON.parse(Buffer.from(map, 'base64').toString()));
  const lineStarts = [0, ...Array.from(code.matchAll(/\n/g), ({ index }) => index + 1)];
  const first = code.search(END_OF_EXPORTS);
  let line = 0;
  return ({ startOffset: start, endOffset: end }) => {
    // V8 sorts functions by their start.
    while ((lineStarts[line + 1] ?? Number.POSITIVE_INFINITY) <= start) line++;
    const column = start - (lineStarts[line] ?? 0);
    const isGenerated =
      start < first
      || GENERATED_LINE.test(code.slice(start - column, start))
      || GENERATED_GETTER.test(code.slice(start, end));
    if (isGenerated || end - start >= code.length) return undefined;
    if (OPENING_PARENTHESIS.test(code.slice(Math.max(0, start - 20), start))) return undefined;
    if (!sourceMap) return `${line + 1}:${column + 1}`;
    const entry = sourceMap.findEntry(line, column);
    return 'originalLine' in entry && entry.generatedLine === line
      ? `${entry.originalLine + 1}:${entry.originalColumn + 1}`
      : undefined;
  };
}
