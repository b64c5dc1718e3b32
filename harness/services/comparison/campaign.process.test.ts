// @module-tag deep
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { PatchedBuild } from '../../../dist/harness/testing/mutants/patchedBuild.js';
import { run } from '../../programs/behaviour.ts';
import { SERVER_BUGS } from '../../testing/serverBugs.ts';
import { CLI } from '../servers/machines.ts';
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
function violationOf(earlier: string, later: string): string | undefined {
  const setup = { ...SETUP, earlier, later };
  const program = scenario.parse({ latency: 1, healsAt: 0, faults: [], setup, calls: [WRITES] });
  return run(comparisonPrograms, program, 1, undefined).violation?.message;
}

test('a slower client is a regression, and a faster or an equal one is not', async () => {
  const build = new PatchedBuild('harness/cli.js', 'impl/client.js');
  await build.with([SERVER_BUGS['a client waits before it sends a call']], async (main) => {
    const slower = fileURLToPath(main);
    expect(violationOf(CLI, slower)).toContain(CLAUSES.inTime);
    expect(violationOf(slower, CLI)).toBeUndefined();
    expect(violationOf(CLI, CLI)).toBeUndefined();
  });
});
