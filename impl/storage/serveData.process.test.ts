import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Writable } from 'node:stream';
import { afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { Ledger } from '../../harness/testing/ledger.ts';
import { makeIdentities } from '../../harness/testing/transports.ts';
import type { Storage } from '../framework/durable.ts';
import type { Io, WakeReason } from '../framework/io.ts';
import { fingerprint, type PrivateIdentity } from '../identity/identity.ts';
import { serve } from '../server/serve.ts';

/** Sends itself messages of a fixed length, each when the one before has come, and keeps them all. */
class Diarist extends Ledger {
  readonly #me: string;
  readonly #storage: Storage;
  readonly #size: number;
  readonly #received: (diarist: Diarist) => void;
  saves = 0;
  #isSaving = false;
  #isWaiting = false;

  constructor(me: string, storage: Storage, size: number, received: (diarist: Diarist) => void) {
    super();
    this.#me = me;
    this.#storage = storage;
    this.#size = size;
    this.#received = received;
  }

  override step(
    io: Io = { receive: () => undefined, readClock: () => 0, send() {} },
    wake?: WakeReason,
  ) {
    const packet = wake === 'packet' ? io.receive() : undefined;
    this.#isWaiting = packet === undefined;
    if (packet !== undefined) {
      this.records.push(Buffer.from(packet.bytes).toString());
      this.#received(this);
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

class Kept extends Writable {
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

/** Serves until the host has `more` further records and has saved as often as asked, or fails. */
async function run(folder: string, more: number, { size = 10, saves = 0, isLater = false } = {}) {
  const [stdout, stderr] = [new Kept(), new Kept()];
  const { pkcs12: _, ...server } = me;
  const first = { friendlyName: 'Test', serviceType: 'Test', servers: [server], useSsl: false };
  const change = { number: 2, first: fingerprint(first), founders: 1 };
  const stopper = new AbortController();
  let diarist: Diarist | undefined;
  let had: number | undefined;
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
        diarist = new Diarist(me.endPoint, storage as Storage, size, (now) => {
          had ??= now.records.length - 1;
          if (now.records.length >= had + more && now.saves >= saves) stopper.abort();
        });
        return diarist;
      },
    },
    { stdout, stderr, signal: stopper.signal },
  );
  return { code, stdout: stdout.text, stderr: stderr.text, had, diarist };
}

describe('a server with data', () => {
  test('goes on where it was, with whole states saved between its turns', async () => {
    // A fast disk takes more messages than these until the first state is saved.
    const first = await run(join(root, 'data'), 500, { saves: 1 });
    expect([first.code, first.stderr, first.had]).toEqual([0, '', 0]);
    expect(first.stdout).toMatch(/^Keeping data in .*\n\[\[READY\]\]\n/);
    const second = await run(join(root, 'data'), 5);
    expect([second.code, second.diarist?.restarts]).toEqual([0, 1]);
    expectAll(second, first.diarist?.records.length ?? 0);
  });

  test('knows its service by a later service file, too', async () => {
    const first = await run(join(root, 'data'), 5);
    const second = await run(join(root, 'data'), 5, { isLater: true });
    expect(second.code).toBe(0);
    expectAll(second, first.diarist?.records.length ?? 0);
  });

  // Only root may mount.
  test.runIf(canMount())('stops on a full disk, and goes on when there is room', async () => {
    const folder = join(root, 'small');
    mkdirSync(folder);
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=1m', 'tmpfs', folder]);
    try {
      const first = await run(folder, 1e6, { size: 50_000 });
      expect(first.code).toBe(1);
      expect(first.stderr).toMatch(
        /^ERROR - The server stops: Could not write .*: there is no room; make some and start/m,
      );
      const known = first.diarist?.records.length ?? 0;
      expect(known).toBeGreaterThan(3);
      const second = await run(folder, 1e6, { size: 50_000 });
      expect(second.code).toBe(1);
      const then = second.diarist?.records.length ?? 0;
      execFileSync('mount', ['-o', 'remount,size=9m', folder]);
      const third = await run(folder, 1, { size: 50_000 });
      expect([third.code, third.stderr]).toEqual([0, expect.not.stringContaining('ERROR')]);
      expectAll(third, Math.max(known, then));
    } finally {
      execFileSync('umount', ['--lazy', folder]);
    }
  });
});

/** It began with the records that it had, perhaps with one that was on its way, and has each once. */
function expectAll({ had = 0, diarist }: Awaited<ReturnType<typeof run>>, known: number): void {
  expect([known, known + 1]).toContain(had);
  const records = diarist?.records ?? [];
  expect(records.length).toBeGreaterThan(had);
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
