/** # Parses a program's Node options from `NODE_OPTIONS` and `execArgv` */
import { UsageError } from '../../impl/support/usageError.ts';
import type { StartupOptions } from './worldMessages.ts';

/** Options that only concern memory, warnings, stacks or features that the world always has. */
const NO_EFFECT = new RegExp(
  `^--(?:${[
    'max-(?:old|semi)-space-size(?:-percentage)?=.+',
    'enable-source-maps|stack-trace-limit=.+',
    'no-warnings|no-deprecation|disable-warning=.+|trace-(?:warnings|deprecation|uncaught)',
    'experimental-(?:strip-types|require-module|detect-module|vm-modules)',
    'experimental-(?:modules|json-modules|import-meta-resolve|fetch|sqlite)',
    'unhandled-rejections=throw',
  ].join('|')})$`,
);

const SYNONYMS: Readonly<Record<string, string>> = {
  '-r': '--require',
  '--experimental-loader': '--loader',
};
const SIMULATED = /^--(?:require|import|loader|env-file(?:-if-exists)?)$/;

/** The world compiles TypeScript itself, so these loaders have nothing to do. */
const TYPESCRIPT_LOADER =
  /^(?:tsx(?:\/(?:esm|cjs))?|ts-node\/(?:esm|register)(?:\/transpile-only)?)$/;

/** Splits as Node does: at spaces, except between double quotes, where a backslash escapes. */
const split = (text: string): readonly string[] =>
  (text.match(/(?:"(?:\\.|[^"\\])*"|[^ ])+/g) ?? []).map((word) =>
    word.replace(/"((?:\\.|[^"\\])*)"/g, (_, quoted: string) => quoted.replace(/\\(.)/g, '$1')),
  );

type Option = readonly [name: string, value: string];

function parse(
  words: readonly string[],
  source: string,
  onUnknown: (word: string) => void,
): readonly Option[] {
  const options: Option[] = [];
  const rest = [...words];
  for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
    const [flag = '', ...parts] = word.split('=');
    const name = SYNONYMS[flag] ?? flag.replaceAll('_', '-');
    const takesValue =
      SIMULATED.test(name) || /^--(?:disable-warning|unhandled-rejections)$/.test(name);
    const value = parts.length === 0 && takesValue ? (rest.shift() ?? '') : parts.join('=');
    if (takesValue && (value === '' || value.startsWith('-')))
      throw new UsageError(`${source}: ${flag} needs a value`);
    if (NO_EFFECT.test(value === '' ? name : `${name}=${value}`)) continue;
    if (!SIMULATED.test(name)) onUnknown(word);
    else if (!TYPESCRIPT_LOADER.test(value)) options.push([name, value]);
  }
  return options;
}

/**
 * Throws a UsageError if `execArgv` has an option that cannot be simulated. Such options in `NODE_OPTIONS` are only
 * ignored, because the environment is often copied from production.
 */
export function startupOf(
  group: string,
  execArgv: readonly string[],
  nodeOptions = '',
): StartupOptions {
  const ignored: string[] = [];
  const source = `\`execArgv\` of ${group}`;
  const options = [
    ...parse(split(nodeOptions), `NODE_OPTIONS of ${group}`, (word) => ignored.push(word)),
    ...parse(execArgv, source, (word) => {
      throw new UsageError(
        `${source}: the option ${word} cannot be simulated; leave it out. --import, --require, --loader and --env-file work`,
      );
    }),
  ];
  const values = (wanted: string): readonly string[] =>
    options.flatMap(([name, value]) => (name === wanted ? [value] : []));
  const envFiles = options
    .filter(([name]) => name.startsWith('--env-file'))
    .map(([name, path]) => ({ path, isOptional: name !== '--env-file' }));
  return {
    execArgv,
    ignored,
    envFiles,
    requires: values('--require'),
    loaders: values('--loader'),
    imports: values('--import'),
  };
}
