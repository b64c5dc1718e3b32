/** # Maps positions in compiled code to the user's source */

import { readFileSync } from 'node:fs';
import { SourceMap, type SourceMapPayload, type SourceMapping } from 'node:module';
import { dirname, resolve } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { computeOnce } from '../core/caller.ts';
import type { SourcePosition } from '../core/simProgram.ts';

const COMMENT = /\/\/# sourceMappingURL=(\S+)\s*$/;
const INLINE = /^data:[^,]*;base64,/;

type Payload = Omit<SourceMapPayload, 'sources'> & { sources: string[] };

/** The `sourceMappingURL` of each compiled file: an inline map, or the path of one. */
const comments = new Map<string, string>();

const commentOf = (code: string): string | undefined =>
  COMMENT.exec(code.slice(code.lastIndexOf('//# ')))?.[1];

/** While a debugger is attached, compiled code gets inline source maps so that the debugger can find the sources. */
export const debugging = { isOn: false };

/** Records the source map of a file's code, and returns the code to compile. */
export function withSourceMap(code: string, file: string): string {
  const comment = commentOf(code);
  if (comment === undefined) return code;
  comments.set(file, comment);
  const map = debugging.isOn ? payloadOf(comment, file) : undefined;
  if (map === undefined) return code;
  const sources = map.sources.map((source) => pathToFileURL(source).href);
  const json = JSON.stringify({ ...map, sources, sourcesContent: map.sources.map(contentOf) });
  const url = `data:application/json;base64,${Buffer.from(json).toString('base64')}`;
  return `${code.slice(0, code.lastIndexOf('//# '))}//# sourceMappingURL=${url}\n`;
}

function contentOf(file: string): string | undefined {
  try {
    return readFileSync(file, 'utf8');
  } catch {
    return undefined;
  }
}

/** Loads the map at a `sourceMappingURL`, with absolute paths. Returns `undefined` if it is missing or malformed. */
function payloadOf(comment: string, file: string): Payload | undefined {
  try {
    const isInline = INLINE.test(comment);
    const path = isInline ? file : fileURLToPath(new URL(comment, pathToFileURL(file)));
    const json = isInline ? Buffer.from(comment.replace(INLINE, ''), 'base64') : readFileSync(path);
    const map: Payload = JSON.parse(json.toString());
    // esbuild names its input relative to the working directory, or not at all.
    const isItself = (source: string): boolean =>
      decodeURIComponent(source) === '<stdin>'
      || (/\.[cm]?tsx?$/.test(file) && map.sources.length === 1);
    const sources = map.sources.map((source) => {
      if (isItself(source)) return file;
      if (source.startsWith('file:')) return fileURLToPath(source);
      return resolve(dirname(path), map.sourceRoot ?? '', decodeURIComponent(source));
    });
    return { ...map, sourceRoot: '', sources };
  } catch {
    return undefined;
  }
}

function applySourceMap(
  comment: string | undefined,
  key: string,
  position: SourcePosition,
): SourcePosition {
  const map = computeOnce(`${key} ${position.file}`, () => {
    const payload = comment === undefined ? undefined : payloadOf(comment, position.file);
    return payload && new SourceMap(payload);
  });
  const entry = map?.findEntry(position.line, position.column) ?? {};
  if (!('originalSource' in entry) || entry.originalSource === undefined) return position;
  const { originalSource, originalLine, originalColumn } = entry as SourceMapping;
  return { file: originalSource, line: originalLine, column: originalColumn };
}

/** Applies the source map of the simulator's translation, then the one from the user's own build. */
export function originalPositionOf(position: SourcePosition): SourcePosition {
  const { file } = position;
  const compiledComment = comments.get(file);
  const inFile = applySourceMap(compiledComment, 'source map', position);
  const buildComment = computeOnce(`source map comment ${file}`, () =>
    commentOf(contentOf(file) ?? ''),
  );
  return inFile.file === file && buildComment !== compiledComment
    ? applySourceMap(buildComment, 'own source map', inFile)
    : inFile;
}
