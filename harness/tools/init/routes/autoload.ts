/** # The plugins that @fastify/autoload finds in a folder, and their prefixes */
import { posix } from 'node:path';
import type { StaticModules } from '../static/modules.ts';
import {
  concatenate,
  defaultOf,
  fieldOf,
  StaticObject,
  UNKNOWN,
  type Value,
} from '../static/values.ts';

/** Options that are not modelled. With one of them, no route is certain. */
const OTHER_OPTIONS = [
  'ignorePattern',
  'ignoreFilter',
  'matchFilter',
  'indexPattern',
  'scriptPattern',
  'maxDepth',
  'appendAutoPrefix',
  'encapsulate',
];
const INDEX = /^index\.[cm]?[jt]s$/;

function folderPrefix(folder: string, options: Value): Value {
  const usesNames = fieldOf(options, 'dirNameRoutePrefix') ?? true;
  if (usesNames !== true) return usesNames === false ? '' : UNKNOWN;
  if (fieldOf(options, 'routeParams') !== true) return folder;
  return folder.includes('__') ? UNKNOWN : folder.replace(/(^|\/)_/g, '$1:');
}

/** Returns the arguments of each call of `register`. */
export function autoloadedPlugins(
  modules: StaticModules,
  options: Value,
): readonly (readonly [plugin: Value, options: Value])[] {
  const dir = fieldOf(options, 'dir');
  if (typeof dir !== 'string' || OTHER_OPTIONS.some((name) => fieldOf(options, name) !== undefined))
    return [];
  const { project } = modules;
  return [...project.sources.keys()].flatMap((path) => {
    const folder = posix.relative(posix.join('/', dir), posix.join('/', path, '..'));
    const name = posix.basename(path);
    const index = project.list(posix.dirname(path)).find((each) => INDEX.test(each));
    if (
      folder.startsWith('..')
      || (index ?? name) !== name
      || /^[_.]?auto_?hooks\.|^\./i.test(name)
    )
      return [];
    const exports = modules.load(path);
    const plugin = defaultOf(exports);
    const setting = (key: string): Value => fieldOf(plugin, key) ?? fieldOf(exports, key);
    if (setting('autoload') === false) return [];
    const merged = new StaticObject()
      .assign(setting('autoConfig'))
      .assign(fieldOf(options, 'options'));
    const parts: Value[] = [
      merged.get('prefix') ?? '',
      setting('autoPrefix') ?? folderPrefix(folder, options),
    ];
    const prefix = setting('prefixOverride') ?? concatenate(parts, '/');
    // With hooks, versions differ in whether prefixes other than the folder's apply.
    const isCertain =
      !fieldOf(options, 'autoHooks')
      || prefix === concatenate(['', folderPrefix(folder, options)], '/');
    merged.fields.set('prefix', isCertain ? prefix : UNKNOWN);
    return [[plugin, merged] as const];
  });
}
