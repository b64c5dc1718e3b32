/**
 * # Function coverage of the user's files, or of this project's servers
 *
 * Uses V8's precise coverage in binary, per-function mode, which adds no instrumentation and leaves the optimiser on.
 * V8 reports a function once, after its first run, together with its directly nested functions that have not run.
 */
import type { Profiler, Session } from 'node:inspector';
import { SourceMap } from 'node:module';
import { join, relative, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { withSlashes } from '../../../../impl/support/slashes.ts';
import { builtIn } from '../core/seams.ts';

/** The root of this package, which includes the Redis stand-in. */
const PACKAGE_ROOT = fileURLToPath(import.meta.url.replace(/^(.*\/)harness\/programs\/.*$/, '$1'));
const SERVERS_ROOT = join(PACKAGE_ROOT, 'impl', sep);
export const INSTALLED = /[\\/](?:node_modules|\.yarn)[\\/]/;

interface Script {
  readonly code: string;
  /** In base64. */
  readonly map: string | undefined;
  /** A file that only clients load belongs to the description, which runs mainly in another thread. */
  isLoadedByProgram: boolean;
}

const scripts = new Map<string, Script>();
/** Files that are compiled and have not run. A report now would lose their functions. */
const unloaded = new Set<string>();
let session: Session | undefined;
/** V8's reports since the last `takeCoverage`. */
const pendingReports: Profiler.ScriptCoverage[] = [];
let sliceCount = 0;

/** Records the compiled code of a file, if it is one of the user's files or of the servers. */
export function registerScript(file: string, code: string, map: string | undefined): void {
  if (file.startsWith(SERVERS_ROOT)) scripts.set(file, { code, map, isLoadedByProgram: true });
  // The rest is for the user's files. The servers are inside `PACKAGE_ROOT`.
  if (INSTALLED.test(file) || file.startsWith(PACKAGE_ROOT)) return;
  scripts.set(file, { code, map, isLoadedByProgram: false });
  unloaded.add(file);
}

export function markLoaded(file: string, isByClient: boolean): void {
  const script = scripts.get(file);
  if (script === undefined) return;
  script.isLoadedByProgram ||= !isByClient;
  unloaded.delete(file);
}

/** An inspector session connected to its own thread responds synchronously. */
function post(method: string, parameters: object = {}): object | undefined {
  let response: object | undefined;
  session?.post(method, parameters, (_error, result) => {
    response = result;
  });
  return response;
}

/** A no-op if coverage has already started, or if Node was built without the inspector. */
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
  for (const script of result) pendingReports.push(script);
}

/**
 * Called before each slice: the steps that one request to the thread runs. V8 does not inline a function until it has
 * reported it, so coverage is collected at 1, 2, 4, … slices of the thread, before hot code is optimised.
 */
export function collectEarly(): void {
  if (session === undefined || unloaded.size > 0) return;
  sliceCount++;
  if ((sliceCount & (sliceCount - 1)) === 0) collect();
}

/** esbuild's name for a default export. */
const DEFAULT_EXPORT = /^stdin_default$/;

/**
 * Returns the changes since the last call, keyed by `file:line:column name`: 1 if the function has run, otherwise 0.
 */
export function takeCoverage(folder: string, ofServers: boolean): Record<string, number> {
  collect();
  const counts: Record<string, number> = {};
  for (const { url, functions } of pendingReports.splice(0)) {
    const file = url.startsWith('file:') ? fileURLToPath(url) : url;
    const script = scripts.get(file);
    if (!script?.isLoadedByProgram || file.startsWith(SERVERS_ROOT) !== ofServers) continue;
    const positionOf = createPositionMapper(script);
    for (const { functionName: name, ranges } of functions) {
      // V8's own functions have names such as `<instance_members_initializer>`.
      const position = ranges[0] && !name.startsWith('<') && positionOf(ranges[0]);
      if (!position) continue;
      const key = `${withSlashes(relative(folder, file))}:${position} ${name.replace(DEFAULT_EXPORT, 'default') || '(anonymous)'}`;
      counts[key] = (counts[key] ?? 0) + (ranges[0]?.count ?? 0);
    }
  }
  return counts;
}

/** The start of a line that defines a helper of esbuild or tsc, such as `var __toESM = `. */
const GENERATED_LINE = /^(?:"use strict";.*?\{(?:yield;)*)?var __\w+ = /;
/** The code before the generator that contains an ES module. */
export const BEFORE_MODULE = '"use strict";return(';
/** A getter by which a module with top-level `await` exports. */
const GENERATED_GETTER = /^get [\w$]+\(\) \{\s*return [\w$]+;\s*\}$/;
/** V8 compiles a function in parentheses early, and then misses its first call if that comes after a report. */
const OPENING_PARENTHESIS = /(?:[^\w$)\]\s.]|\breturn)\s*\(\s*$/;
/** Everything before this is generated. */
const END_OF_EXPORTS = /^module\.exports = __toCommonJS\d*\(/m;

/**
 * Returns a function that maps a range of the code to `line:column` in the source, or to `undefined` for generated
 * code.
 */
function createPositionMapper({
  code,
  map,
}: Script): (range: Profiler.CoverageRange) => string | undefined {
  const sourceMap = map && new SourceMap(JSON.parse(Buffer.from(map, 'base64').toString()));
  const lineStarts = [0, ...Array.from(code.matchAll(/\n/g), ({ index }) => index + 1)];
  const userCodeStart = code.search(END_OF_EXPORTS);
  let line = 0;
  return ({ startOffset: start, endOffset: end }) => {
    // V8 sorts functions by their start.
    while ((lineStarts[line + 1] ?? Number.POSITIVE_INFINITY) <= start) line++;
    const column = start - (lineStarts[line] ?? 0);
    const isGenerated =
      start < userCodeStart
      || (start === BEFORE_MODULE.length && code.startsWith(BEFORE_MODULE))
      || GENERATED_LINE.test(code.slice(start - column, start))
      || GENERATED_GETTER.test(code.slice(start, end));
    const isWholeModule = end - start >= code.length;
    if (isGenerated || isWholeModule) return undefined;
    if (OPENING_PARENTHESIS.test(code.slice(Math.max(0, start - 20), start))) return undefined;
    if (!sourceMap) return `${line + 1}:${column + 1}`;
    const entry = sourceMap.findEntry(line, column);
    return 'originalLine' in entry && entry.generatedLine === line
      ? `${entry.originalLine + 1}:${entry.originalColumn + 1}`
      : undefined;
  };
}
