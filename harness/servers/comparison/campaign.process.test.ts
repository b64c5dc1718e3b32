// @module-tag deep
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { PatchedBuild } from '../../../dist/harness/dev/mutants/patchedBuild.js';
import { SERVER_BUGS } from '../../dev/testing/serverBugs.ts';
import { run } from '../../programs/behaviour.ts';
import { CLI } from '../cluster/machines.ts';
import { comparisonPrograms } from './campaign.ts';
import { CLAUSES } from './rule.ts';
import { scenario } from './scenario.ts';

const SETUP = {
  upgraded: 'all',
  servers: 3,
  tls: false,
  hasUsers: false,
  clientMs: 3,
  serverMs: 1,
  flushMs: 2,
  redisAt: 'leader',
  lockTtlMs: 1_000,
};

const WRITES = {
  client: 'library1',
  seed: 1,
  round: 0,
  delayMs: 0,
  pattern: { type: 'burst' },
  count: 100,
  operations: ['set'],
  longShare: 0,
  longBytes: 1,
  restrictedShare: 0,
  width: 1,
  connections: 1,
};

/** Takes the main modules of two releases. */
function violationOf(
  earlier: string,
  later: string,
  calls: object[] = [WRITES],
  clientMs = 3,
): string | undefined {
  const setup = { ...SETUP, clientMs, earlier, later };
  const program = scenario.parse({ latency: 1, healsAt: 0, faults: [], setup, calls });
  return run(comparisonPrograms, program, 1, undefined).violation?.message;
}

test('a slower client is a regression, and a faster or an equal one is not', async () => {
  const build = new PatchedBuild('harness/main.js', 'impl/client.js');
  await build.with([SERVER_BUGS['a client waits before it sends a call']], async (main) => {
    const slower = fileURLToPath(main);
    expect(violationOf(CLI, slower)).toContain(CLAUSES.inTime);
    expect(violationOf(slower, CLI)).toBeUndefined();
    expect(violationOf(CLI, CLI)).toBeUndefined();
  });
});

/** A round trip takes 100 ms. */
const FAR_MS = 48;

const arrivals = (seed: number, gapMs: number, timeoutMs: number) => ({
  ...WRITES,
  seed,
  pattern: { type: 'arrivals', gapMs },
  count: Math.ceil(2_000 / gapMs),
  timeoutMs,
});

test('a distant client that throttles itself after a timeout is a regression', async () => {
  const file = 'impl/client/congestionWindow.ts';
  const patches = [
    { file, find: 'tookMs - this.#fixed.ms', replace: 'tookMs' },
    { file, find: 'timeoutMs > LONGER_TIMEOUT * this.#missedTimeoutMs', replace: 'false' },
    { file, find: 'this.#fixed.advance(now, TIMEOUT_SHARE * timeoutMs)', replace: 'false' },
  ];
  const calls = [arrivals(1, 12.5, 350), arrivals(2, 143, 130)];
  await new PatchedBuild('harness/main.js', 'impl/client.js').with(patches, async (main) => {
    expect(violationOf(CLI, fileURLToPath(main), calls, FAR_MS)).toContain(CLAUSES.succeeds);
    expect(violationOf(CLI, CLI, calls, FAR_MS)).toBeUndefined();
  });
});
