/**
 * # The module that starts a project's server
 *
 * `ironfleet init` guesses it for the program `api` of the description that it writes. `mainModuleOf` chooses among the
 * scripts of package.json, its "main", and conventional file names. `scriptModule` splits a script into commands, and
 * `commandModule` recognises each tool: Nest, Next, Fastify, a runner such as `node` or `tsx`, or another dependency.
 */
import { posix } from 'node:path';
import { z } from '../../../impl/zod.ts';
import {
  isOutput,
  needsMetadata,
  outputOf,
  rootDirOf,
  sourceOf,
  withJsExtension,
} from './build.ts';
import type { InitNotes, NodeProject } from './project.ts';
import { type Command, commandsOf } from './scripts.ts';

export interface MainModule {
  /** The file to run. */
  readonly path: string;
  /** The project's own module that the server begins with, if there is one. */
  readonly source?: string | undefined;
  /** Set if that module is a plugin that fastify-cli registers with these options. */
  readonly plugin?: Readonly<Record<string, string>>;
  readonly args?: readonly string[];
  readonly execArgv?: readonly string[];
  readonly cwd?: string;
  /** The variables that the start script sets. */
  readonly env?: Readonly<Record<string, string>>;
  readonly needsBuild?: boolean;
}

const SCRIPTS = [
  ...['start', 'start:prod', 'start:production', 'prod', 'dev', 'start:dev', 'develop'],
  ...['serve', 'server', 'start:server', 'dev:server', 'start:api', 'dev:api'],
];
const WORKER_SCRIPT = /worker|consumer|queue/;
const RUNNER =
  /^(?:node|nodemon|tsx|ts-node(?:-dev|-esm)?|tsnd|node-dev|babel-node|pm2(?:-runtime)?|forever)$/;
const PRELOAD = /^(?:-r|--require|--import)$/;
/** Preloaded compilers are dropped, because the simulator compiles TypeScript itself. */
const COMPILER = /^(?:tsx|ts-node|@swc|@swc-node|@babel|esbuild-register)\b/;
/** Words that come before the module, or whose value could be mistaken for it. */
const FLAG_OR_SUBCOMMAND = /^(?:-.*|watch|start)$/;
const OPTION_WITH_VALUE =
  /^(?:--(?:(?:experimental-)?loader|ignore|ext|extensions|project|tsconfig|config|watch-path|name|delay|signal|include|exclude)|-[eiP])$/;
const CONVENTIONAL_PATHS = ['src/', '', 'lib/'].flatMap((folder) =>
  ['server', 'main', 'index', 'app'].map((name) => folder + name),
);

/** Used if no main module is found. A campaign then fails with this file name, which explains what is missing. */
const UNKNOWN_MODULE = 'FILL-IN-THE-MAIN-MODULE';

/** Prefers sources to build output, which may be missing or stale. But only a build has decorator metadata. */
function moduleFor(project: NodeProject, path: string): MainModule | undefined {
  const sourceOfOutput = sourceOf(project, path);
  const source = sourceOfOutput ?? project.moduleAt(path);
  if (source === undefined) return undefined;
  if (!source.endsWith('ts') || !needsMetadata(project)) return { path: source, source };
  const named = project.moduleAt(path) ?? withJsExtension(path);
  const predicted = outputOf(project, source);
  // If `path` names build output, it wins over the prediction, unless only the predicted file exists.
  const usesNamedOutput =
    sourceOfOutput !== undefined && (project.isFile(named) || !project.isFile(predicted));
  return { path: usesNamedOutput ? named : predicted, source, needsBuild: true };
}

type Preload = readonly [option: string, module: string];

/** Without a build, the simulator resolves path aliases itself, and preloads the sources of the project's modules. */
function execArgvOf(project: NodeProject, preloads: Preload[], needsBuild = false): string[] {
  return preloads
    .filter(([, name]) => !COMPILER.test(name))
    .filter(([, name]) => needsBuild || !name.startsWith('tsconfig-paths'))
    .flatMap(([option, name]) => {
      const source = !needsBuild && name.startsWith('.') && sourceOf(project, name);
      return [option, source ? `./${source}` : name];
    });
}

