import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Writable } from 'node:stream';
import { afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { Ledger } from '../../harness/dev/testing/hosts/ledger.ts';
import { makeIdentities } from '../../harness/dev/testing/servers/transports.ts';
import type { Storage } from '../framework/durable.ts';
import type { Io, WakeReason } from '../framework/io.ts';
import { fingerprint, type PrivateIdentity } from '../identity/identity.ts';
import { serve } from '../server/serve.ts';

/** Sends itself fixed-size messages, one at a time, and records them all. */
class RecordingHost extends Ledger {
  readonly #me: string;
  readonly #storage: Storage;
  readonly #size: number;
  readonly #onReceived: (host: RecordingHost) => void;
  saves = 0;
  #isSaving = false;
  #isWaiting = false;

  constructor(
    me: string,
    storage: Storage,
    size: number,
    onReceived: (host: RecordingHost) => void,
  ) {
    super();
    this.#me = me;
    this.#storage = storage;
    this.#size = size;
    this.#onReceived = onReceived;
  }

  override step(
    io: Io = { receive: () => undefined, readClock: () => 0, send() {} },
    wake?: WakeReason,
  ) {
    const packet = wake === 'packet' ? io.receive() : undefined;
    this.#isWaiting = packet === undefined;
    if (packet !== undefined) {
      this.records.push(Buffer.from(packet.bytes).toString());
      this.#onReceived(this);
      return 'note';
    }
    if (this.#storage.isQuiet && !this.#isSaving) {
      this.#isSaving = true;
      this.#storage.save(this.chunks(), () => {
        this.#isSaving = false;
        this.saves++;
      });
    }
    io.send(this.#me, Buffer.from(`${this.records.length}`.padEnd(this.#size)));
    return 'speak';
  }

  override nextDeadline(): number {
    return this.#isWaiting ? Number.POSITIVE_INFINITY : Number.NEGATIVE_INFINITY;
  }
}

class CapturedOutput extends Writable {
  text = '';

  override _write(chunk: Buffer, _encoding: string, done: () => void): void {
    this.text += chunk.toString();
    done();
  }
}

let me: PrivateIdentity;
let root: string;

beforeAll(async () => {
  [me] = (await makeIdentities(1)) as [PrivateIdentity];
});

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'serve-'));
});

afterEach(() => {
  rmSync(root, { recursive: true });
});

/** Serves until the host has added `newRecords` records and saved `saves` snapshots, or fails. */
async function run(
  folder: string,
  newRecords: number,
  { size = 10, saves = 0, isLater = false } = {},
) {
  const [stdout, stderr] = [new CapturedOutput(), new CapturedOutput()];
  const { pkcs12: _, ...server } = me;
  const first = { friendlyName: 'Test', serviceType: 'Test', servers: [server], useSsl: false };
  const change = { number: 2, first: fingerprint(first), founders: 1 };
  const controller = new AbortController();
  let host: RecordingHost | undefined;
  let recovered: number | undefined;
  const code = await serve(
    {
      service: isLater ? { ...first, administrators: [], change } : first,
      me,
      verbose: false,
      overwrite: false,
      acceptClients: false,
      longestMessage: 2 * size,
      parameters: {},
      data: { folder, keyFile: join(root, 'key') },
      createHost: (_announce, _flow, storage) => {
        host = new RecordingHost(me.endPoint, storage as Storage, size, (current) => {
          recovered ??= current.records.length - 1;
          if (current.records.length >= recovered + newRecords && current.saves >= saves)
            controller.abort();
        });
        return host;
      },
    },
    { stdout, stderr, signal: controller.signal },
  );
  return { code, stdout: stdout.text, stderr: stderr.text, recovered, host };
}

describe('a server with data', () => {
  test('resumes after a restart, with snapshots saved between turns', async () => {
    // On a fast disk, more messages than this are processed before the first snapshot is saved.
    const first = await run(join(root, 'data'), 500, { saves: 1 });
    expect([first.code, first.stderr, first.recovered]).toEqual([0, '', 0]);
    expect(first.stdout).toMatch(/^Keeping data in .*\n\[\[READY\]\]\n/);
    const second = await run(join(root, 'data'), 5);
    expect([second.code, second.host?.restarts]).toEqual([0, 1]);
    expectNoLoss(second, first.host?.records.length ?? 0);
  });

  test('recognises its service from a later service file', async () => {
    const first = await run(join(root, 'data'), 5);
    const second = await run(join(root, 'data'), 5, { isLater: true });
    expect(second.code).toBe(0);
    expectNoLoss(second, first.host?.records.length ?? 0);
  });

  // Only root may mount.
  test.runIf(canMount())('stops on a full disk, and resumes once there is space', async () => {
    const folder = join(root, 'small');
    mkdirSync(folder);
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=1m', 'tmpfs', folder]);
    try {
      const first = await run(folder, 1e6, { size: 50_000 });
      expect(first.code).toBe(1);
      expect(first.stderr).toMatch(
        /^ERROR - The server stops: Could not write .*: the disk is full; free some space and start/m,
      );
      const known = first.host?.records.length ?? 0;
      expect(known).toBeGreaterThan(3);
      const second = await run(folder, 1e6, { size: 50_000 });
      expect(second.code).toBe(1);
      const knownLater = second.host?.records.length ?? 0;
      execFileSync('mount', ['-o', 'remount,size=9m', folder]);
      const third = await run(folder, 1, { size: 50_000 });
      expect([third.code, third.stderr]).toEqual([0, expect.not.stringContaining('ERROR')]);
      expectNoLoss(third, Math.max(known, knownLater));
    } finally {
      execFileSync('umount', ['--lazy', folder]);
    }
  });
});

/** Checks that the host recovered all known records, perhaps plus one in flight, and has each exactly once. */
function expectNoLoss(
  { recovered = 0, host }: Awaited<ReturnType<typeof run>>,
  known: number,
): void {
  expect([known, known + 1]).toContain(recovered);
  const records = host?.records ?? [];
  expect(records.length).toBeGreaterThan(recovered);
  expect(records.map(Number)).toEqual(records.map((_, index) => index));
}

function canMount(): boolean {
  const folder = mkdtempSync(join(tmpdir(), 'mount-'));
  try {
    execFileSync('mount', ['-t', 'tmpfs', 'tmpfs', folder], { stdio: 'ignore' });
    execFileSync('umount', [folder]);
    return true;
  } catch {
    return false;
  } finally {
    rmSync(folder, { recursive: true });
  }
}
