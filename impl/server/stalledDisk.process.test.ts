import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { freePorts, ironfleet } from '../../harness/dev/testing/serverProcess.ts';
import { type ServiceType, TestService } from '../../harness/dev/testing/servers/testService.ts';
import { perTestFolder } from '../../harness/dev/testing/testFolder.ts';

const directory = perTestFolder();

const LONG_POLL = { timeout: 60_000 };

/** Makes a server's flushes wait while the file `HUNG` exists. */
const PRELOAD = `
const fs = require('node:fs');
const { fdatasync, fdatasyncSync } = fs;
const isHung = () => fs.existsSync(process.env.HUNG);
fs.fdatasync = (file, done) => (isHung() ? setTimeout(fs.fdatasync, 50, file, done) : fdatasync(file, done));
fs.fdatasyncSync = (file) => {
  while (isHung()) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 50);
  fdatasyncSync(file);
};
require('node:module').syncBuiltinESMExports();
`;

/** Starts a service, and hangs the disk of its first server once that is ready. */
async function startAndHang(type: ServiceType, count: number) {
  const service = await TestService.create(type, directory, { count });
  const [port] = await freePorts(1);
  const preload = join(directory, 'preload.cjs');
  const hung = join(directory, 'hung');
  writeFileSync(preload, PRELOAD);
  const data = (number: number) => `data=${join(directory, `${number}.data`)}`;
  const env = { NODE_OPTIONS: `--require ${preload}`, HUNG: hung };
  const server = service.start(1, [data(1), `http=${port}`, 'log=json'], { env });
  for (let number = 2; number <= count; number++) service.start(number, [data(number)]);
  const get = async (path: string) => (await fetch(`http://127.0.0.1:${port}${path}`)).text();
  await expect.poll(() => get('/readyz'), LONG_POLL).toBe('ok\n');
  writeFileSync(hung, '');
  return { service, server, get, recover: () => rmSync(hung) };
}

test.for<ServiceType>(['IronRSLCounter', 'IronSHT'])(
  'an idle server of %s reports a hung disk, and its recovery',
  { tags: 'deep' },
  async (type) => {
    const { service, server, get, recover } = await startAndHang(type, 1);
    await expect.poll(() => get('/readyz'), LONG_POLL).toMatch(/^The disk of data= has stalled/);
    expect(await get('/metrics')).toMatch(/^ironfleet_disk_stall_seconds [1-9]/m);
    expect((await ironfleet('status', service.serviceFile)).stdout).toContain('disk stalled for');
    expect(server.stderr).toContain('"level":"warning","message":"The disk of data= has stalled');
    recover();
    await expect.poll(() => get('/readyz'), LONG_POLL).toBe('ok\n');
    await expect.poll(() => server.stderr, LONG_POLL).toContain('The disk of data= works again');
  },
);

test('a lock server logs that a flush blocks it', { tags: 'deep' }, async () => {
  const { server, get, recover } = await startAndHang('IronLock', 2);
  await expect
    .poll(() => server.stderr, LONG_POLL)
    .toMatch(/"level":"warning".*has blocked this server/);
  recover();
  await expect.poll(() => server.stderr, LONG_POLL).toContain('The disk of data= responds again');
  await expect.poll(() => get('/readyz'), LONG_POLL).toBe('ok\n');
  expect((await server.stop()).code).toBe(0);
});
