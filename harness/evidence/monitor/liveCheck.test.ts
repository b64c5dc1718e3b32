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
import { UsageError } from '../../../impl/commandLine/usageError.ts';
import { SealChain } from '../../../impl/trace/traceFormat.ts';
import { lockTrace } from '../../services/lock/trace.ts';
import { RecordedLock } from '../../testing/recordedHosts.ts';
import { linesOf, withDirectory } from '../../testing/traces.ts';
import { checkTracesOf } from '../trace/checkTraces.ts';
import type { TracedService } from '../trace/service.ts';
import { LiveCheck } from './liveCheck.ts';

/** Locks whose hosts keep what they held. */
const DURABLE: TracedService = {
  ...lockTrace,
  checker: (hosts, parameters, ...others) =>
    lockTrace.checker(hosts, { ...Object(parameters), durable: true }, ...others),
};

/** Lock hosts that go on while their traces are checked. */
class Running {
  readonly directory: string;
  readonly lock: RecordedLock;
  readonly notes: string[] = [];
  #live: LiveCheck | undefined;

  constructor(directory: string, write?: number) {
    this.directory = directory;
    vi.useFakeTimers({ toFake: ['performance'] });
    this.lock = new RecordedLock(directory, write);
  }

  follow(paths: readonly string[] = this.lock.paths): LiveCheck {
    this.#live = new LiveCheck({ IronLock: DURABLE }, paths, {
      tell: (server, what) => this.notes.push(`${server} ${what}`),
    });
    return this.#live;
  }

  /** The hosts take steps, and all that can be checked is. */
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

const running = (use: (running: Running) => void, write?: number): void =>
  withDirectory((directory) => {
    try {
      use(new Running(directory, write));
    } finally {
      vi.useRealTimers();
    }
  });

const lineCount = (path: string): number => readFileSync(path, 'utf8').split('\n').length - 1;

describe('servers that run are checked', () => {
  test('step by step, with the same outcome as when they have ended', () => {
    running((all) => {
      const live = all.follow();
      let before = 0;
      for (let round = 0; round < 5; round++) {
        all.run(4);
        expect(live.steps).toBeGreaterThan(before);
        before = live.steps;
        const recorded = all.lock.paths.reduce((sum, path) => sum + lineCount(path) - 1, 0);
        expect(live.steps).toBe(recorded);
      }
      expect([live.isOver, live.refusal]).toEqual([false, undefined]);
      all.lock.close();
      all.check();
      expect(live.isOver).toBe(true);
      expect(live.end()).toEqual(checkTracesOf({ IronLock: DURABLE }, all.lock.paths));
      expect(all.notes).toContain('server1 was stopped in good order');
    });
  });

  test('in a folder, from the first that has a trace on', () => {
    running((all) => {
      const folder = join(all.directory, 'later');
      const live = all.follow([folder]);
      all.run(5);
      expect(live.end()).toBe(undefined);
      mkdirSync(folder);
      const copy = (place: number): void => {
        const path = all.lock.paths[place] ?? '';
        copyFileSync(path, join(folder, basename(path)));
      };
      copy(0);
      all.check();
      const { steps } = live;
      expect(steps).toBeGreaterThan(0);
      expect(live.progress()[1]?.trouble).toContain('nothing yet');
      copy(1);
      copy(2);
      all.check();
      expect(live.steps).toBeGreaterThan(steps);
      expect(live.progress().map(({ trouble }) => trouble)).toEqual([
        undefined,
        undefined,
        undefined,
      ]);
    });
  });

  test('through kills and restarts, also in the midst of a line', () => {
    running((all) => {
      const live = all.follow();
      all.run(5);
      const host = all.lock.hosts[1];
      const state = { held: host.held, epoch: host.epoch };
      appendFileSync(all.lock.paths[1] ?? '', '{"action":"acc');
      all.check();
      all.lock.restartWith(1, 0, state);
      all.run(5);
      expect(live.refusal).toBe(undefined);
      expect(all.notes).toEqual(['server2 has started again']);
    }, 0);
  });
});

test('a server is followed into the file in which it goes on when its trace was moved away', () => {
  running((all) => {
    const live = all.follow();
    const [, path = ''] = all.lock.paths;
    all.lock.writers[1]?.noteWrite(1);
    all.run(5);
    renameSync(path, `${path}.1`);
    all.run(5);
    const { held, epoch } = all.lock.hosts[1];
    all.lock.restartWith(1, 1, { held, epoch });
    for (let times = 0; times < 3; times++) all.run(5);
    all.lock.close();
    all.check();
    expect(all.notes.slice(0, 3)).toEqual([
      expect.stringMatching(/^server2 its file was deleted or moved/),
      expect.stringMatching(/^server2 its file was moved, and its server goes on/),
      'server2 has started again',
    ]);
    expect([live.refusal, live.isOver]).toEqual([undefined, true]);
  }, 0);
});

