import { Writable } from 'node:stream';
import { afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import {
  makeIdentities,
  TransportFixture,
  until,
} from '../../harness/dev/testing/servers/transports.ts';
import { NO_LIMIT } from '../../spec/framework/parameter.ts';
import type { Host } from '../framework/host.ts';
import type { Io, WakeReason } from '../framework/io.ts';
import { fingerprint, type PrivateIdentity } from '../identity/identity.ts';
import { signService } from '../identity/signService.ts';
import { UsageError } from '../support/usageError.ts';
import { serve } from './serve.ts';
import type { ServerSettings } from './serverSettings.ts';
import { asOptions } from './sharedOptions.ts';

let me: PrivateIdentity;
let other: PrivateIdentity;
let controller: AbortController;

beforeAll(async () => {
  [me, other] = (await makeIdentities(2)) as [PrivateIdentity, PrivateIdentity];
});

beforeEach(() => {
  controller = new AbortController();
});

afterEach(() => {
  controller.abort();
});

class CapturedOutput extends Writable {
  text = '';

  override _write(chunk: Buffer, _encoding: string, done: () => void): void {
    this.text += chunk.toString();
    done();
  }
}

/** A host that sends itself one packet, and calls `onPacket` when it arrives. */
class LoopbackHost implements Host {
  readonly status = { counters: { malformed: 0 } };
  readonly #onPacket: (io: Io) => void;
  #hasSent = false;

  constructor(onPacket: (io: Io) => void) {
    this.#onPacket = onPacket;
  }

  step(io: Io, wake: WakeReason): string {
    if (wake === 'packet') this.#onPacket(io);
    else io.send(me.endPoint, Uint8Array.of(1));
    if (wake === 'packet') this.status.counters.malformed++;
    this.#hasSent = true;
    return wake;
  }

  nextDeadline(): number {
    return this.#hasSent ? Number.POSITIVE_INFINITY : Number.NEGATIVE_INFINITY;
  }

  snapshot(): unknown {
    return {};
  }
}

/** Starts a server with a {@link LoopbackHost}. `code` resolves to its exit code. */
function start(onPacket: (io: Io) => void, settings: Partial<ServerSettings> = {}) {
  const [stdout, stderr] = [new CapturedOutput(), new CapturedOutput()];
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
      createHost: () => new LoopbackHost(onPacket),
      ...settings,
    },
    { stdout, stderr, signal: controller.signal },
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
      /^ERROR - The server stops, because its host failed: IoOrderViolation: .* to receive after .*\n$/,
    );
  });

  test('reports a host failure in one line', async () => {
    const { stderr, code } = start(() => {
      throw new Error('this\nand that\n');
    });
    expect(await code).toBe(1);
    expect(stderr.text).toBe(
      'ERROR - The server stops, because its host failed: Error: this\\nand that\n',
    );
  });

  test('stops on its signal and prints a summary', async () => {
    let received = 0;
    const { stdout, stderr, code } = start((io) => {
      if (io.receive()) received++;
    });
    await until(() => received === 1);
    controller.abort();
    expect(await code).toBe(0);
    expect(stdout.text).toMatch(
      /^\[\[READY\]\]\nSummary: steps 2, .*deadline 1, packet 1, malformed 1, .*\n\[\[EXIT\]\]\n$/,
    );
    expect(stderr.text).toBe('');
  });

  test('prints the stack trace of a host failure if verbose', async () => {
    const fail = () => {
      throw new Error('here');
    };
    const { stderr, code } = start(fail, { verbose: true });
    expect(await code).toBe(1);
    expect(stderr.text).toMatch(/host failed: Error: here\nError: here\n +at .*serve\.process/);
  });

  test('buffers the output of its host until it is ready', async () => {
    const calls: string[] = [];
    const { stdout, code } = start(() => {}, {
      createHost: (announce) => {
        calls.push('createHost');
        announce('I am here');
        return new LoopbackHost((io) => {
          io.receive();
          announce('Received');
          controller.abort();
        });
      },
      beforeReady: (print) => {
        calls.push('beforeReady');
        print('Here we go');
      },
    });
    expect(await code).toBe(0);
    expect(calls).toEqual(['createHost', 'beforeReady']);
    expect(stdout.text).toMatch(/^Here we go\n\[\[READY\]\]\nI am here\nReceived\nSummary: /);
  });

  test('does not serve if beforeReady throws', async () => {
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

  test('prints profiler statistics on exit', async () => {
    let received = 0;
    const { stdout, code } = start(
      (io) => {
        if (io.receive()) received++;
      },
      { profile: true },
    );
    await until(() => received === 1);
    controller.abort();
    expect(await code).toBe(0);
    expect(stdout.text).toMatch(/^\[\[READY\]\]\nProfiler statistics\nSummary: .*\n/);
  });
});

describe('a server of a service whose servers change', () => {
  test('logs the new members', async () => {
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
        return new LoopbackHost(() => {});
      },
    });
    const [one, two] = servers.map(({ friendlyName }) => friendlyName);
    await until(() => stdout.text.includes('Connected to 0 of 1 other server\n'));
    expect(stdout.text).toContain(`The servers of the service are now ${one}, ${two}\n`);
  });
});

describe('two servers', () => {
  /** Starts two servers. `change` overrides the settings of the second. */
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

  /** The settings of a server with an option that earlier releases lack. */
  const withNewOption = (viewsAhead: number) => {
    const row = { takes: 'count', about: '', default: NO_LIMIT, since: '9.0' } as const;
    const window = { takes: 'count', about: '', default: 7 } as const;
    const parameters = { compatible: false, window: 7, viewsAhead };
    return { sharedOptions: asOptions(parameters, { window, viewsAhead: row }) };
  };

  test.each([
    ['report that they are connected and have a quorum', {}],
    [
      'of different releases serve together while a new option has its default',
      withNewOption(NO_LIMIT),
    ],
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
    [
      'new options',
      /viewsahead=3.*no viewsahead=|no viewsahead=.*viewsahead=3/,
      () => withNewOption(3),
    ],
    [
      'service files',
      /servicefile=[0-9a-f]{16}/,
      ({ service }) =>
        service ? { service: { ...service, servers: service.servers.toReversed() } } : {},
    ],
  ])(
    'with different %s reject each other, and log it even without verbose=true',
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