/** For commands such as `node -r x a.js`. The module is the first word that is no option, value or subcommand. */
function runnerModule(project: NodeProject, { words, cwd }: Command): MainModule | undefined {
  const rest = words
    .slice(1)
    .flatMap((word) => (/^--(?:require|import)=/.test(word) ? word.split('=') : word));
  const preloads: Preload[] = [];
  for (const [index, word] of rest.entries()) {
    const previous = rest[index - 1] ?? '';
    if (PRELOAD.test(previous)) preloads.push([previous, word]);
    const isWatched = words[0] === 'nodemon' && /^(?:-w|--watch)$/.test(previous);
    if (PRELOAD.test(previous) || OPTION_WITH_VALUE.test(previous) || isWatched) continue;
    if (FLAG_OR_SUBCOMMAND.test(word)) continue;
    // This is the configuration of a process manager such as pm2.
    if (word.includes('ecosystem') || word.endsWith('.json')) return undefined;
    const path = posix.join(cwd, (word === '.' && project.manifest.main) || word);
    // Build output without a known source is taken to be a bundle, or a folder with one.
    const bundle = /\.[cm]?js$/.test(path) ? path : posix.join(path, 'index.js');
    const main =
      moduleFor(project, path) ?? (isOutput(path) ? { path: bundle, needsBuild: true } : undefined);
    const execArgv = execArgvOf(project, preloads, main?.needsBuild);
    const args = words[0] === 'node' ? rest.slice(index + 1) : [];
    return main && { ...main, execArgv, args: args.slice(0, endOfArguments(args)) };
  }
  return undefined;
}

/** Redirections, variables and options of watchers mean nothing without a shell. */
function endOfArguments(args: readonly string[]): number {
  const index = args.findIndex((word) => /[<>$]|^--watch/.test(word));
  return index < 0 ? args.length : index;
}

function optionOf(words: readonly string[], ...names: readonly string[]): string | undefined {
  const split = words.flatMap((word) => (word.startsWith('--') ? word.split('=') : word));
  const index = split.findIndex((word) => names.includes(word));
  return index < 0 ? undefined : split[index + 1];
}

const nestConfig = z.object({
  sourceRoot: z.string().optional(),
  entryFile: z.string().optional(),
  compilerOptions: z.object({ webpack: z.unknown(), builder: z.unknown() }).partial().optional(),
});
const packageManifest = z.object({ bin: z.union([z.string(), z.record(z.string(), z.string())]) });
const nodemonConfig = z.object({ exec: z.string() });

/** The file of a command that one of the packages installs. */
function binOf(
  project: NodeProject,
  name: string,
  packages: readonly string[],
): string | undefined {
  for (const each of packages) {
    const folder = project.packageFolder(each);
    const bin = project.json(`${folder}/package.json`, packageManifest)?.bin ?? {};
    const commands = typeof bin === 'string' ? [[posix.basename(each), bin]] : Object.entries(bin);
    const file = commands.find(([command]) => command === name)?.[1];
    if (file !== undefined) return posix.join(folder, file);
  }
  return undefined;
}

function nestModule(project: NodeProject, args: readonly string[]): MainModule | undefined {
  const config = project.json('nest-cli.json', nestConfig) ?? {};
  const { sourceRoot = 'src', entryFile = 'main', compilerOptions } = config;
  const entry = optionOf(args, '--entryFile') ?? entryFile;
  const source = project.moduleAt(`${sourceRoot}/${entry}`);
  if (source === undefined) return undefined;
  // Only tsc mirrors folders above the source root. Other builders put the entry directly in dist or dist/apps/NAME.
  const usesTsc = !compilerOptions?.webpack && (compilerOptions?.builder ?? 'tsc') === 'tsc';
  const flat = posix.join('dist', /^apps\/[^/]+/.exec(sourceRoot)?.[0] ?? '', `${entry}.js`);
  const predicted = outputOf(project, source);
  return {
    path: usesTsc || project.isFile(predicted) ? predicted : flat,
    source,
    needsBuild: true,
  };
}

/** For `fastify start app.js`. Runs fastify-cli with the plugin's file, or with its build if it is TypeScript. */
function fastifyModule(project: NodeProject, words: readonly string[]): MainModule | undefined {
  const file = words.findLast((word) => /\.[cm]?[jt]s$/.test(word));
  const source = file && (sourceOf(project, file) ?? project.moduleAt(file));
  if (!source) return undefined;
  const prefix = optionOf(words, '-x', '--prefix');
  const pluginFile =
    source.endsWith('ts') && source === posix.normalize(file) ? outputOf(project, source) : file;
  const options = words.some((word) => /^(?:-o|--options)$/.test(word)) ? ['--options'] : [];
  return {
    path: `${project.packageFolder('fastify-cli')}/cli.js`,
    args: ['start', ...options, ...(prefix ? ['--prefix', prefix] : []), pluginFile],
    source,
    plugin: prefix ? { prefix } : {},
    needsBuild: source !== posix.normalize(pluginFile),
  };
}

