import { expect, test } from 'vitest';
import { ShtClient } from '../../../impl/sht/client/client.ts';
import { ironfleet } from '../../dev/testing/serverProcess.ts';
import { TestService } from '../../dev/testing/servers/testService.ts';
import { perTestFolder } from '../../dev/testing/testFolder.ts';

const directory = perTestFolder();

test('hosts with peers=1 serve clients after they have exchanged keys', {
  tags: 'deep',
}, async () => {
  const service = await TestService.create('IronSHT', directory, { count: 2 });
  await service.startAll(['peers=1']);
  const moved = await ironfleet('sht-admin', 'move', service.serviceFile, '0', '10', '2');
  expect(moved).toMatchObject({ code: 0 });
  const client = await ShtClient.connect(service.serviceFile);
  for (const key of [5, 15]) await client.set(key, Uint8Array.of(key));
  for (const key of [5, 15]) expect(await client.get(key)).toEqual(Uint8Array.of(key));
  client.close();
});
