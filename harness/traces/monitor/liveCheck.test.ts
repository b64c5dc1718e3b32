import { execFileSync } from 'node:child_process';
import {
  appendFileSync,
  closeSync,
  constants,
  copyFileSync,
  mkdirSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  truncateSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { basename, join } from 'node:path';
import { describe, expect, test, vi } from 'vitest';
import { UsageError } from '../../../impl/support/usageError.ts';
import { SealChain } from '../../../impl/trace/traceFormat.ts';
import { RecordedLock } from '../../dev/testing/hosts/recordedHosts.ts';
import { linesOf, withDirectory } from '../../dev/testing/hosts/traces.ts';
import { LACKS } from '../../dev/testing/platform.ts';
import { lockTrace } from '../../services/lock/trace.ts';
import { checkTracesOf } from '../checkTraces.ts';
import type { TracedService } from '../tracedService.ts';
import { LiveCheck } from './liveCheck.ts';

/** The lock service with durable hosts. */
const DURABLE: TracedService = {
  ...lockTrace,
  checker: (hosts, parameters, ...others) =>
    lockTrace.checker(hosts, { ...Object(parameters), durable: true }, ...others),
};

/** Lock hosts that keep running while their traces are checked. */
class LockCluster {
  readonly directory: string;
  readonly lock: RecordedLock;
  readonly events: string[] = [];
  #live: LiveCheck | undefined;

  constructor(directory: string, write?: number) {
    this.directory = directory;
    vi.useFakeTimers({ toFake: ['performance'] });
    this.lock = new RecordedLock(directory, write);
  }

  follow(paths: readonly string[] = this.lock.paths): LiveCheck {
    this.#live = new LiveCheck({ IronLock: DURABLE }, paths, {
      tell: (server, event) => this.events.push(`${server} ${event}`),
    });
    return this.#live;
  }

  /** Runs the hosts, then checks all available steps. */
  run(rounds: number): void {
    this.lock.run(rounds);
    this.check();
  }

  check(): void {
    for (const writer of this.lock.writers) writer.writeAll();
    vi.advanceTimersByTime(2_000);
    while (this.#live?.advance(1));
  }
}

const withCluster = (use: (cluster: LockCluster) => void, write?: number): void =>
  withDirectory((directory) => {
    try {
      use(new LockCluster(directory, write));
    } finally {
      vi.useRealTimers();
    }
  });

const lineCount = (path: string): number => readFileSync(path, 'utf8').split('\n').length - 1;

describe('running servers are checked', () => {
  test('step by step, with the same result as an offline check', () => {
    withCluster((cluster) => {
      const live = cluster.follow();
      let before = 0;
      for (let round = 0; round < 5; round++) {
        cluster.run(4);
        expect(live.steps).toBeGreaterThan(before);
        before = live.steps;
        const recorded = cluster.lock.paths.reduce((sum, path) => sum + lineCount(path) - 1, 0);
        expect(live.steps).toBe(recorded);
      }
      expect([live.isOver, live.violation]).toEqual([false, undefined]);
      cluster.lock.close();
      cluster.check();
      expect(live.isOver).toBe(true);
      expect(live.end()).toEqual(checkTracesOf({ IronLock: DURABLE }, cluster.lock.paths));
      expect(cluster.events).toContain('server1 was stopped in good order');
    });
  });

  test('in a folder, as soon as the first trace appears', () => {
    withCluster((cluster) => {
      const folder = join(cluster.directory, 'later');
      const live = cluster.follow([folder]);
      cluster.run(5);
      expect(live.end()).toBe(undefined);
      mkdirSync(folder);
      const copy = (index: number): void => {
        const path = cluster.lock.paths[index] ?? '';
        copyFileSync(path, join(folder, basename(path)));
      };
      copy(0);
      cluster.check();
      const { steps } = live;
      expect(steps).toBeGreaterThan(0);
      expect(live.progress()[1]?.problem).toContain('nothing yet');
      copy(1);
      copy(2);
      cluster.check();
      expect(live.steps).toBeGreaterThan(steps);
      expect(live.progress().map(({ problem }) => problem)).toEqual([
        undefined,
        undefined,
        undefined,
      ]);
    });
  });

  test('across a kill in the middle of a line and a restart', () => {
    withCluster((cluster) => {
      const live = cluster.follow();
      cluster.run(5);
      const host = cluster.lock.hosts[1];
      const state = { held: host.held, epoch: host.epoch };
      appendFileSync(cluster.lock.paths[1] ?? '', '{"action":"acc');
      cluster.check();
      cluster.lock.restartWith(1, 0, state);
      cluster.run(5);
      expect(live.violation).toBe(undefined);
      expect(cluster.events).toEqual(['server2 has started again']);
    }, 0);
  });
});

test('follows a server into a new file after its trace is rotated', () => {
  withCluster((cluster) => {
    const live = cluster.follow();
    const [, path = ''] = cluster.lock.paths;
    cluster.lock.writers[1]?.noteWrite(1);
    cluster.run(5);
    renameSync(path, `${path}.1`);
    cluster.run(5);
    const { held, epoch } = cluster.lock.hosts[1];
    cluster.lock.restartWith(1, 1, { held, epoch });
    for (let times = 0; times < 3; times++) cluster.run(5);
    cluster.lock.close();
    cluster.check();
    expect(cluster.events.slice(0, 3)).toEqual([
      expect.stringMatching(/^server2 its file was deleted or moved/),
      expect.stringMatching(/^server2 its file was moved, and its server goes on/),
      'server2 has started again',
    ]);
    expect([live.violation, live.isOver]).toEqual([undefined, true]);
  }, 0);
});

