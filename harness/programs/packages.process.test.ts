// @module-tag deep
/** What particular packages need: Prisma's query engine, decorator metadata, and the thread of pino's transports. */
import { mkdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { backendWith, serverWith, verdictIn } from '../dev/testing/backends.ts';
import { ROOT } from '../dev/testing/pages.ts';
import { projectWith, simulate } from '../dev/testing/programs.ts';
import { engineSetupOf } from './prismaVersions.ts';

const schemaFor = (provider: string): string => `
  datasource db {
    provider = "${provider}"
    // url = env("OTHER")
    url = env("DATABASE_URL")
  }
  model Account {
    id      String   @id @default(uuid())
    name    String   @unique
    balance Int      @default(0)
    changed DateTime @updatedAt
  }`;

/** What `prisma generate` writes, which itself needs to download engines. */
const clientFor = (provider: string): string => `
  const { getPrismaClient } = require('@prisma/client/runtime/library.js');
  const fields = Object.entries({ id: 'String', name: 'String', balance: 'Int', changed: 'DateTime' })
    .map(([name, type]) => ({ name, type, kind: 'scalar' }));
  exports.PrismaClient = getPrismaClient({
    generator: { config: { engineType: 'library' }, binaryTargets: [], previewFeatures: [] },
    relativeEnvPaths: {}, relativePath: '.', dirname: __dirname, copyEngine: true,
    clientVersion: require('@prisma/client/package.json').version,
    datasourceNames: ['db'], activeProvider: '${provider}',
    inlineDatasources: { db: { url: { fromEnvVar: 'DATABASE_URL', value: null } } },
    inlineSchema: ${JSON.stringify(schemaFor(provider))},
    runtimeDataModel: { models: { Account: { fields, dbName: null } }, enums: {}, types: {} },
  });`;

const API = `import { PrismaClient } from './client.cjs';
  const prisma = new PrismaClient();
  const where = { name: 'ann' };
  const deposit = async (db) => {
    const { balance } = await db.account.findUniqueOrThrow({ where });
    await db.account.update({ where, data: { balance: balance + 1 } });
    return [200];
  };
  ${serverWith(`{
    '/open': async () => [200, await prisma.account.create({ data: where })],
    '/racy': () => prisma.$transaction(deposit),
    '/serializable': () => prisma.$transaction(deposit, { isolationLevel: 'Serializable' })
      .catch((error) => [error.code === 'P2034' ? 409 : 500]),
    '/atomic': async () => [200, await prisma.account.update({ where, data: { balance: { increment: 1 } } })],
    '/again': () => prisma.account.create({ data: where }).catch(({ code, meta }) => [409, { code, meta }]),
    '/raw': async () => [200, await prisma.$queryRaw\`select balance from "Account"\`],
  }`)}`;

function prismaProject(client: number, adapter: number, requests: string, provider = 'postgresql') {
  const folder = backendWith(
    {
      'api.js': API,
      'client.cjs': clientFor(provider),
      'schema.sql': `create schema bank; create table bank."Account"
        (id text primary key, name text unique, balance int not null, changed timestamp(3) not null)`,
    },
    `programs: {
      db: { database: { kind: 'postgres', prepare: './schema.sql' } },
      api: { run: 'api.js', env: { DATABASE_URL: 'postgresql://postgres@db/postgres?schema=bank&sslmode=prefer' } },
    },
    requests: { to: 'http://api', setup: ['POST /open'], after: ['GET /raw'], ${requests} }`,
  );
  mkdirSync(join(folder, 'node_modules/@prisma'));
  const link = (from: string, name: string): void =>
    symlinkSync(join(ROOT, 'node_modules', from), join(folder, 'node_modules/@prisma', name));
  link(`prisma-client-${client}`, 'client');
  link(`prisma-adapter-${adapter}`, 'adapter-pg');
  return folder;
}

describe.for([5, 6])('Prisma %s', (major) => {
  const engine = `api ran the WebAssembly engine of Prisma ${major}\\.\\d+\\.\\d+, not the native engine`;

  test('a lost update is found, and the engine is named', async () => {
    const verdict = await verdictIn(prismaProject(major, major, "concurrent: ['POST /racy']"), 2);
    expect(verdict).toMatch(
      new RegExp(`^refused.*serial order.*In this behaviour, ${engine}`, 's'),
    );
  });

  test('correct uses are not refused, and errors keep their codes', async () => {
    const requests =
      "concurrent: ['POST /serializable', 'POST /atomic', 'POST /again'], retryable: [409]";
    const verdict = await verdictIn(prismaProject(major, major, requests), 8);
    expect(verdict).toMatch(new RegExp(`^not green: [^\\n]*\\n.*Note: ${engine}`, 's'));
    expect(verdict).toMatch(
      /again in `concurrent` never succeeded \(status 409 {"code":"P2002".*"name"/,
    );
    expect(verdict.match(/never succeeded|tried to run/g)).toHaveLength(1);
  });
});

test.for([
  [
    'an adapter of another version',
    6,
    'postgresql',
    /npm install --save-dev --save-exact @prisma\/adapter-pg@5\.22\.0 pg/,
  ],
  ['another database', 5, 'mysql', /Its datasource is mysql\./],
] as const)('Prisma with %s is rejected with a way out', async ([, adapter, provider, message]) => {
  const folder = prismaProject(5, adapter, "concurrent: ['POST /racy']", provider);
  expect(await verdictIn(folder, 1)).toMatch(message);
});

test('an early client of Prisma 5 needs a later engine, and Prisma 4 has none', () => {
  expect(engineSetupOf('5.2.0')?.install).toMatch(
    /adapter-pg@5.11.0 pg prisma-wasm-engine@npm:@prisma\/client@5.11.0$/,
  );
  expect(engineSetupOf('4.16.2')).toBeUndefined();
});

test.for(['module', 'commonjs'])(
  'decorators get their metadata in a package of the type %s',
  (type) => {
    const folder = projectWith({
      'package.json': JSON.stringify({ type }),
      'tsconfig.json':
        '{ "compilerOptions": { "experimentalDecorators": true, "emitDecoratorMetadata": true } }',
      'node_modules/typescript/index.js': "module.exports = require('@ts-morph/common').ts;",
      'metadata.ts': `Object.assign(Reflect, { metadata: (_: string, type: any) => (_: object, key: string) => console.log(key, type.name) });
      export const Column = () => () => {};
      export class Address {}`,
      'user.ts': `import { Address, Column } from './metadata.js';
      export default class User {
        @Column() name: string;
        @Column() address: Address;
      }
      export const fail = (): never => { throw new Error('here'); };`,
      'a.ts':
        "import User, { fail } from './user.js'; console.log(Object.keys(new User()).length); fail();",
    });
    const { lines, violation } = simulate(folder, { programs: { a: { run: 'a.ts' } } });
    expect(lines).toEqual(['a: name String', 'a: address Address', 'a: 0']);
    expect(violation?.message).toContain('user.ts:6:');
  },
);

test('a printed stack has the lines of the TypeScript source', () => {
  const source = `import { sep } from 'node:path';
    interface Unused {
      readonly field: string;
    }
    export const fail = () => console.log(new Error(sep).stack);
    fail();`;
  const { lines } = simulate(projectWith({ 'a.ts': source }), { programs: { a: { run: 'a.ts' } } });
  expect(lines.slice(1, 3).map((line) => /a\.ts:(\d+)/.exec(line)?.[1])).toEqual(['5', '6']);
});

describe("pino's transports", () => {
  function linesOf(transport: string, body: string): readonly string[] {
    const folder = projectWith({
      'upper.js': `import { Writable } from 'node:stream';
        export default ({ prefix }) => new Writable({
          write: (chunk, _, done) => done(void process.stdout.write(prefix + String(chunk).toUpperCase())) });`,
      'a.js': `import pino from 'pino';
        const log = pino({ base: null, timestamp: false, transport: ${transport} });
        const sleep = (ms) => new Promise((done) => setTimeout(done, ms));
        ${body}`,
    });
    const { lines, violation } = simulate(folder, {
      programs: { a: { run: 'a.js', exit: 'done' } },
    });
    expect(violation?.message).toBeUndefined();
    return lines.map((line) => line.slice('a: '.length));
  }
  const FILE = "{ target: 'pino/file' }";

  test('several targets get their levels and options', () => {
    const upper = "{ target: './upper.js', level: 'warn', options: { prefix: '> ' } }";
    expect(
      linesOf(
        `{ targets: [${FILE}, ${upper}] }`,
        "log.info('a'); await sleep(500); log.warn('b');",
      ).sort(),
    ).toEqual(['> {"LEVEL":40,"MSG":"B"}', '{"level":30,"msg":"a"}', '{"level":40,"msg":"b"}']);
  });

  test.for(['', 'await sleep(500);'])('the last lines before an exit are printed: %s', (wait) => {
    expect(linesOf(FILE, `${wait} log.info('a'); log.error('b'); process.exit(0);`)).toEqual([
      '{"level":30,"msg":"a"}',
      '{"level":50,"msg":"b"}',
    ]);
  });
});
