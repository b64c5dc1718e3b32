/**
 * # Records which statements of a user's implementation run
 *
 * It uses V8's block coverage, which adds counters to each function that is compiled while it is on. Counters in the
 * harness would double a campaign's time, so the harness and the description's own functions are compiled first. A
 * function that has run while its module was loaded has no counters either, and counts as having run completely.
 *
 * A thread calls `beginLoading`, loads the module, calls `endLoading`, and runs its batches in `withLinesNeverRun`.
 */
import { type Debugger, type Profiler, Session } from 'node:inspector';
import { SourceMap } from 'node:module';
import { dirname, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { withSlashes } from '../../../impl/support/slashes.ts';
import type { BatchResult } from '../batch.ts';

const PACKAGE_ROOT = new URL('../../..', import.meta.url).href;
/** The folders whose code runs in every step. */
const HOT_FOLDERS =
  /^(?:spec|protocol|refinement|impl\/(?:framework|network)|harness\/(?:simulator|models|campaign|explorer))\//;
const INSTALLED = /\/(?:node_modules|\.yarn)\//;

interface Script {
  readonly length: number;
  /** The statements that have not run: `file:line:column` in the source, by offset in the code. */
  readonly pending: Map<number, string>;
}

type Range = readonly [start: number, end: number];

let session: Session | undefined;
let stage: 'unused' | 'loading' | 'loaded' | 'recording' | 'off' = 'unused';
/** The implementation's files, by V8's id. */
const scripts = new Map<string, Script>();

/** A session with its own thread responds synchronously. */
function post<Result>(method: string, parameters: object = {}): Result {
  let response: unknown;
  session?.post(method, parameters, (_error, result) => {
    response = result;
  });
  return response as Result;
}

const takeCoverage = (): readonly Profiler.ScriptCoverage[] =>
  post<Profiler.TakePreciseCoverageReturnType>('Profiler.takePreciseCoverage').result;

/** Only a thread's first call has an effect. Under `NODE_V8_COVERAGE`, the counters belong to Node. */
export function beginLoading(): void {
  if (stage !== 'unused' || !process.features.inspector || process.env['NODE_V8_COVERAGE']) return;
  stage = 'loading';
  session = new Session();
  session.connect();
  post('Profiler.enable');
  post('Profiler.startPreciseCoverage', { callCount: true, detailed: false });
}

/** This thread will record no lines. */
export function stopRecording(): void {
  stage = 'off';
  post('Profiler.stopPreciseCoverage');
  session?.disconnect();
  session = undefined;
}

/** `path` is the module that has exported the system. */
export async function endLoading(system: object, path: string): Promise<void> {
  if (stage !== 'loading') return;
  const { implementation, ...model } = Object(Object(system).description);
  if (implementation === undefined) return stopRecording();
  stage = 'loaded';
  const whileLoading = takeCoverage();
  const { parse } = await import('acorn');
  const parsed: Debugger.ScriptParsedEventDataType[] = [];
  session?.on('Debugger.scriptParsed', ({ params }) => parsed.push(params));
  post('Debugger.enable');
  const modelSources = sourcesIn(model);
  const ownSources = sourcesIn(implementation);
  for (const script of parsed) {
    const { scriptId, url } = script;
    if (url.startsWith(PACKAGE_ROOT) && HOT_FOLDERS.test(url.slice(PACKAGE_ROOT.length)))
      compile(scriptId);
    if (!url.startsWith('file:') || url.startsWith(PACKAGE_ROOT) || INSTALLED.test(url)) continue;
    const code = post<Debugger.GetScriptSourceReturnType>('Debugger.getScriptSource', {
      scriptId,
    }).scriptSource;
    const modelRanges = rangesOf(modelSources, code);
    if (modelRanges.length > 0 && rangesOf(ownSources, code).length === 0) {
      compile(scriptId);
      continue;
    }
    const positionOf = positionsIn(code);
    for (const [start, end] of modelRanges) compile(scriptId, positionOf(start), positionOf(end));
    const sourceType = script.isModule ? 'module' : 'commonjs';
    const locate = locatorOf(script, dirname(resolve(path)));
    const pending = statementsIn(parse(code, { ecmaVersion: 'latest', sourceType }))
      .filter((offset) => !modelRanges.some(([start, end]) => start <= offset && offset < end))
      .flatMap((offset) => locate(positionOf(offset)).map((name) => [offset, name] as const));
    scripts.set(scriptId, { length: code.length, pending: new Map(pending) });
  }
  post('Debugger.disable');
  record(whileLoading);
  post('Profiler.startPreciseCoverage', { callCount: true, detailed: true });
}

/** Runs a batch, and adds to its tally the statements that no batch of this thread has run. */
export function withLinesNeverRun(runBatch: () => BatchResult): BatchResult {
  if (stage === 'loaded') {
    // Only one thread has explored the description, which may share functions with the implementation.
    takeCoverage();
    stage = 'recording';
  }
  const result = runBatch();
  if (stage !== 'recording') return result;
  record(takeCoverage());
  result.tally.neverRun = [...scripts.values()].flatMap(({ pending }) => [...pending.values()]);
  return result;
}

function record(coverage: readonly Profiler.ScriptCoverage[]): void {
  for (const { scriptId, functions } of coverage) {
    const script = scripts.get(scriptId);
    if (script === undefined) continue;
    const hasRun = new Uint8Array(script.length);
    // V8 lists a range before those that it contains.
    for (const { startOffset, endOffset, count } of functions.flatMap(({ ranges }) => ranges))
      hasRun.fill(Number(count > 0), startOffset, endOffset);
    for (const offset of script.pending.keys()) if (hasRun[offset]) script.pending.delete(offset);
  }
}

interface Position {
  readonly lineNumber: number;
  readonly columnNumber: number;
}

/** V8 compiles all functions in a range to list its breakpoints. */
function compile(scriptId: string, start: Partial<Position> = {}, end?: Position): void {
  post('Debugger.getPossibleBreakpoints', {
    start: { scriptId, lineNumber: 0, ...start },
    ...(end && { end: { scriptId, ...end } }),
  });
}

/** The source texts of the functions in a part of a description. */
function sourcesIn(value: unknown, seen = new Set<unknown>()): readonly string[] {
  if (typeof value === 'function') return [String(value)];
  if (typeof value !== 'object' || value === null || seen.has(value)) return [];
  seen.add(value);
  return Object.values(value).flatMap((part) => sourcesIn(part, seen));
}

const rangesOf = (sources: readonly string[], code: string): readonly Range[] =>
  sources.flatMap((source) => {
    const start = code.indexOf(source);
    return start < 0 ? [] : [[start, start + source.length] as const];
  });

/** The offsets of all statements in a syntax tree, and of the expressions that arrow functions return. */
function statementsIn(tree: unknown): readonly number[] {
  if (typeof tree !== 'object' || tree === null) return [];
  const { type = '', start, expression, body } = Object(tree);
  const isStatement = /^(?!Block|Empty)\w+Statement$|^VariableDeclaration$/.test(type);
  return [
    ...(isStatement ? [start] : []),
    ...(type === 'ArrowFunctionExpression' && expression ? [body.start] : []),
    ...Object.values(tree).flatMap(statementsIn),
  ];
}

function positionsIn(code: string): (offset: number) => Position {
  const starts = [0, ...Array.from(code.matchAll(/\n/g), ({ index }) => index + 1)];
  return (offset) => {
    const lineNumber = starts.findLastIndex((start) => start <= offset);
    return { lineNumber, columnNumber: offset - (starts[lineNumber] ?? 0) };
  };
}

/** Returns a function that names a position as `file:line:column`, or returns nothing for generated code. */
function locatorOf(
  { url, sourceMapURL = '' }: Debugger.ScriptParsedEventDataType,
  folder: string,
): (position: Position) => readonly string[] {
  const file = withSlashes(relative(folder, fileURLToPath(url)));
  const [, inline] = /^data:.*?base64,(.*)/.exec(sourceMapURL) ?? [];
  const map = inline && new SourceMap(JSON.parse(Buffer.from(inline, 'base64').toString()));
  return ({ lineNumber, columnNumber }) => {
    if (!map) return [`${file}:${lineNumber + 1}:${columnNumber + 1}`];
    const entry = map.findEntry(lineNumber, columnNumber);
    return 'originalLine' in entry
      ? [`${file}:${entry.originalLine + 1}:${entry.originalColumn + 1}`]
      : [];
  };
}
