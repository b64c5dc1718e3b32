import { existsSync, readFileSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { LACKS } from '../../dev/testing/platform.ts';
import { projectWith } from '../../dev/testing/programs.ts';
import { ironfleet } from '../../dev/testing/servers/commandLine.ts';

/** Runs `init` in a new project. Returns the command's result and the evaluated description. */
async function init(manifest: object | string, files = {}) {
  const json = typeof manifest === 'string' ? manifest : JSON.stringify(manifest);
  const folder = projectWith({ 'package.json': json, ...files });
  const result = await ironfleet('init', folder);
  const file = ['ironfleet.ts', 'ironfleet.mts'].find((name) => existsSync(join(folder, name)));
  const text = file ? readFileSync(join(folder, file), 'utf8') : '';
  const body = text.replace(/^import .*/m, '').replace('export default', 'return');
  const servers = ['postgres', 'mariadb', 'redis'];
  const description = new Function('definePrograms', ...servers, body)(
    (each) => each,
    ...servers.map((kind) => (options) => ({ kind, ...options })),
  );
  return { ...result, ...description, folder, file, text };
}

const PG = { dependencies: { pg: '8' } };

test('describes an Express and pg backend, and lists what is left to do', async () => {
  const { code, stdout, file, programs, requests } = await init(
    `\uFEFF${JSON.stringify({ ...PG, type: 'module', scripts: { start: 'node api.js' } })}`,
    { 'api.js': 'app.listen(process.env.PORT || 8080);', 'db/schema.sql': '' },
  );
  expect([code, file, requests]).toEqual([
    0,
    'ironfleet.ts',
    { to: 'http://api:8080', setup: [], concurrent: [], after: [] },
  ]);
  const env = { PORT: '8080', DATABASE_URL: 'postgres://postgres@db:5432/postgres' };
  expect(programs).toEqual({
    db: { kind: 'postgres', prepare: './db/schema.sql' },
    api: { run: './api.js', env },
  });
  expect(stdout).toMatch(
    /api runs api.js, from the script "start".*1\. Put the requests.*npx ironfleet campaign .+ironfleet.ts['"]? --once\n/s,
  );
});

const tsconfig = (options) => ({
  'tsconfig.json': `// JSONC\n${JSON.stringify({ compilerOptions: options })}`,
});

test.for([
  [{ scripts: { dev: 'nodemon -w src --ignore a/b.js src/a' } }, { 'src/a.js': '' }, './src/a.js'],
  [{ scripts: { dev: 'A=1 tsx watch --env-file=x/.env a.ts' } }, { 'a.ts': '' }, './a.ts'],
  [
    { scripts: { start: 'node m.js && npm run go', go: 'node ./bin/www' } },
    { 'm.js': '', 'bin/www': '' },
    './bin/www',
  ],
  [
    { scripts: { start: 'node .' }, main: 'lib/a.js' },
    { 'lib/a.js': '', 'index.js': '' },
    './lib/a.js',
  ],
  [
    { scripts: { start: 'node out/a.js' } },
    { ...tsconfig({ outDir: 'out' }), 'src/a.ts': '', 'out/a.js': '' },
    './src/a.ts',
  ],
  [
    { scripts: { start: 'nest start' } },
    { ...tsconfig({ emitDecoratorMetadata: true }), 'src/main.ts': '' },
    './dist/main.js',
  ],
  [
    { main: 'index.js' },
    { 'tsconfig.json': '{"extends":"absent"}', 'src/server.ts': '' },
    './src/server.ts',
  ],
  [{ scripts: { start: 'npm run start && npm start' } }, {}, './FILL-IN-THE-MAIN-MODULE'],
])('the main module of %j', async ([manifest, files, run]) => {
  expect((await init(manifest, files)).programs.api.run).toBe(run);
});

test('modules that the script preloads are kept, except compilers', async () => {
  const scripts = { start: 'node -r ts-node/register --import ./trace.js a.ts' };
  const { programs } = await init({ scripts }, { 'a.ts': '', 'trace.js': '' });
  expect(programs.api).toMatchObject({ run: './a.ts', execArgv: ['--import', './trace.js'] });
});

const NEST = { dependencies: { '@nestjs/core': '11' }, scripts: { start: 'nest start' } };

test.for([
  [
    { scripts: { dev: 'next dev --turbo -p 4000' } },
    {},
    {
      run: './node_modules/next/dist/bin/next',
      args: ['start'],
      env: { PORT: '4000', NODE_ENV: 'production' },
    },
  ],
  [NEST, { 'src/main.ts': '', 'prisma/seed.ts': '' }, { run: './dist/src/main.js' }],
  [
    NEST,
    { 'src/main.ts': '', 'prisma/seed.ts': '', 'dist/main.js': '' },
    { run: './dist/main.js' },
  ],
  [
    NEST,
    { 'app/boot.ts': '', 'nest-cli.json': '{"sourceRoot":"app","entryFile":"boot"}' },
    { run: './dist/boot.js' },
  ],
  [
    { dependencies: { '@adonisjs/core': '6' }, scripts: { start: 'node bin/server.js' } },
    { 'bin/server.ts': '' },
    { run: './build/bin/server.js', cwd: './build' },
  ],
  [
    { scripts: { start: 'fastify start -l info -o dist/app.js' } },
    { 'src/app.ts': '' },
    { run: './node_modules/fastify-cli/cli.js', args: ['start', '--options', 'dist/app.js'] },
  ],
  [
    {
      scripts: {
        start: 'npm run env node a.js -- serve',
        env: 'cross-env MODE=x dotenv -e .env --',
      },
    },
    { 'a.js': '' },
    { run: './a.js', args: ['serve'], env: { MODE: 'x' } },
  ],
  [
    { scripts: { dev: 'concurrently "npm:api" "vite"', api: 'cd server && nodemon a' } },
    { 'server/a.js': '' },
    { run: './server/a.js', cwd: './server' },
  ],
  [
    { scripts: { dev: 'nodemon' } },
    { 'nodemon.json': '{"exec":"ts-node a.ts"}', 'a.ts': '' },
    { run: './a.ts' },
  ],
  [
    { scripts: { start: 'node .output/server/index.mjs' } },
    {},
    { run: './.output/server/index.mjs' },
  ],
  [
    { dependencies: { cms: '1' }, scripts: { start: 'cms start' } },
    { 'node_modules/cms/package.json': '{"bin":"cli.js"}' },
    { run: './node_modules/cms/cli.js', args: ['start'] },
  ],
])('the command of %j with %j', async ([manifest, files, api]) => {
  expect((await init(manifest, files)).programs.api).toMatchObject(api);
});

const PRISMA = { 'prisma/schema.prisma': 'datasource db {\n  provider = "mysql"\n}' };

test.for([
  [PG, { ...PRISMA, 'prisma/migrations/1/migration.sql': '' }, 'mariadb', './prisma/migrations'],
  [{ devDependencies: { prisma: '^6.1.0' } }, PRISMA, 'mariadb', 'prisma db push --skip-generate'],
  [PG, { 'drizzle.config.ts': "out: './m'", 'm/1.sql': '' }, 'postgres', 'drizzle-kit migrate'],
  [PG, { 'drizzle.config.ts': '' }, 'postgres', 'drizzle-kit push'],
  [{ dependencies: { mysql2: '3' } }, { 'knexfile.js': '' }, 'mariadb', 'knex migrate:latest'],
  [{ ...PG, scripts: { 'db:migrate': 'x' } }, {}, 'postgres', 'npm run db:migrate'],
  [
    { ...PG, scripts: { migration: 'typeorm', 'orm:db': 'typeorm migration:run' } },
    {},
    'postgres',
    'npm run orm:db',
  ],
  [
    {
      ...PG,
      scripts: { 'migration:run': 'env-cmd npm run orm -- migration:run', orm: "orm -d 'a b'" },
    },
    {},
    'postgres',
    "orm -d 'a b' migration:run",
  ],
  [
    { dependencies: { pg: '8', '@adonisjs/lucid': '21' } },
    tsconfig({}),
    'postgres',
    'node build/ace migration:run --force',
  ],
  [PG, { 'migrations/1.sql': '' }, 'postgres', './migrations'],
  [
    { ...PG, scripts: { migrate: 'dbmate up' } },
    { 'db/migrations/1.sql': '' },
    'postgres',
    './db/migrations',
  ],
  [PG, { 'migrations/1.js': '' }, 'postgres', undefined],
])('the server and the migrations of %j with %j', async ([manifest, files, kind, prepare]) => {
  const { programs, stdout } = await init(manifest, files);
  const { db } = programs;
  expect([db.kind, db.prepare?.command ?? db.prepare]).toEqual([kind, prepare]);
  expect(stdout.includes('Set `prepare`')).toBe(prepare === undefined);
});

test('environment variables point to the simulated servers, and no secret is copied', async () => {
  const example = [
    ...['export DB_HOST="private.example"', 'DB_PASSWORD=private', 'DB_POOL=5', 'PORT=4000'],
    ...['JWT_SECRET=123456', 'TOKEN_TTL=15m', 'MAIL_URL=smtp://a:private@mail', 'ADMIN='],
    ...[
      'RESET_PASSWORD_MINUTES=10 # short',
      'DRIVER="a b"',
      'SELF=http://api:$PORT',
      'DB_SSL=true',
      'CAN_DROP_DATABASE=0',
      'BUCKET=',
      'DB_CLIENT=sqlite3',
      'PG_URL=localhost:5433',
    ],
    ...['QUEUE=rediss://:private@private.example/1', `SIGNING_KEY=${'12'.repeat(32)}`],
  ];
  const { programs, text, stdout } = await init(
    { dependencies: { pg: '8', bullmq: '5' } },
    {
      '.env': 'PRIVATE=private',
      '.env.example': example.join('\r\n'),
      'index.js':
        'const { REDIS_HOST } = process.env; process.env.PGUSER; process.env.PWD; config.getOrThrow("BUCKET"); process.env.SLACK_TOKEN; process.env.DB_PORT || 5433;',
    },
  );
  expect(programs.redis).toEqual({ kind: 'redis' });
  expect(programs.api.env).toEqual({
    DB_HOST: 'db',
    DB_PORT: '5432',
    DB_PASSWORD: 'any',
    DB_POOL: '5',
    PGUSER: 'postgres',
    PORT: '4000',
    REDIS_HOST: 'redis',
    TOKEN_TTL: '15m',
    JWT_SECRET: expect.stringMatching(/^made-up.{25}$/),
    SIGNING_KEY: expect.stringMatching(/^(?!1212)[\da-f]{64}$/),
    MAIL_URL: 'smtp://made:up@mail',
    RESET_PASSWORD_MINUTES: '10',
    DRIVER: 'a b',
    SELF: 'http://api:4000',
    DB_SSL: 'false',
    CAN_DROP_DATABASE: '0',
    BUCKET: '',
    DB_CLIENT: 'pg',
    PG_URL: 'db:5432',
    QUEUE: 'redis://redis:6379/1',
  });
  expect((text + stdout).replaceAll(realpathSync(tmpdir()), '')).not.toMatch(/private|123456/i);
  expect(stdout).toContain('if api needs them: ADMIN.');
});

test.for(['.env.sample', '.example.env', 'env-example-relational', '.env.local.example'])(
  'the example may be named %s',
  async (name) => {
    const files = { [name]: 'A=1', '.env.local': 'A=2', 'env-example': 'A=3\nURL=mongodb://m' };
    expect((await init(PG, files)).programs.api.env.A).toBe('1');
  },
);

test.skipIf(LACKS.symbolicLinks)('an example that is a link to .env is not read', async () => {
  const { folder } = await init(PG, { '.env': 'A=private' });
  symlinkSync('.env', join(folder, '.env.example'));
  await ironfleet('init', folder, '--force');
  expect(readFileSync(join(folder, 'ironfleet.mts'), 'utf8')).not.toContain('private');
});

test('what cannot be simulated is reported first', async () => {
  expect((await init({ dependencies: { mongoose: '8' } })).stdout).toMatch(
    /^.*MongoDB cannot be simulated.*replace/,
  );
  const files = { 'schema.sql': 'create table t (a text) collate utf8mb4_0900_ai_ci' };
  expect((await init({ dependencies: { mysql2: '3' } }, files)).stdout).toMatch(
    /^schema.sql: Only MySQL has .*utf8mb4_unicode_ci/,
  );
});

const EXPRESS = "import express, { Router } from 'express'; const app = express();";
const NEST_IMPORTS = `import { Controller, Get, Module, Post, RequestMethod, Version, VersioningType } from '@nestjs/common';
  import { ConfigModule, ConfigService, registerAs } from '@nestjs/config';
  import { NestFactory, RouterModule } from '@nestjs/core';`;
const nestFiles = (setup: string) => ({
  '.env.example': 'PREFIX=api',
  'src/main.ts': `${NEST_IMPORTS} import { App } from './app';
    async function start() { const app = await NestFactory.create(App); ${setup}; await app.listen(3000); }
    start();`,
  'src/app.ts': `${NEST_IMPORTS} enum Paths { Orders = 'orders' }
    @Controller({ path: Paths.Orders }) class Orders { @Post(':id/pay') pay() {} @Version('2') @Get() list() {} }
    @Controller('health') class Health { @Get() get() {} }
    @Module({ controllers: [Orders] }) class Shop {}
    const load = [registerAs('app', () => ({ prefix: process.env.PREFIX || 'other' }))];
    @Module({ controllers: [Health], imports: [Shop, ConfigModule.forRoot({ load }), RouterModule.register([{ path: 'shop', module: Shop }])] })
    export class App {}`,
});

test.for([
  [
    'nested routers of Express',
    {},
    {
      ...tsconfig({ paths: { '@/*': ['./api/*'] } }),
      'app.ts': `${EXPRESS} import api from '@/index'; import { Carts } from './carts.js';
      app.use(\`/\${process.env.VERSION ?? 'v1'}\`, auth, api); app.use(new Carts().router); app.listen(80);
      // app.post('/old', f);
      axios.post('/elsewhere', {}); app.get('env');`,
      'api/index.js': `const router = (module.exports = require('express').Router());
      [{ path: '/users', route: require('./users') }].forEach(({ path, route }) => router.use(path, route));`,
      'api/users.js':
        "module.exports = require('express').Router(); module.exports.route('/:id').get(f).delete(f);",
      'carts.ts':
        "import { Router } from 'express'; export class Carts { path = '/carts'; router = Router(); constructor() { this.router.put(this.path, f); } }",
    },
    ['PUT /carts {}', 'DELETE /v1/users/1', 'GET /v1/users/1'],
    false,
  ],
  [
    'unknown prefixes, conditions and unmounted routers',
    {},
    {
      'app.js': `${EXPRESS} import config from 'config'; const [a, b, c] = [Router(), Router(), Router()];
      a.post('/a', f); b.post('/b', f); c.post('/c', f); app.post('/d', f); app.get('/e/*', f);
      app.use(config.get('prefix'), a); if (config.has('b')) app.use(b);`,
    },
    ['POST /d {}'],
    true,
  ],
  [
    'Koa',
    {},
    {
      'app.js': `import Koa from 'koa'; import Router from '@koa/router';
      const inner = new Router({ prefix: '/k' }).patch('name', '/a', f);
      new Koa().use(new Router().prefix('/api').use('/v1', inner.routes()).routes()).listen(80);`,
    },
    ['PATCH /api/v1/k/a {}'],
    false,
  ],
  [
    'Hono',
    {},
    {
      'app.js': `import { Hono } from 'hono'; import { serve } from '@hono/node-server';
      const app = new Hono().basePath('/api').route('/books', new Hono().post('/', f)); serve({ fetch: app.fetch });`,
    },
    ['POST /api/books {}'],
    false,
  ],
  [
    'plugins of Fastify',
    { scripts: { start: 'fastify start app.js' } },
    {
      'app.js': `import autoload from '@fastify/autoload'; import fp from 'fastify-plugin'; import { join } from 'node:path';
      export default async (app) => {
        app.register(fp(async (shared) => shared.put('/shared', f)), { prefix: '/ignored' });
        app.register(autoload, { dir: join(import.meta.dirname, 'routes'), routeParams: true, options: { prefix: '/api' } });
      };`,
      'routes/users/_id/index.js':
        "export default async (app) => app.route({ method: 'POST', url: '/ban' });",
      'routes/users/_id/other.js': "export default async (app) => app.post('/skipped', f);",
      'routes/a/b.js':
        "export const autoPrefix = '/own'; export default async function (app) { app.get('/', f); }",
    },
    ['PUT /shared {}', 'POST /api/users/1/ban {}', 'GET /api/own'],
    false,
  ],
  [
    'prefixes and versions of NestJS',
    NEST,
    nestFiles(`
    app.setGlobalPrefix(app.get(ConfigService).getOrThrow('app.prefix'), { exclude: [{ path: 'health', method: RequestMethod.GET }] });
    app.enableVersioning({ type: VersioningType.URI, defaultVersion: '1' })`),
    ['POST /api/v1/shop/orders/1/pay {}', 'GET /v1/health', 'GET /api/v2/shop/orders'],
    false,
  ],
  [
    'a prefix of NestJS that is set in a callback',
    NEST,
    nestFiles("later(() => app.setGlobalPrefix('api'))"),
    [],
    true,
  ],
  [
    'groups of AdonisJS',
    { dependencies: { '@adonisjs/core': '6' } },
    {
      'start/routes.ts': `import router from '@adonisjs/core/services/router';
      router.group(() => {
        router.group(() => { router.post('login', [A, 'b']).as('login'); }).prefix('v1').use(auth);
        router.resource('posts.likes', A).only(['destroy']);
      }).prefix('/api');
      router.get('/', f).domain('blog.example');`,
    },
    ['POST /api/v1/login {}', 'DELETE /api/posts/1/likes/1'],
    true,
  ],
  [
    'Next.js',
    { dependencies: { next: '15' }, scripts: { start: 'next start' } },
    {
      'next.config.mjs':
        "import wrap from 'plugin'; export default wrap({})({ basePath: '/shop' });",
      'src/app/(store)/api/orders/[id]/route.ts':
        'const f = () => {}; export { f as PATCH }; export async function GET() {}',
      'src/app/_private/route.ts': 'export function POST() {}',
      'src/app/api/[...rest]/route.ts': 'export const { POST } = handlers;',
      'src/pages/api/pay/index.ts': "export default (req) => req.method === 'POST';",
    },
    ['POST /shop/api/pay {}', 'PATCH /shop/api/orders/1 {}', 'GET /shop/api/orders/1'],
    true,
  ],
  [
    'an OpenAPI file',
    {},
    {
      'docs/openapi.yaml':
        "servers: [{ url: 'http://localhost:3000/v2' }]\npaths:\n  /pets/{id}: { put: {} }\n  \"/a'\\nb\": { get: {} }",
    },
    ['PUT /v2/pets/1 {}'],
    true,
  ],
  [
    'an OpenAPI file that lacks the prefix',
    {},
    {
      'app.js': `${EXPRESS} app.put('/api/pets', f);`,
      'swagger.json': '{"paths":{"/pets":{"put":{}}}}',
    },
    ['PUT /api/pets {}'],
    false,
  ],
  [
    'code that has effects or never ends',
    {},
    {
      'app.js': `${EXPRESS} app.post('/a', f); process.exit(3); while (true) {} const g = () => g() + g(); g();
      const list = [1, 1, 1, 1, 1, 1, 1, 1, 1, 1]; ${'for (const a of list) '.repeat(12)} g;`,
    },
    [],
    true,
  ],
])('the routes of %s', async ([, manifest, files, routes, isIncomplete]) => {
  const { text } = await init(manifest, files);
  expect(text.match(/(?<=\/\/ ')[^']+/g) ?? []).toEqual(routes);
  expect(text.includes('were left out')).toBe(isIncomplete);
});

test('the port is the one that the server passes to listen', async () => {
  const files = { 'app.js': `${EXPRESS} app.listen(+process.env.WEB);`, '.env.example': 'WEB=81' };
  expect((await init({}, files)).requests.to).toBe('http://api:81');
});

test('special characters in the package name are escaped', async () => {
  const name = 'it\'s \\ "a"\n`b`\\';
  expect(await init({ name })).toMatchObject({ name, file: 'ironfleet.mts' });
});

test('a description is replaced only with --force', async () => {
  const { folder, file, text } = await init(PG);
  writeFileSync(join(folder, file), 'mine');
  const { code, stderr } = await ironfleet('init', folder);
  expect([code, stderr]).toEqual([2, expect.stringContaining('--force')]);
  expect(readFileSync(join(folder, file), 'utf8')).toBe('mine');
  expect((await ironfleet('init', folder, '--force')).code).toBe(0);
  expect(readFileSync(join(folder, file), 'utf8')).toBe(text);
});

const MEMBERS = {
  'apps/api/package.json': JSON.stringify(PG),
  'apps/web/package.json': '{}',
  'apps/template/package.json': '{{name}}',
};

test.for([
  ['{"name":', {}, /package.json: it is not JSON/],
  ['[]', {}, /Could not read .*package.json/],
  [{ scripts: { start: 1 } }, {}, /package.json: .*scripts.start/],
  [{ workspaces: ['apps/*'] }, MEMBERS, /backend:\n.*npx ironfleet init .+apps\/api['"]?\n$/],
  [
    {},
    { ...MEMBERS, 'pnpm-workspace.yaml': "packages:\n  - 'apps/**'" },
    /init .+apps\/api['"]?\n$/,
  ],
])('nothing is written for the package.json %j', async ([manifest, files, message]) => {
  const { code, stderr, file } = await init(manifest, files);
  expect([code, file, stderr]).toEqual([2, undefined, expect.stringMatching(message)]);
});

test('a folder without a package.json is rejected', async () => {
  const { code, stderr } = await ironfleet('init', join(projectWith({}), 'absent'));
  expect([code, stderr]).toEqual([2, expect.stringMatching(/There is no .*package.json; run/)]);
});

test('names the packages that replace the native engine of the installed Prisma', async () => {
  const { stdout } = await init(
    { dependencies: { '@prisma/client': '^6.1.0' } },
    {
      'prisma/schema.prisma': 'datasource db { provider = "postgresql" }',
      'node_modules/@prisma/client/package.json': '{"version":"6.3.1"}',
    },
  );
  expect(stdout).toContain('npm install --save-dev --save-exact @prisma/adapter-pg@6.3.1 pg');
});

test('lists the variables that a schema requires and the example lacks', async () => {
  const schema = `MAIL_FROM: Env.schema.string(),
    MAIL_NAME: Env.schema.string.optional(),
    REGION: z.string()
      .default('eu'),
    BUCKET: Joi.string().required(),
    THEME: Joi.string(),`;
  const { stdout } = await init(PG, { '.env.example': 'A=1', 'env.js': `create({ ${schema} })` });
  expect(stdout).toContain('if api needs them: MAIL_FROM, BUCKET.');
});

test('a pool without options gets the variables of libpq, and a worker is named', async () => {
  const { programs, stdout } = await init(
    { ...PG, scripts: { start: 'node api.js', 'start:worker': 'node worker.js' } },
    { 'api.js': 'const pool = new Pool();', 'worker.js': '' },
  );
  expect(programs.api.env).toMatchObject({
    PGHOST: 'db',
    PGUSER: 'postgres',
    PGDATABASE: 'postgres',
  });
  expect(stdout).toContain('add a program that runs worker.js');
});

test('suggests the routes of a table with optional middleware', async () => {
  const { text } = await init(PG, {
    'app.js': `const express = require('express'); const app = express();
      const route = express.Router().post('/add', () => {});
      for (const { path, guards = [] } of [{ path: '/a' }, { path: '/b', guards: [() => {}] }])
        if (guards.length > 0) app.use(path, guards, route); else app.use(path, route);`,
  });
  expect(text.match(/POST \S+/g)).toEqual(['POST /a/add', 'POST /b/add']);
});

test("suggests the routes of hapi's plugins, with their prefixes", async () => {
  const { text } = await init(PG, {
    'app.js': `const server = require('@hapi/hapi').server({ port: 80 });
      const pluginOf = (path) => ({ name: path, register: (each) => each.route([{ method: 'POST', path }]) });
      server.register([pluginOf('/a'), { plugin: pluginOf('/b'), routes: { prefix: '/own' } }], { routes: { prefix: '/v1' } });
      server.register({ plugin: pluginOf('/c') });`,
  });
  expect(text.match(/POST \S+/g)).toEqual(['POST /v1/a', 'POST /own/b', 'POST /c']);
});

test('runs the sources of a program that loads its entities from there', async () => {
  const { programs } = await init(
    { ...PG, scripts: { start: 'NODE_PATH=./dist node dist/index.js' } },
    {
      ...tsconfig({ emitDecoratorMetadata: true }),
      'src/index.ts': "connect({ entities: ['src/entities/**/*.ts'] });",
      'src/entities/user.ts': '@Entity()\nclass User {}',
    },
  );
  expect(programs.api).toMatchObject({ run: './src/index.ts', env: { NODE_PATH: './src' } });
});
