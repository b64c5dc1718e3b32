/** # Relates a project's sources to its build output */
import { posix } from 'node:path';
import type { NodeProject } from './project.ts';

const OUTPUT_FOLDER = /^(?:dist|build|out|\.output|\.next)(?:\/|$)/;

export const isOutput = (path: string): boolean => OUTPUT_FOLDER.test(posix.normalize(path));

/** Returns the source of a path in the build output. */
export function sourceOf(project: NodeProject, path: string): string | undefined {
  const { outDir, rootDir = 'src' } = project.tsconfig.compilerOptions ?? {};
  const inOutDir = posix.relative(posix.join('/', outDir ?? 'dist'), posix.join('/', path));
  if (inOutDir.startsWith('..') && !isOutput(path)) return undefined;
  const rest = inOutDir.startsWith('..')
    ? posix.normalize(path).replace(OUTPUT_FOLDER, '')
    : inOutDir;
  return [rootDir, '.', 'src']
    .map((root) => project.moduleAt(posix.join(root, rest)))
    .find(Boolean);
}

/** Without `rootDir`, tsc mirrors the innermost folder that has all its inputs. */
export function rootDirOf(project: NodeProject, source: string): string {
  const { compilerOptions, include, files, exclude = [] } = project.tsconfig;
  if (compilerOptions?.rootDir !== undefined) return compilerOptions.rootDir;
  const [top = '.'] = posix.dirname(source).split('/');
  const covers = (patterns: readonly string[], path: string): boolean =>
    patterns.some((each) => path.startsWith(posix.normalize(each).replace(/\*.*/, '')));
  const folders = exclude.filter((each) => !each.startsWith('*'));
  const hasOthers = [...project.sources.keys()].some(
    (path) =>
      path.endsWith('ts')
      && !path.startsWith(`${top}/`)
      && covers(include ?? files ?? ['*'], path)
      && !covers(folders, path),
  );
  return hasOthers ? '.' : top;
}

export const withJsExtension = (path: string): string =>
  posix.normalize(path).replace(/(?:\.([cm]?)[jt]s)?$/, '.$1js');

/** Returns the file that a source is compiled to. An existing build takes priority over the prediction. */
export function outputOf(project: NodeProject, source: string): string {
  const { outDir = 'dist' } = project.tsconfig.compilerOptions ?? {};
  const under = (root: string): string =>
    withJsExtension(posix.join(outDir, posix.relative(root, source)));
  const predicted = under(rootDirOf(project, source));
  const others = ['.', posix.dirname(source)].map(under);
  return [predicted, ...others].find(project.isFile) ?? predicted;
}

/** A pattern such as that of TypeORM's entities. The build would load second copies of its own classes from there. */
const SOURCE_PATTERN = /['"`](?:\.\/)?src\/[\w/.-]*\*[\w/*.-]*\.ts['"`]/;

/** Only a build has decorator metadata with the types of other files. */
export function needsMetadata(project: NodeProject): boolean {
  const sources = [...project.sources.values()];
  return (
    project.dependency('@nestjs/core') !== undefined
    || (project.tsconfig.compilerOptions?.emitDecoratorMetadata === true
      && sources.some((code) => /^[ \t]*@\w+\(/m.test(code))
      && !sources.some((code) => SOURCE_PATTERN.test(code)))
  );
}
