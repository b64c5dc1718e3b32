/** # Generates the source of a project's first system description */
import { basename, resolve } from 'node:path';
import { type Environment, environmentOf } from './environment.ts';
import { type MainModule, mainModuleOf } from './mainModule.ts';
import type { InitNotes, NodeProject } from './project.ts';
import { type Route, routesOf } from './routes.ts';
import { type DatabaseServers, serversOf } from './servers.ts';

export interface Draft extends InitNotes {
  readonly text: string;
}

/** How many routes are suggested in each list. */
const MAX_ROUTES = 12;

/** Returns any text as a JavaScript string literal. */
const quoted = (text: string): string =>
  `'${JSON.stringify(text).slice(1, -1).replaceAll("'", "\\'")}'`;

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
      ? quoted(`./${prepare.path}`)
      : `{ command: ${quoted(prepare.command)}, env }`);
  return [
    ...(sql ? [`db: ${sql}(${step ? `{ prepare: ${step} }` : ''}),`] : []),
    ...(hasRedis ? ['redis: redis(),'] : []),
  ];
}

function apiLines({ path, execArgv }: MainModule): readonly string[] {
  const parts = [
    `run: ${quoted(`./${path}`)}`,
    ...(execArgv.length > 0 ? [`execArgv: [${execArgv.map(quoted).join(', ')}]`] : []),
    'env',
  ];
  return [`api: { ${parts.join(', ')} },`];
}

function suggestions(routes: readonly Route[], example: string): readonly string[] {
  const requests = routes.map(
    ({ method, path }) => `${method} ${path}${/^P/.test(method) ? ' {}' : ''}`,
  );
  const omitted = requests.length - MAX_ROUTES;
  return [
    ...(requests.length > 0 ? requests : [example])
      .slice(0, MAX_ROUTES)
      .map((each) => `// ${quoted(each)},`),
    ...(omitted > 0 ? [`// and ${omitted} more`] : []),
  ];
}

function requestLines(port: number, routes: readonly Route[]): readonly string[] {
  const [reads, writes] = [true, false].map((isRead) =>
    routes.filter(({ method }) => isRead === (method === 'GET')),
  );
  return [
    `to: 'http://api:${port}',`,
    '// Sent first, one after the other: to sign up, to log in, to create what the others need.',
    'setup: [],',
    '// FILL IN: the requests that may overlap, with their JSON. One is enough: it also overlaps with itself.',
    ...block(
      'concurrent: [',
      suggestions(writes ?? [], 'POST /signup {"email":"ann@example.com"}'),
      '],',
    ),
    '// Sent last. Their bodies are compared too, which shows a lost update.',
    ...block('after: [', suggestions(reads ?? [], 'GET /users'), '],'),
  ];
}

export function draftOf(project: NodeProject): Draft {
  const notes: InitNotes = { guesses: [], todos: [] };
  const main = mainModuleOf(project, notes);
  const servers = serversOf(project, notes);
  const environment = environmentOf(project, servers, notes);
  const routes = routesOf(project);
  notes.todos.unshift(
    `Put the requests that may overlap into \`requests.concurrent\`.${routes.length > 0 ? ' Routes from your sources are there as comments.' : ''}`,
  );
  const imports = ['definePrograms', servers.sql, servers.hasRedis && 'redis'].filter(Boolean);
  const description = [
    `name: ${quoted(project.manifest.name || basename(resolve(project.folder)) || 'backend')},`,
    ...block('programs: {', [...serverLines(servers), ...apiLines(main)], '},'),
    '// Overlapping requests must get the responses of some sequential order of them.',
    ...block('requests: {', requestLines(environment.port, routes), '},'),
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
