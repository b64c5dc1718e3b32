import { writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { CLI, type ProcessResult, ServerProcess } from '../../harness/dev/testing/serverProcess.ts';
import { TestService } from '../../harness/dev/testing/servers/testService.ts';
import { testFolder } from '../../harness/dev/testing/testFolder.ts';

const directory = testFolder();
let service: TestService;

beforeAll(async () => {
  service = await TestService.create('IronRSLKV', directory, { count: 1 });
});

/** Parses a JSON log and returns its error messages. */
function errorsOf({ stdout, stderr }: ProcessResult): readonly string[] {
  const lines = `${stdout}${stderr}`.trimEnd().split('\n');
  const entries = lines.map((line) => JSON.parse(line));
  return entries.filter(({ level }) => level === 'error').map(({ message }) => message);
}

const config = (): string => {
  const file = join(directory, 'server.conf');
  writeFileSync(file, 'log=json\n');
  return `config=${file}`;
};

test.each<[string, () => readonly string[], NodeJS.ProcessEnv, RegExp]>([
  ['a wrong option', () => ['log=json', 'prot=1'], {}, /no option "prot"/],
  ['a wrong option, with the style in a file', () => [config(), 'port=0'], {}, /port=0 is not/],
  ['a wrong flag', () => ['--fast'], { IRONFLEET_LOG: 'json' }, /unknown option '--fast'/],
  ['a wrong style', () => ['log=xml'], { IRONFLEET_LOG: 'json' }, /log=xml is not valid/],
])('a start-up error is logged as JSON: %s', async (_, options, env, message) => {
  const files = service.commandLine(service.privateKeyFile(1), options());
  const exit = await new ServerProcess(files, env).ended;
  expect(exit.code).toBe(2);
  expect(errorsOf(exit)[0]).toMatch(message);
});

test('a busy port is logged as JSON', async () => {
  const other = createServer();
  await new Promise<void>((done) => other.listen(0, '127.0.0.1', done));
  const { port } = other.address() as { port: number };
  const exit = await service.start(1, [`port=${port}`], { env: { IRONFLEET_LOG: 'json' } }).ended;
  other.close();
  expect(errorsOf(exit)).toEqual([expect.stringContaining('the port is in use')]);
});

test('uncaught errors and Node warnings are logged as JSON', async () => {
  const module = new URL('../impl/server/errorLines.js', `file://${CLI}`).href;
  const program = `
    const { logErrorsOfProcess } = await import(${JSON.stringify(module)});
    logErrorsOfProcess('json');
    process.emitWarning('Much\\nis odd');
    setTimeout(() => Promise.reject(new RangeError('Too much')), 10);`;
  const exit = await new ServerProcess(['--input-type=module', '-e', program]).ended;
  expect(exit.code).toBe(1);
  expect(exit.stderr).toContain('"level":"warning","message":"Much\\nis odd"');
  expect(errorsOf(exit)).toEqual([expect.stringMatching(/^RangeError: Too much\n {4}at /)]);
});
