/** # Generates the source of a project's first system description */
import { basename, resolve } from 'node:path';
import { type Environment, environmentOf } from './environment.ts';
import { exampleEnvOf } from './exampleEnv.ts';
import { type MainModule, mainModuleOf } from './mainModule.ts';
import type { InitNotes, NodeProject } from './project.ts';
import { type Api, apiOf } from './routes/routes.ts';
import { type DatabaseServers, serversOf } from './servers.ts';

export interface Draft extends InitNotes {
  readonly text: string;
}

/** How many routes are suggested in each list. */
const MAX_ROUTES = 12;

const LEFT_OUT = 'Routes whose full path is not certain were left out.';

/** Returns any text as a JavaScript string literal. It has no line separator, which would end a comment. */
const quoted = (text: string): string =>
  `'${JSON.stringify(text)
    .slice(1, -1)
    .replaceAll("'", "\\'")
    .replace(/[\u2028\u2029]/g, (each) => `\\u${each.charCodeAt(0).toString(16)}`)}'`;

const quotedPath = (path: string): string => quoted(path.startsWith('../') ? path : `./${path}`);

const indented = (lines: readonly string[]): readonly string[] => lines.map((line) => `  ${line}`);

const block = (open: string, lines: readonly string[], close: string): readonly string[] => [
  open,
  ...indented(lines),
  close,
];

const envLines = ({ values, unset }: Environment): readonly string[] => [
  ...Object.entries(values).map(([name, value]) => `${name}: ${quoted(value)},`),
  ...unset.map((name) => `// ${name}: '',`),
];

function serverLines({ sql, prepare, hasRedis }: DatabaseServers): readonly string[] {
  const step =
    prepare
    && ('path' in prepare
      ? quotedPath(prepare.path)
      : `{ command: ${quoted(prepare.command)}, env }`);
  // MariaDB would reject the password in `env` during `prepare`.
  const settings =
    sql === 'mariadb' && prepare && 'command' in prepare
      ? ', settings: { skip_grant_tables: true }'
      : '';
  return [
    ...(sql ? [`db: ${sql}(${step ? `{ prepare: ${step}${settings} }` : ''}),`] : []),
    ...(hasRedis ? ['redis: redis(),'] : []),
  ];
}

function apiLines({ path, args = [], execArgv = [], cwd }: MainModule): readonly string[] {
  const parts = [
    `run: ${quotedPath(path)}`,
    ...Object.entries({ args, execArgv }).flatMap(([key, words]) =>
      words.length > 0 ? `${key}: [${words.map(quoted).join(', ')}]` : [],
    ),
    ...(cwd === undefined ? [] : [`cwd: ${quotedPath(cwd)}`]),
    'env',
  ];
  return [`api: { ${parts.join(', ')} },`];
}

function suggestions(routes: readonly string[]): readonly string[] {
  const requests = routes.map((route) => (route.startsWith('P') ? `${route} {}` : route));
  const omitted = requests.length - MAX_ROUTES;
  return [
    ...requests.slice(0, MAX_ROUTES).map((each) => `// ${quoted(each)},`),
    ...(omitted > 0 ? [`// and ${omitted} more`] : []),
  ];
}

function requestLines(port: number, { routes, isIncomplete }: Api): readonly string[] {
  const reads = routes.filter((route) => route.startsWith('GET '));
  const writes = routes.filter((route) => !route.startsWith('GET '));
  return [
    `to: 'http://api:${port}',`,
    `// A request is a method, a path and perhaps a body of JSON.${isIncomplete ? ` ${LEFT_OUT}` : ''}`,
    '// Sent first, one after the other: to sign up, to log in, to create what the others need.',
    'setup: [],',
    '// FILL IN: the requests that may overlap, with their JSON. One is enough: it also overlaps with itself.',
    ...block('concurrent: [', suggestions(writes), '],'),
    '// Sent last. Their bodies are compared too, which shows a lost update.',
    ...block('after: [', suggestions(reads), '],'),
    '// A difference from every serial order fails, unless `ignore` names it. The report offers that line.',
  ];
}

export function draftOf(project: NodeProject): Draft {
  const notes: InitNotes = { obstacles: [], guesses: [], todos: [] };
  const main = mainModuleOf(project, notes);
  const example = exampleEnvOf(project);
  const servers = serversOf(project, example, notes);
  const environment = environmentOf(project, main, example, servers, notes);
  const api = apiOf(project, main, environment, notes);
  const { port = environment.port } = api;
  const origin = port === environment.port ? environment.portOrigin : 'its call of listen';
  notes.guesses.push(
    `api listens on port ${port}, ${origin ? `from ${origin}` : 'if it reads PORT'}`,
  );
  notes.todos.unshift(
    [
      'Put the requests that may overlap into `requests.concurrent`.',
      ...(api.routes.length > 0 ? ['Your routes are there as comments.'] : []),
      ...(api.isIncomplete ? [LEFT_OUT] : []),
    ].join(' '),
  );
  const imports = ['definePrograms', servers.sql, servers.hasRedis && 'redis'].filter(Boolean);
  const description = [
    `name: ${quoted(project.manifest.name || basename(resolve(project.folder)) || 'backend')},`,
    ...block('programs: {', [...serverLines(servers), ...apiLines(main)], '},'),
    '// Overlapping requests must get the responses of some sequential order of them.',
    ...block('requests: {', requestLines(port, api), '},'),
    ...(servers.sql
      ? [
          '// Checked after each commit:',
          "// invariants: { 'no debts': 'select balance >= 0 as ok, id from accounts' },",
        ]
      : []),
  ];
  const lines = [
    '// The guide is harness/docs/check/programs.md in the package ironfleet.',
    `import { ${imports.join(', ')} } from 'ironfleet/harness';`,
    '',
    '// The complete environment of api. The name of each program is its host name.',
    ...block('const env = {', envLines(environment), '};'),
    '',
    ...block('export default definePrograms({', description, '});'),
  ];
  return { ...notes, text: `${lines.join('\n')}\n` };
}