function commandModule(project: NodeProject, command: Command): MainModule | undefined {
  const [tool = '', ...args] = command.words;
  const [action = ''] = args;
  if (tool === 'nest' && action === 'start') return nestModule(project, args);
  if (tool === 'next' && /^(?:start|dev|-.*|)$/.test(action))
    return {
      path: `${project.packageFolder('next')}/dist/bin/next`,
      args: ['start'],
      needsBuild: true,
    };
  if (tool === 'fastify' && action === 'start') return fastifyModule(project, args);
  if (RUNNER.test(tool)) return runnerModule(project, command);
  // Any other tool must look like a server, as `strapi start` and `remix-serve` do, and come from a dependency.
  if (!/^(?:start|serve)$/.test(action) && !tool.endsWith('-serve')) return undefined;
  const path = binOf(project, tool, Object.keys(project.manifest.dependencies));
  const needsBuild = 'build' in project.manifest.scripts;
  return path === undefined
    ? undefined
    : { path, args: args.slice(0, endOfArguments(args)), needsBuild };
}

/** If a source runs instead of its build, so must the modules that it finds by NODE_PATH. */
function envFor(project: NodeProject, { path }: MainModule, env: Command['env']): Command['env'] {
  const { NODE_PATH } = env;
  const isMoved = NODE_PATH !== undefined && isOutput(NODE_PATH) && !isOutput(path);
  return isMoved ? { ...env, NODE_PATH: `./${rootDirOf(project, path)}` } : env;
}

/** Uses the last command that runs a module, since earlier ones build or migrate. */
function scriptModule(project: NodeProject, script: string): MainModule | undefined {
  const { scripts } = project.manifest;
  const exec = project.json('nodemon.json', nodemonConfig)?.exec;
  const commands = commandsOf(script, scripts).flatMap((each): Command[] => {
    if (each.words[0] !== 'nodemon' || exec === undefined) return [each];
    const inheritEnv = (inner: Command) => ({ ...inner, env: { ...each.env, ...inner.env } });
    return [each, ...commandsOf(exec, scripts).map(inheritEnv)];
  });
  for (const command of commands.toReversed()) {
    const main = commandModule(project, command);
    if (main === undefined) continue;
    const { cwd, words } = command;
    // A framework's port option, as in `next start -p 4000`, becomes the variable PORT.
    const port = RUNNER.test(words[0] ?? '')
      ? undefined
      : optionOf(words, '-p', '--port')?.match(/\d+/)?.[0];
    // A `cd` into the build output is dropped if the source runs instead.
    const keepsCwd = cwd !== '.' && (main.needsBuild || !isOutput(cwd));
    return {
      ...main,
      env: { ...envFor(project, main, command.env), ...(port && { PORT: port }) },
      ...(keepsCwd && { cwd }),
    };
  }
  return undefined;
}

function* candidatesOf(project: NodeProject): Generator<readonly [string, MainModule | undefined]> {
  const { scripts, main } = project.manifest;
  // AdonisJS compiles to a package of its own, whatever the scripts run during development.
  const server =
    project.dependency('@adonisjs/core')
    && ['bin/server', 'server'].find((name) => project.isFile(`${name}.ts`));
  if (server) yield ['AdonisJS', { path: `build/${server}.js`, cwd: 'build', needsBuild: true }];
  for (const name of SCRIPTS)
    yield [`the script "${name}"`, scriptModule(project, scripts[name] ?? '')];
  if (main) yield ['"main" of package.json', moduleFor(project, main)];
  for (const path of CONVENTIONAL_PATHS) yield ['its name', moduleFor(project, path)];
}

export function mainModuleOf(project: NodeProject, { guesses, todos }: InitNotes): MainModule {
  const { compilerOptions, include, files, exclude = [] } = project.tsconfig;
  const buildsAllFiles = compilerOptions?.outDir && !include && !files;
  if (buildsAllFiles && !exclude.join().includes('ironfleet'))
    todos.push(
      'Add the description to "exclude" of your tsconfig, or tsc will build it too, which may move its other output.',
    );
  const candidates = [...candidatesOf(project)].flatMap(([origin, main]) =>
    main ? { origin, main } : [],
  );
  // Build output without a known source is the last resort, unless it runs in its own folder, as with AdonisJS.
  const { origin, main } =
    candidates.find((each) => each.main.source || !isOutput(each.main.path) || each.main.cwd)
    ?? candidates[0]
    ?? {};
  if (main === undefined) {
    todos.push(
      'Set `run` to the module that starts your server. No script of package.json names one.',
    );
    return { path: UNKNOWN_MODULE };
  }
  guesses.push(`api runs ${[main.path, ...(main.args ?? [])].join(' ')}, from ${origin}`);
  const worker = Object.entries(project.manifest.scripts)
    .map(([name, script]) => (WORKER_SCRIPT.test(name) ? scriptModule(project, script) : undefined))
    .find((each) => each !== undefined && each.path !== main.path);
  if (worker)
    todos.push(
      `If your requests start jobs, add a program that runs ${worker.path} with the same \`env\`.`,
    );
  if (main.needsBuild)
    todos.push('Build the project before each campaign: api runs the output of your build.');
  return main;
}
