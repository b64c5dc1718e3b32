// @module-tag deep
/** Compiles the examples in doc comments against the built package, and runs the complete ones against real servers. */
import { execFile } from 'node:child_process';
import { copyFileSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { createCerts } from '../../../../impl/identity/createCerts.ts';
import { ROOT } from '../../testing/pages.ts';
import { CLI, freePorts, ServerProcess } from '../../testing/serverProcess.ts';
import { testFolder } from '../../testing/testFolder.ts';
import { withImports } from './imports.ts';
import { readApi } from './readApi.ts';

const folder = testFolder();
const api = readApi();

const COMPLETE_EXAMPLES = new Map(
  [
    ...api.entries.filter(({ kind }) => kind !== 'error'),
    ...api.entries
      .filter(({ kind }) => kind === 'value')
      .flatMap(({ name, members }) =>
        members.map((each) => ({ ...each, name: `${name}.${each.name}` })),
      ),
    ...api.sections.map(({ title, doc }) => ({ name: title, doc })),
  ]
    .filter(({ doc }) => doc.example !== '')
    .map(({ name, doc }) => [name, doc.example]),
);

const partsOf = (title: string) => api.sections.find((each) => each.title === title)?.members ?? [];

const properties = (title: string, names = /./): string =>
  partsOf(title)
    .filter(({ name }) => names.test(name))
    .map(({ doc }) => doc.example)
    .join(',\n');

const ERROR_EXAMPLES = api.entries.flatMap(({ kind, doc }) =>
  kind === 'error' ? doc.example : [],
);

/** The examples of errors and parts are fragments. They are compiled in the place where a user would write them. */
const FRAGMENTS = `
declare const error: unknown, store: StoreClient, table: ShtClient, pendingRequests: Promise<unknown>[];
declare let since: number, lock: StoreLock;
${ERROR_EXAMPLES.join('\n')}
declare const ElectionHost: new (context: Place, recovered: unknown) =>
  RunningHost & { term: number; leads: boolean; until: number };
defineSystem({ ${properties('Parts of a system')} }).check({ ${properties('Options of check')} });
defineSystem({ name: '', messages: { take: {} }, ${properties('Hosts with roles')} });
defineSystem({
  ${properties('Parts of a system', /^(?:name|settings|messages|initial)$/)},
  on: {
    stand({ ${partsOf('Handler arguments').map(({ name }) => name)} }) {
      ${partsOf('Handler arguments')
        .map(({ doc }) => doc.example)
        .join('\n')}
    },
  },
});
definePrograms({ ${properties('Parts of a description')} });
definePrograms({
  name: '',
  programs: { api: { ${properties('Program options')} }, db: postgres({ ${properties('Database options')} }) },
  requests: { ${properties('Parts of requests')} },
});`;

const node = (...args: readonly string[]) =>
  new Promise<{ code: number | null; output: string }>((resolve) => {
    const child = execFile(
      process.execPath,
      args,
      { cwd: folder, timeout: 150_000 },
      (_, out, errors) => resolve({ code: child.exitCode, output: out + errors }),
    );
  });

let compiled: Awaited<ReturnType<typeof node>>;

beforeAll(async () => {
  mkdirSync(join(folder, 'node_modules'));
  symlinkSync(ROOT, join(folder, 'node_modules/ironfleet'));
  for (const name of ['@types', 'fast-check']) {
    symlinkSync(join(ROOT, 'node_modules', name), join(folder, 'node_modules', name));
  }
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
  const files = [...COMPLETE_EXAMPLES, ['fragments', FRAGMENTS]].map(([name, example]) => {
    writeFileSync(join(folder, `${name}.ts`), withImports(api, example));
    return `${name}.ts`;
  });
  const options =
    '--strict --noUncheckedIndexedAccess --skipLibCheck --module nodenext --target es2023 --types node';
  compiled = await node(
    join(ROOT, 'node_modules/typescript/bin/tsc'),
    ...options.split(' '),
    ...files,
  );
});

test('all examples compile', () => {
  const parts = api.sections.flatMap(({ members }) => members);
  expect(parts.map(({ doc }) => doc.example).filter((code) => !FRAGMENTS.includes(code))).toEqual(
    [],
  );
  expect(compiled).toEqual({ code: 0, output: '' });
});

const COMMANDS = {
  IronRSLStore: 'rsl-kv-server',
  IronRSLKV: 'rsl-kv-server',
  IronRSLCounter: 'rsl-counter-server',
  IronSHT: 'sht-server',
};

/** Writes the files of a service, and returns the arguments of each of its servers. */
async function createService(
  name: string,
  type: keyof typeof COMMANDS,
  size: number,
  ...options: string[]
) {
  const ports = await freePorts(size);
  const addresses = ports.flatMap((port, index) => [
    `addr${index + 1}=127.0.0.1`,
    `port${index + 1}=${port}`,
  ]);
  await createCerts(
    [`name=${name}`, `type=${type}`, `outputdir=${folder}`, ...addresses, ...options],
    {
      now: new Date(),
      print: () => {},
      keyBits: 2048,
    },
  );
  const prefix = join(folder, `${name}.${type}`);
  return ports.map((_, index) => [
    COMMANDS[type],
    `${prefix}.service.txt`,
    `${prefix}.server${index + 1}.private.txt`,
    `data=${prefix}.data${index + 1}`,
  ]);
}

test('the complete examples run, and leave no connection open', async () => {
  await createService('Solo', 'IronRSLStore', 1);
  const servers = [
    ...(await createService('My', 'IronRSLStore', 1)),
    ...(await createService('My', 'IronRSLKV', 1)),
    ...(await createService('My', 'IronRSLCounter', 1)),
    ...(await createService('My', 'IronSHT', 2)),
    ...(await createService('Shop', 'IronRSLStore', 3, 'clients=monitor')),
  ];
  await Promise.all(servers.map((args) => new ServerProcess([CLI, ...args]).printed('[[READY]]')));
  for (const file of ['api.mjs', 'schema.sql']) {
    copyFileSync(join(ROOT, 'harness/examples/bank', file), join(folder, file));
  }
  const imports = [...COMPLETE_EXAMPLES.keys()].map(
    (name) => `await import('./${name}.js'); if (process.exitCode) process.exit();`,
  );
  writeFileSync(join(folder, 'all.js'), imports.join('\n'));
  // With `--help`, `defineServer` checks its class and returns.
  const { code, output } = await node('all.js', '--help');
  expect(code, output).toBe(0);
  expect(output).toContain('colour: red');
}, 360_000);
