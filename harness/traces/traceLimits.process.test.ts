import { afterEach, beforeAll, expect, test } from 'vitest';
import { killServers } from '../dev/testing/serverProcess.ts';
import { ironfleet } from '../dev/testing/servers/commandLine.ts';
import { TestService } from '../dev/testing/servers/testService.ts';
import { until } from '../dev/testing/servers/transports.ts';
import { testFolder } from '../dev/testing/testFolder.ts';

const directory = testFolder();
let service: TestService;

beforeAll(async () => {
  service = await TestService.create('IronLock', directory);
});
afterEach(killServers);

test('a server keeps running when its trace file is full, and the trace records why it ends', async () => {
  // The shell's limit on the size of files, in units of 512 or 1024 bytes.
  const limited = ['sh', '-c', 'ulimit -f 50; exec "$@"', 'sh'];
  const servers = [1, 2, 3].map((number) => {
    const options = [`trace=${service.traceFile(number)}`, 'hold=1'];
    return service.start(number, options, { prefix: number === 2 ? limited : [] });
  });
  const [, second] = servers;
  await until(() => second?.stderr.includes('WARNING') === true);
  const holdCount = (): number => second?.stdout.split('I hold the lock!').length ?? 0;
  const before = holdCount();
  await until(() => holdCount() > before + 50);
  const exits = await Promise.all(servers.map((server) => server.stop()));
  expect(exits.map(({ code }) => code)).toEqual([0, 0, 0]);
  expect(exits[1]?.stderr).toMatch(
    /^WARNING - Trace file \S+ ends after \d+ steps, and the server goes on without recording: EFBIG.*\n$/,
  );
  const { code, stdout } = await ironfleet('check-trace', ...service.traceFiles);
  expect(stdout).toMatch(/^NOT GREEN: the later steps of .*EFBIG/m);
  expect(stdout).toMatch(/2\.trace, which ends early: EFBIG/);
  expect(stdout).toMatch(/\d+ later steps were not checked: they depend on unrecorded ones/);
  expect(code).toBe(1);
  const accepted = await ironfleet('check-trace', '--no-strict', ...service.traceFiles);
  expect(accepted).toMatchObject({ code: 0, stdout: expect.stringMatching(/^LEGAL: /) });
});
