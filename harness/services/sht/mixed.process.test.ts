import { describe, expect, test } from 'vitest';
import { ShtClient } from '../../../impl/sht/client/client.ts';
import {
  getBytes,
  OriginalShtClient,
  setBytes,
  shardBytes,
} from '../../dev/testing/original/originalShtClient.ts';
import { framed, word } from '../../dev/testing/original/originalSockets.ts';
import { sumOfCounter } from '../../dev/testing/serverProcess.ts';
import { ironfleet } from '../../dev/testing/servers/commandLine.ts';
import { TestService } from '../../dev/testing/servers/testService.ts';
import { perTestFolder } from '../../dev/testing/testFolder.ts';

const directory = perTestFolder();

const KEYS = Array.from({ length: 200 }, (_, index) => BigInt(index));

/** Tags of the original's inner messages. */
const REPLY = 2n;
const REDIRECT = 3n;

/** A client of the original that follows redirects. */
class RedirectFollower {
  readonly #client: OriginalShtClient;
  readonly #endPoints: readonly string[];
  redirects = 0;

  constructor(client: OriginalShtClient, endPoints: readonly string[]) {
    this.#client = client;
    this.#endPoints = endPoints;
  }

  /** Sends a request, starting at the first host. Returns the bytes after the key in the reply. */
  async request(inner: Buffer): Promise<Buffer> {
    for (let host = 0; ;) {
      const { inner: answer } = await this.#client.request(host, inner, true);
      expect(answer.subarray(8, 16)).toEqual(inner.subarray(8, 16));
      const kind = answer.readBigUInt64BE();
      if (kind === REPLY) return answer.subarray(16);
      expect(kind).toBe(REDIRECT);
      this.redirects++;
      host = this.#endPoints.indexOf(answer.subarray(24).toString('hex'));
    }
  }
}

describe('hosts over TLS in compatible mode', () => {
  test('serve clients of both kinds while keys move and a host is paused', async () => {
    const service = await TestService.create('IronSHT', directory);
    const hosts = await service.startAll((number) => [
      'compatible=true',
      'resend=200',
      `trace=${service.traceFile(number)}`,
    ]);
    const { servers } = service.identity;
    const original = await OriginalShtClient.connect(service.identity);
    const follower = new RedirectFollower(
      original,
      servers.map(({ endPoint }) => endPoint),
    );
    const client = await ShtClient.connect(service.identity, { retry: 200 });
    try {
      const values = new Map(KEYS.map((key) => [key, `${key}`]));
      await Promise.all(KEYS.map((key) => client.set(key, Buffer.from(`${key}`))));
      // One key more than the original's delegation can hold: the command is silently ignored.
      await original.command(0, shardBytes(0n, 62n, servers[1]?.publicKey ?? word(0)));
      // Each range goes from the first host to one of the others, the last of them to a paused one.
      for (const [low, high, recipient] of [
        [0n, 50n, 1],
        [60n, 100n, 2],
        [100n, 160n, 1],
      ] as const) {
        const paused = hosts[recipient];
        if (low === 100n) paused?.pause();
        // The original's client identifies hosts by their public keys.
        await original.command(0, shardBytes(low, high, servers[recipient]?.publicKey ?? word(0)));
        const reads = KEYS.map((key) => client.get(key));
        if (low === 100n) setTimeout(() => paused?.resume(), 700);
        const found = (await Promise.all(reads)).map((value) =>
          Buffer.from(value ?? '').toString(),
        );
        expect(found).toEqual([...values.values()]);
        const key = low + 5n;
        const value = framed(Buffer.from(`${key}`));
        expect(await follower.request(getBytes(key))).toEqual(Buffer.concat([word(0), value]));
        await follower.request(setBytes(key, Buffer.from(`moved ${key}`)));
        values.set(key, `moved ${key}`);
      }
      expect(Buffer.from((await client.get(105n)) ?? '').toString()).toBe('moved 105');
      await client.set(105n, undefined);
      expect(await follower.request(getBytes(105n))).toEqual(word(1));
      // The host does not own all of these keys.
      await original.command(1, shardBytes(0n, 1n << 63n, servers[0]?.publicKey ?? word(0)));
      expect(follower.redirects).toBeGreaterThan(5);
    } finally {
      original.close();
      client.close();
    }
    const exits = await Promise.all(hosts.map((host) => host.stop()));
    expect(exits.map(({ code, stderr }) => [code, stderr])).toEqual(hosts.map(() => [0, '']));
    expect(sumOfCounter(exits, 'delegate')).toBe(0);
    expect(sumOfCounter(exits, 'adopt')).toBe(3);
    expect(sumOfCounter(exits, 'keysAdopted')).toBe(150);
    expect(sumOfCounter(exits, 'refuse')).toBe(0);
    const { code, stdout } = await ironfleet('check-trace', '--json', ...service.traceFiles);
    expect([code, JSON.parse(stdout).verdict]).toEqual([0, 'legal']);
  });
});