describe('while servers run, it is refused', () => {
  test('that a host did what it may not', () => {
    running((all) => {
      const [a = '', b = '', c = ''] = all.lock.paths;
      const forged = join(all.directory, 'forged.trace');
      const live = all.follow([a, forged, c]);
      all.lock.run(10);
      for (const writer of all.lock.writers) writer.writeAll();
      const chain = new SealChain();
      for (const [index, line] of linesOf(b).entries()) {
        if (index === 7) line.state['epoch'] = 1_000;
        appendFileSync(forged, `${chain.seal(JSON.stringify(line).slice(0, -1))}\n`);
        all.check();
        expect(live.refusal?.line).toBe(index < 7 ? undefined : 8);
      }
      expect(live.isOver).toBe(true);
      expect(live.end()?.refusal?.path).toBe(forged);
    });
  });

  test('that it received what nobody sent', () => {
    running((all) => {
      const live = all.follow();
      all.run(3);
      const [, , c = ''] = all.lock.paths;
      const chain = SealChain.after(readFileSync(c).subarray(0, -1));
      const io = [{ op: 'R', src: 0, bytes: '00' }];
      const state = all.lock.hosts[2].snapshot();
      const step = JSON.stringify({ action: 'ignore', io, state }).slice(0, -1);
      appendFileSync(c, `${chain?.seal(step)}\n`);
      // The trace of server1 may come late, but not if it has gone on for long.
      for (let times = 0; times < 7; times++) {
        expect(live.refusal).toBe(undefined);
        all.lock.runHost(0);
        all.check();
      }
      expect(live.refusal?.cause.message).toContain('received only after it was sent');
    });
  });
});

describe('a trace that is lost is told, and the others are followed on', () => {
  test.each<[string, (path: string) => void, RegExp]>([
    ['damaged', (path) => appendFileSync(path, 'no line\n'), /no line of a trace/],
    [
      'replaced',
      (path) => writeFileSync(path, `{"format":"other"}\n${'x'.repeat(5_000)}`),
      /replaced/,
    ],
    ['deleted', (path) => rmSync(path), /was deleted or moved/],
    ['cut', (path) => truncateSync(path, 900), /shorter than it was/],
  ])('%s', (_, harm, note) => {
    running((all) => {
      const live = all.follow();
      all.run(5);
      const { steps } = live;
      harm(all.lock.paths[0] ?? '');
      all.check();
      expect(all.notes).toEqual([expect.stringMatching(note)]);
      all.run(5);
      expect(live.steps).toBeGreaterThanOrEqual(steps);
      expect(live.refusal).toBe(undefined);
    });
  });

  test('not if a copy takes its place', () => {
    running((all) => {
      const live = all.follow();
      all.run(5);
      const [path = ''] = all.lock.paths;
      copyFileSync(path, `${path}.copy`);
      renameSync(`${path}.copy`, path);
      all.check();
      const { steps } = live;
      // The host writes to the file that was there before.
      all.lock.run(5);
      expect([live.steps, all.notes]).toEqual([steps, []]);
    });
  });

  test('and it ends where nothing more can be checked', () => {
    running((all) => {
      const live = all.follow();
      all.run(5);
      appendFileSync(all.lock.paths[0] ?? '', 'no line\n');
      all.run(40);
      expect(live.isOver).toBe(true);
      expect(live.end()?.refusal).toBe(undefined);
    });
  });
});

test('traces can be pipes, which may begin again from the first line', () => {
  running((all) => {
    const [a = '', b = '', c = ''] = all.lock.paths;
    const pipe = join(all.directory, 'pipe');
    execFileSync('mkfifo', [pipe]);
    const live = all.follow([a, b, pipe]);
    const writer = openSync(pipe, constants.O_RDWR);
    let sent = 0;
    const pass = (): void => {
      const all = readFileSync(c);
      writeSync(writer, all.subarray(sent));
      sent = all.length;
    };
    all.run(5);
    const { steps } = live;
    pass();
    all.run(5);
    expect(live.steps).toBeGreaterThan(steps);
    expect(live.progress()[0]?.waitsFor).toBe('server3');
    writeSync(writer, '{"action":"acc');
    sent = 0;
    pass();
    all.check();
    pass();
    all.lock.close();
    pass();
    all.check();
    expect(live.isOver).toBe(true);
    closeSync(writer);
    expect(live.end()).toMatchObject({
      refusal: undefined,
      steps: checkTracesOf({ IronLock: DURABLE }, [a, b, c]).steps,
    });
  });
});

test('it says which traces it needs', () => {
  running((all) => {
    expect(() => all.follow([])).toThrow(UsageError);
    all.follow(all.lock.paths.slice(0, 2));
    expect(() => all.run(2)).toThrow('No trace of server3 is given');
  });
});