describe('reports a violation while servers run', () => {
  test('if a host takes an illegal step', () => {
    withCluster((cluster) => {
      const [a = '', b = '', c = ''] = cluster.lock.paths;
      const forged = join(cluster.directory, 'forged.trace');
      const live = cluster.follow([a, forged, c]);
      cluster.lock.run(10);
      for (const writer of cluster.lock.writers) writer.writeAll();
      const chain = new SealChain();
      for (const [index, line] of linesOf(b).entries()) {
        if (index === 7) line.state['epoch'] = 1_000;
        appendFileSync(forged, `${chain.seal(JSON.stringify(line).slice(0, -1))}\n`);
        cluster.check();
        expect(live.violation?.line).toBe(index < 7 ? undefined : 8);
      }
      expect(live.isOver).toBe(true);
      expect(live.end()?.violation?.path).toBe(forged);
    });
  });

  test('if a host receives a packet that was never sent', () => {
    withCluster((cluster) => {
      const live = cluster.follow();
      cluster.run(3);
      const [, , c = ''] = cluster.lock.paths;
      const chain = SealChain.after(readFileSync(c).subarray(0, -1));
      const io = [{ op: 'R', src: 0, bytes: '00' }];
      const state = cluster.lock.hosts[2].snapshot();
      const step = JSON.stringify({ action: 'ignore', io, state }).slice(0, -1);
      appendFileSync(c, `${chain?.seal(step)}\n`);
      // server1's trace might just be delayed, so the violation is reported only after it has kept growing for a while.
      for (let times = 0; times < 7; times++) {
        expect(live.violation).toBe(undefined);
        cluster.lock.runHost(0);
        cluster.check();
      }
      expect(live.violation?.cause.message).toContain('received only after it was sent');
    });
  });
});

describe.skipIf(LACKS.replacingOpenFiles)(
  'a lost trace is reported, and the others are still followed',
  () => {
    test.each<[string, (path: string) => void, RegExp]>([
      ['damaged', (path) => appendFileSync(path, 'no line\n'), /not a trace record/],
      [
        'replaced',
        (path) => writeFileSync(path, `{"format":"other"}\n${'x'.repeat(5_000)}`),
        /replaced/,
      ],
      ['deleted', (path) => rmSync(path), /was deleted or moved/],
      ['cut', (path) => truncateSync(path, 900), /shorter than it was/],
    ])('%s', (_, damage, expectedEvent) => {
      withCluster((cluster) => {
        const live = cluster.follow();
        cluster.run(5);
        const { steps } = live;
        damage(cluster.lock.paths[0] ?? '');
        cluster.check();
        expect(cluster.events).toEqual([expect.stringMatching(expectedEvent)]);
        cluster.run(5);
        expect(live.steps).toBeGreaterThanOrEqual(steps);
        expect(live.violation).toBe(undefined);
      });
    });

    test('unless it is replaced by a copy', () => {
      withCluster((cluster) => {
        const live = cluster.follow();
        cluster.run(5);
        const [path = ''] = cluster.lock.paths;
        copyFileSync(path, `${path}.copy`);
        renameSync(`${path}.copy`, path);
        cluster.check();
        const { steps } = live;
        // The host still writes to the old file.
        cluster.lock.run(5);
        expect([live.steps, cluster.events]).toEqual([steps, []]);
      });
    });

    test('until nothing more can be checked', () => {
      withCluster((cluster) => {
        const live = cluster.follow();
        cluster.run(5);
        appendFileSync(cluster.lock.paths[0] ?? '', 'no line\n');
        cluster.run(40);
        expect(live.isOver).toBe(true);
        expect(live.end()?.violation).toBe(undefined);
      });
    });
  },
);

test.skipIf(LACKS.specialFiles)(
  'a trace can be a pipe, which may restart from the first line',
  () => {
    withCluster((cluster) => {
      const [a = '', b = '', c = ''] = cluster.lock.paths;
      const pipe = join(cluster.directory, 'pipe');
      execFileSync('mkfifo', [pipe]);
      const live = cluster.follow([a, b, pipe]);
      const writer = openSync(pipe, constants.O_RDWR);
      let sent = 0;
      const forward = (): void => {
        const contents = readFileSync(c);
        writeSync(writer, contents.subarray(sent));
        sent = contents.length;
      };
      cluster.run(5);
      const { steps } = live;
      forward();
      cluster.run(5);
      expect(live.steps).toBeGreaterThan(steps);
      expect(live.progress()[0]?.waitsFor).toBe('server3');
      writeSync(writer, '{"action":"acc');
      sent = 0;
      forward();
      cluster.check();
      forward();
      cluster.lock.close();
      forward();
      cluster.check();
      expect(live.isOver).toBe(true);
      closeSync(writer);
      expect(live.end()).toMatchObject({
        violation: undefined,
        steps: checkTracesOf({ IronLock: DURABLE }, [a, b, c]).steps,
      });
    });
  },
);

test('reports missing traces', () => {
  withCluster((cluster) => {
    expect(() => cluster.follow([])).toThrow(UsageError);
    cluster.follow(cluster.lock.paths.slice(0, 2));
    expect(() => cluster.run(2)).toThrow('No trace of server3 is given');
  });
});
