import { Writable } from 'node:stream';
import { afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { makeIdentities, TransportFixture, until } from '../../harness/testing/transports.ts';
import { NO_LIMIT } from '../../spec/framework/parameter.ts';
import { UsageError } from '../commandLine/usageError.ts';
import type { Host, Io, WakeReason } from '../framework/io.ts';
import { fingerprint, type PrivateIdentity } from '../identity/identity.ts';
import { signService } from '../identity/signService.ts';
import { type ServerSettings, serve } from './serve.ts';
import { asOptions } from './sharedOptions.ts';

let me: PrivateIdentity;
let other: PrivateIdentity;
let stopper: AbortController;

beforeAll(async () => {
  [me, other] = (await makeIdentities(2)) as [PrivateIdentity, PrivateIdentity];
});

beforeEach(() => {
  stopper = new AbortController();
});

afterEach(() => {
  stopper.abort();
});

/** A stream that keeps what it is given. */
class Kept extends Writable {
  text = '';

  override _write(chunk: Buffer, _encoding: string, done: () => void): void {
    this.text += chunk.toString();
    done();
  }
}

/** A host that sends something to itself, and does `onPacket` when it comes. */
class Soliloquist implements Host {
  readonly counters = { malformed: 0 };
  readonly #onPacket: (io: Io) => void;
  #spoken = false;

  constructor(onPacket: (io: Io) => void) {
    this.#onPacket = onPacket;
  }

  step(io: Io, wake: WakeReason): string {
    if (wake === 'packet') this.#onPacket(io);
    else io.send(me.endPoint, Uint8Array.of(1));
    if (wake === 'packet') this.counters.malformed++;
    this.#spoken = true;
    return wake;
  }

  nextDeadline(): number {
    return this.#spoken ? Number.POSITIVE_INFINITY : Number.NEGATIVE_INFINITY;
  }

  snapshot(): unknown {
    return {};
  }
}

/** Serves with such a host; the exit code comes when it ends. */
function start(onPacket: (io: Io) => void, settings: Partial<ServerSettings> = {}) {
  const [stdout, stderr] = [new Kept(), new Kept()];
  const { pkcs12: _, ...server } = me;
  const code = serve(
    {
      service: { friendlyName: 'Test', serviceType: 'Test', servers: [server], useSsl: false },
      me,
      verbose: false,
      overwrite: false,
      acceptClients: false,
      longestMessage: 16,
      parameters: {},
      createHost: () => new Soliloquist(onPacket),
      ...settings,
    },
    { stdout, stderr, signal: stopper.signal },
  );
  return { stdout, stderr, code };
}

describe('a running server', () => {
  test('stops with exit code 1 rather than let its host break the order of IO', async () => {
    const { stdout, stderr, code } = start((io) => {
      io.readClock();
      io.receive();
    });
    expect(await code).toBe(1);
    expect(stdout.text).toBe('[[READY]]\n[[EXIT]]\n');
    expect(stderr.text).toMatch(
      /^ERROR - The server stops, for its host failed: IoOrderViolation: .* to receive after .*\n$/,
    );
  });

  test('tells why its host failed in one line', async () => {
    const { stderr, code } = start(() => {
      throw new Error('this\nand that\n');
    });
    expect(await code).toBe(1);
    expect(stderr.text).toBe(
      'ERROR - The server stops, for its host failed: Error: this\\nand that\n',
    );
  });

  test('stops when it is told to, and sums up what it did', async () => {
    let received = 0;
    const { stdout, stderr, code } = start((io) => {
      if (io.receive()) received++;
    });
    await until(() => received === 1);
    stopper.abort();
    expect(await code).toBe(0);
    expect(stdout.text).toMatch(
      /^\[\[READY\]\]\nSummary: steps 2, .*deadline 1, packet 1, malformed 1, .*\n\[\[EXIT\]\]\n$/,
    );
    expect(stderr.text).toBe('');
  });

  test('says where its host failed if it is to say more', async () => {
    const fail = () => {
      throw new Error('here');
    };
    const { stderr, code } = start(fail, { verbose: true });
    expect(await code).toBe(1);
    expect(stderr.text).toMatch(/host failed: Error: here\nError: here\n +at .*serve\.process/);
  });

  test('says what its host has to say only once nothing is left that prevents it', async () => {
    const said: string[] = [];
    const { stdout, code } = start(() => {}, {
      createHost: (announce) => {
        said.push('made');
        announce('I am here');
        return new Soliloquist((io) => {
          io.receive();
          announce('I heard');
          stopper.abort();
        });
      },
      beforeReady: (print) => {
        said.push('asked');
        print('Here we go');
      },
    });
    expect(await code).toBe(0);
    expect(said).toEqual(['made', 'asked']);
    expect(stdout.text).toMatch(/^Here we go\n\[\[READY\]\]\nI am here\nI heard\nSummary: /);
  });

  test('does not serve if it is prevented in the last moment', async () => {
    const { stdout, code } = start(
      () => {
        throw new Error('it never steps');
      },
      {
        beforeReady: () => {
          throw new UsageError('not today');
        },
      },
    );
    await expect(code).rejects.toThrow('not today');
    expect(stdout.text).toBe('[[EXIT]]\n');
  });

  test('tells in the end how long its actions took', async () => {
    let received = 0;
    const { stdout, code } = start(
      (io) => {
        if (io.receive()) received++;
      },
      { profile: true },
    );
    await until(() => received === 1);
    stopper.abort();
    expect(await code).toBe(0);
    expect(stdout.text).toMatch(/^\[\[READY\]\]\nProfiler statistics\nSummary: .*\n/);
  });
});

describe('a server of a service whose servers change', () => {
  test('says who they are now', async () => {
    const bench = new TransportFixture([me, other], true);
    for (const index of [0, 1]) await bench.assignFreePort(index);
    const { servers } = bench.service;
    const first = {
      ...bench.service,
      servers: servers.slice(0, 1),
      administrators: servers.slice(1),
    };
    const change = { number: 1, first: fingerprint(first), founders: 1 };
    const { text } = signService({ ...first, servers, change }, first, other);
    const { stdout } = start(() => {}, {
      service: first,
      port: first.servers[0]?.port,
      sharedOptions: { compatible: false },
      createHost: (_, flow) => {
        flow.meet?.(Buffer.from(text), true);
        return new Soliloquist(() => {});
      },
    });
    const [one, two] = servers.map(({ friendlyName }) => friendlyName);
    await until(() => stdout.text.includes('Connected to 0 of 1 other server\n'));
    expect(stdout.text).toContain(`The servers of the service are now ${one}, ${two}\n`);
  });
});

describe('two servers', () => {
  /** Starts both, each with its own idea of the service and of the options. */
  async function startBoth(change: (settings: Partial<ServerSettings>) => Partial<ServerSettings>) {
    const bench = new TransportFixture([me, other], false);
    await bench.assignFreePort(0);
    await bench.assignFreePort(1);
    const { service } = bench;
    const sharedOptions = { compatible: false, window: 7 };
    const mine = { service, sharedOptions, quorum: 2, port: service.servers[0]?.port };
    const theirs = { ...mine, me: other, port: service.servers[1]?.port };
    return [start(() => {}, mine), start(() => {}, { ...theirs, ...change(theirs) })] as const;
  }

  /** What a server tells that has an option which earlier releases do not know. */
  const later = (viewsAhead: number) => {
    const row = { takes: 'count', about: '', default: NO_LIMIT, since: '9.0' } as const;
    const window = { takes: 'count', about: '', default: 7 } as const;
    const parameters = { compatible: false, window: 7, viewsAhead };
    return { sharedOptions: asOptions(parameters, { window, viewsAhead: row }) };
  };

  test.each([
    ['say that they are connected, and whether that is enough', {}],
    ['of different releases serve together while a new option has its default', later(NO_LIMIT)],
  ])('%s', async (_, change) => {
    for (const { stdout, stderr } of await startBoth(() => change)) {
      await until(() =>
        stdout.text.includes('Connected to 1 of 1 other server, enough to serve\n'),
      );
      expect(stderr.text).toBe('');
    }
  });

  test.each<[string, RegExp, (settings: Partial<ServerSettings>) => Partial<ServerSettings>]>([
    ['options', /window=\d/, () => ({ sharedOptions: { compatible: false, window: 8 } })],
    ['new options', /viewsahead=3.*no viewsahead=|no viewsahead=.*viewsahead=3/, () => later(3)],
    [
      'service files',
      /servicefile=[0-9a-f]{16}/,
      ({ service }) =>
        service ? { service: { ...service, servers: service.servers.toReversed() } } : {},
    ],
  ])(
    'with other %s refuse each other, and say so without verbose=true',
    async (_, names, change) => {
      for (const { stdout, stderr } of await startBoth(change)) {
        await until(() => stderr.text.includes('Refused '));
        expect(stderr.text).toMatch(names);
        await until(() =>
          stdout.text.includes('Connected to 0 of 1 other server, too few to serve'),
        );
      }
    },
  );
});
