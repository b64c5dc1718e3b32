import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { ShtClient } from '../../../impl/sht/client/client.ts';
import { Flooder } from '../../dev/testing/flooder.ts';
import type { ServerProcess } from '../../dev/testing/serverProcess.ts';
import { sumOfCounter } from '../../dev/testing/serverProcess.ts';
import { TestService } from '../../dev/testing/servers/testService.ts';
import { perTestFolder } from '../../dev/testing/testFolder.ts';

const directory = perTestFolder();

/** The total resident memory of the servers. */
const residentMiB = (hosts: readonly ServerProcess[]): number =>
  hosts.reduce((sum, { pid }) => {
    const kilobytes = /^VmRSS:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1];
    return sum + Number(kilobytes) / 1024;
  }, 0);

const MODES = [
  ['in default mode', []],
  ['in compatible mode', ['compatible=true']],
] as const;

describe.each(MODES)('hosts over TLS, %s', (_, options) => {
  test('serve clients fairly during floods with and without acknowledgements', async () => {
    const service = await TestService.create('IronSHT', directory, { count: 1 });
    const hosts = await service.startAll(options);
    const honest = await ShtClient.connect(service.serviceFile);
    const value = Buffer.alloc(1000, 'y');
    await honest.set(7_777n, value);
    const flood = (acknowledges: boolean): Flooder =>
      new Flooder(service.serviceFile, { value: 1000, table: { acknowledges, keys: 100 } });
    const silent = flood(false);
    const flooder = flood(true);
    // Warm up the flooder and the host.
    const { calls: answered } = await flooder.until(({ calls }) => calls >= 5_000);
    const before = residentMiB(hosts);
    let peak = before;
    const CALLS = 100;
    for (let call = 0; call < CALLS; call++) {
      if (call % 2 === 0) await honest.set(7_777n, value);
      else expect(await honest.get(7_777n)).toEqual(new Uint8Array(value));
      peak = Math.max(peak, residentMiB(hosts));
    }
    // A request waits only behind the others' bounded queues, not behind everything that they have sent.
    const { calls = 0 } = flooder.progress ?? {};
    expect((calls - answered) / CALLS).toBeLessThan(1_500);
    expect(peak - before).toBeLessThan(250);
    // A client that never acknowledges gets no more answers, but its messages are still read.
    const { sent } = await silent.until(
      (progress) => progress.calls >= 1_024 && progress.sent > 10_000,
    );
    await silent.until((progress) => progress.sent > sent + 10_000);
    expect((await silent.stop()).calls).toBe(1_024);
    await flooder.stop();
    honest.close();
    const exits = await Promise.all(hosts.map((host) => host.stop()));
    expect(exits.map(({ code, stderr }) => [code, stderr])).toEqual([[0, '']]);
    expect(sumOfCounter(exits, 'notListening')).toBeGreaterThan(0);
  });
});
