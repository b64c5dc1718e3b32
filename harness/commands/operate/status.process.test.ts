import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ironfleet } from '../../dev/testing/servers/commandLine.ts';
import { TestService } from '../../dev/testing/servers/testService.ts';
import { perTestFolder } from '../../dev/testing/testFolder.ts';

const directory = perTestFolder();

test('status queries all servers, and names one that has stopped', async () => {
  const service = await TestService.create('IronSHT', directory);
  const [, , last] = await service.startAll((number) => [`data=${join(directory, `${number}`)}`]);
  const status = async () => {
    const { code, stdout } = await ironfleet('status', service.serviceFile, '--json');
    return { code, servers: JSON.parse(stdout).servers };
  };
  const metrics = { keys: 0, diskBytes: expect.any(Number), memoryBytes: expect.any(Number) };
  const release = expect.stringMatching(/^\d+\.\d+\.\d+(?:-\w+)?\+[\da-f]{8}$/);
  const healthy = await status();
  expect(healthy.code).toBe(0);
  expect(healthy.servers).toEqual(Array(3).fill(expect.objectContaining({ ...metrics, release })));
  await last?.stop();
  const { code, servers } = await status();
  expect(code).toBe(1);
  expect(servers[2]).toMatchObject({ name: 'Test.IronSHT.server3', error: expect.any(String) });
});
