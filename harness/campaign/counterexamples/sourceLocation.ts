/**
 * # Source locations of actions and clauses
 *
 * Searches the modules that this process has loaded for their names. This needs no index, and finds a user's system
 * wherever it is.
 */

import { existsSync, readFileSync } from 'node:fs';
import { Session } from 'node:inspector';
import { dirname, isAbsolute, join, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { withSlashes } from '../../../impl/support/slashes.ts';
import { handlerOfAction } from '../../../protocol/framework/described/names.ts';
import {
  type BoundaryViolation,
  RecoveryViolation,
} from '../../../refinement/framework/violation.ts';
import type { Violation } from '../../../spec/framework/verdict.ts';
import { isOfClass } from '../../simulator/isOfClass.ts';
import { isTerminationClause } from '../../simulator/supervision/stepTimeout.ts';
import { moduleArchive } from '../threads/archive.ts';

/** A module's source. */
export interface Source {
  /** Its path in the project that it belongs to. */
  readonly path: string;
  /** True if it belongs to this package rather than to a user's project. */
  readonly isBuiltIn: boolean;
  /** True if it is specific to the service being checked. */
  readonly isOwn: boolean;
  readonly lines: readonly string[];
}

/** A line of a source, counted from 0. */
export interface SourceLine {
  readonly source: Source;
  readonly line: number;
}

/** Returns one line for each source location found for a violation's action and clause. */
export function formatSourceLocations(
  violation: BoundaryViolation,
  service: string,
  sources = loadedSources(service),
): readonly string[] {
  const { boundary, place: step, reason } = violation;
  const forgotten = isOfClass(violation, RecoveryViolation) ? violation.forgotten : undefined;
  const action = forgotten ?? step.action;
  const isHostViolation = boundary === 'B1' || forgotten !== undefined;
  const locations = [
    [`${action} in the protocol`, findAction(sources, action)],
    [`${action} in the host`, isHostViolation ? findHostAction(sources, action) : undefined],
    ['clause', findClause(sources, reason, boundary === 'liveness' ? step.host : undefined)],
  ] as const;
  return locations.flatMap(([label, found]) =>
    found === undefined ? [] : [`${label}: ${formatLocation(found)}`],
  );
}

export const formatLocation = ({ source, line }: SourceLine): string =>
  `${source.path}:${line + 1}`;

const quoted = (text: string): string => `(['"\`])${RegExp.escape(text)}\\1`;

/** Finds the definition of an action in the protocol. */
export const findAction = (sources: readonly Source[], action: string): SourceLine | undefined =>
  find(sources, new RegExp(`\\bname: ${quoted(action)}`), /^protocol/)
  ?? findHandler(handlerOfAction(action), sources);

/** Finds the line where the implementation returns the action's name, and not a message of that type. */
export const findHostAction = (
  sources: readonly Source[],
  action: string,
): SourceLine | undefined =>
  find(
    sources.filter(({ isOwn }) => isOwn),
    // The name follows `return`, or a `?` or `:` that starts the line, but not `type:`, `type ===` or `type !==`.
    new RegExp(`(?:\\breturn|^\\s+[?:]) .*(?<!type: |type [=!]== )${quoted(action)}`),
    /^impl/,
  );

/** Matches the text in quotes, or as a key: `text(`, `text: (`, `text: async (` or `text: helper(`. */
const keyOrString = (text: string): RegExp =>
  new RegExp(
    `${quoted(text)}|(?:^|[{,])\\s*${RegExp.escape(text)}(?:: (?:async )?\\w*(?: =>)?)? ?\\(`,
  );

/** Finds a string literal, such as the name of a clause. In a user's code, the key of a function comes first. */
function findText(sources: readonly Source[], text: string): SourceLine | undefined {
  const userSources = sources.filter(({ isBuiltIn }) => !isBuiltIn);
  const key = `(?:^|[{,])\\s*(?:${quoted(text)}|${RegExp.escape(text)})`;
  // Matches `key(`, `key: (`, `key: x =>`, or `key:` at the end of a line. The key may be quoted.
  const keyOfFunction = new RegExp(`${key}(?:\\(|:\\s*(?:$|\\(|\\w+ =>))`);
  return (
    find(userSources, keyOfFunction, EXAMPLES)
    ?? find(userSources, keyOrString(text), EXAMPLES)
    ?? find(sources, new RegExp(quoted(text)), /^(?!impl)/)
  );
}

/**
 * Finds the innermost clause of a violation that appears in the sources. For a liveness violation, `awaited` names the
 * unmet properties, which a description lists under `eventually`.
 */
export const findClause = (
  sources: readonly Source[],
  reason: Violation,
  awaited?: string,
): SourceLine | undefined =>
  (awaited === undefined ? undefined : findLivenessProperty(sources, awaited))
  ?? clausesOf(reason)
    // The termination clause has no source; only the step's location is useful.
    .map((clause) => (isTerminationClause(clause) ? undefined : findClauseText(sources, clause)))
    .find((found) => found !== undefined);

/** The clause that allows an observation of programs. A description defines it under the observation's name. */
export const observationClause = (observed: string): string =>
  `the specification allows \`${observed}\``;
const OBSERVATION_CLAUSE = /^the specification allows `(.*)`$/;

function findClauseText(sources: readonly Source[], clause: string): SourceLine | undefined {
  const observed = OBSERVATION_CLAUSE.exec(clause)?.[1];
  return observed === undefined
    ? findText(sources, clause)
    : find(sources, keyOrString(observed), EXAMPLES);
}

/** Finds the first property in a comma-separated list of names, which may themselves contain commas. */
function findLivenessProperty(sources: readonly Source[], awaited: string): SourceLine | undefined {
  const parts = awaited.split(', ');
  return parts
    .map((_, index) => parts.slice(0, parts.length - index).join(', '))
    .map((name) =>
      find(
        sources,
        new RegExp(`(?:${quoted(name)}|^\\s*${RegExp.escape(name)})\\s*[:(]`),
        EXAMPLES,
      ),
    )
    .find((found) => found !== undefined);
}

/** Restricts `find` to described systems: a user's files, which it always searches, and the built-in examples. */
const EXAMPLES = /^harness.examples/;

/** Returns the location of a string literal as `file:line`, if found. */
export function locateText(text: string, service: string): string | undefined {
  const found = findText(loadedSources(service), text);
  return found && formatLocation(found);
}

/** Finds an action of a described system: a method, or an object if the action waits. */
function findHandler(action: string, sources: readonly Source[]): SourceLine | undefined {
  const line = (before: string, after: string) =>
    new RegExp(`${before}\\s*${RegExp.escape(action)}${after}`);
  // The forms, in order: `name(`, `name: {` or `name: ({` starting a line; `actions: { name` or `on: { name`.
  const folders = /^protocol.(?!framework)|^harness.examples/;
  return (
    // A line that ends a statement calls a function of the same name, such as `update`.
    find(sources, line('^', '\\((?!.*;$)'), folders)
    ?? find(sources, line('^', ': \\{'), folders)
    ?? find(sources, line('^', ': \\(\\{'), EXAMPLES)
    ?? find(sources, line('(?:actions|on): \\{', '(?:\\(|: )'), EXAMPLES)
  );
}

/** The names of the clauses that failed, the innermost first. */
export const clausesOf = ({ failed, because }: Violation): readonly string[] => [
  ...(because?.[0] === undefined ? [] : clausesOf(because[0])),
  failed,
];

/** Returns the first matching line. Within this package, only paths that match `folders` are searched. */
function find(sources: readonly Source[], text: RegExp, folders: RegExp): SourceLine | undefined {
  for (const source of sources) {
    if (source.isBuiltIn && !folders.test(source.path)) continue;
    const line = source.lines.findIndex((each) => text.test(each));
    if (line >= 0) return { source, line };
  }
  return undefined;
}

/** The search order. The harness is last, because its lists repeat names defined elsewhere. */
const LEVELS = ['refinement', 'protocol', 'spec', 'impl', 'harness'];

/** The folder of one service's campaigns. All services share `servers`. */
const SERVICE_FOLDER = /^harness.services.(?!servers\b)/;

/** The lists of mistakes repeat the names of clauses, and define none. */
const MISTAKES = /^harness\/services\/\w+\/(?:mistakes\b|.*Mutants\.)/;

/** Returns the sources in search order: the user's, then this package's for the service, then shared ones. */
export function loadedSources(service: string): readonly Source[] {
  const thisPackage = projectOf(fileURLToPath(import.meta.url));
  const folder = service.replace(/-(.)/g, (_, letter: string) => letter.toUpperCase());
  const sources = loadedFiles().flatMap((file): readonly Source[] => {
    const project = projectOf(file) ?? dirname(file);
    const isBuiltIn = project === thisPackage;
    if (!isBuiltIn && file.includes(`${sep}node_modules${sep}`)) return [];
    const source = sourceFile(project, file);
    if (source === undefined) return [];
    const path = withSlashes(source.slice(project.length).replace(/^[\\/]/, ''));
    if (isBuiltIn && MISTAKES.test(path)) return [];
    let lines: readonly string[] | undefined;
    return [
      {
        path,
        isBuiltIn,
        isOwn: !isBuiltIn || path.split('/').includes(folder),
        // Most searches end in the user's files.
        get lines() {
          lines ??= readFileSync(source, 'utf8').split('\n');
          return lines;
        },
      },
    ];
  });
  const rank = ({ path, isBuiltIn, isOwn }: Source): number => {
    const [level = ''] = path.split('/');
    if (!isBuiltIn) return -1;
    // Tests and the campaigns of other services repeat names, too.
    if (path.endsWith('.test.ts')) return 2 * LEVELS.length + 1;
    if (!isOwn && SERVICE_FOLDER.test(path)) return 2 * LEVELS.length;
    return LEVELS.indexOf(level) + (isOwn ? 0 : LEVELS.length);
  };
  return sources
    .map((source) => ({ source, rank: rank(source) }))
    .sort((a, b) => a.rank - b.rank || (a.source.path < b.source.path ? -1 : 1))
    .map(({ source }) => source);
}

const CODE_FILE = /\.[cm]?[jt]sx?$/;

function loadedFiles(): readonly string[] {
  const urls = [...(moduleArchive()?.loaded ?? parsedScripts())];
  const files = urls.map((url) => (url.startsWith('file:') ? fileURLToPath(url) : url));
  return [...new Set(files.filter((file) => isAbsolute(file) && CODE_FILE.test(file)))];
}

/** The inspector hashes every script that it lists. */
function parsedScripts(): readonly string[] {
  const urls: string[] = [];
  const session = new Session();
  session.connect();
  session.on('Debugger.scriptParsed', ({ params }) => urls.push(params.url));
  session.post('Debugger.enable');
  session.disconnect();
  return urls;
}

const projects = new Map<string, string | undefined>();

/** The nearest folder with a package.json. */
function projectOf(file: string): string | undefined {
  const folder = dirname(file);
  if (folder === file) return undefined;
  if (!projects.has(folder))
    projects.set(folder, existsSync(join(folder, 'package.json')) ? folder : projectOf(folder));
  return projects.get(folder);
}

/**
 * Returns the TypeScript source of a compiled file if it is in a conventional location, otherwise the file itself if
 * that exists.
 */
function sourceFile(project: string, file: string): string | undefined {
  const dist = `${project}${sep}dist${sep}`;
  const typescript = file.slice(dist.length).replace(/\.js$/, '.ts');
  const folders = file.startsWith(dist) ? [project, `${project}${sep}src`] : [];
  return [...folders.map((folder) => folder + sep + typescript), file].find(existsSync);
}
