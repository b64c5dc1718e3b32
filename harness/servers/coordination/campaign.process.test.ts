// @module-tag deep
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { PatchedBuild } from '../../../dist/harness/dev/mutants/patchedBuild.js';
import { RECIPE_BUGS, STORE_BUGS } from '../../dev/testing/serverBugs.ts';
import { behavioursOf, run } from '../../programs/behaviour.ts';
import { stopWorld } from '../../programs/worldThread.ts';
import { Random } from '../../simulator/random.ts';
import { AT_LEADER } from '../cluster/aimedFaults.ts';
import { randomBriefScenario } from '../cluster/brief.ts';
import { DEPLOYMENTS } from '../cluster/deployments.ts';
import { TERMS } from '../cluster/longLife.ts';
import { coordinationPrograms } from './campaign.ts';
import { SHARED } from './machines.ts';
import { randomLockScenario, randomScenario, randomSessionScenario } from './scenario.ts';

test('a behaviour does not depend on those that used its modules before', () => {
  const programs = coordinationPrograms();
  const digestOf = (seed) => {
    const scenario = (seed > 2 ? randomSessionScenario : randomLockScenario)(new Random(seed));
    if (seed === 2) Object.assign(scenario.setup, { data: true });
    const { violation, digest } = behavioursOf(programs, scenario).run({ seed }, { digest: true });
    expect(violation).toBeUndefined();
    return digest;
  };
  const seeds = [1, 2, 3, 4];
  expect(seeds.map(digestOf)).toEqual(seeds.toReversed().map(digestOf).reverse());
});

test('a behaviour with TLS does not get the stand-ins of an earlier one', () => {
  const programs = coordinationPrograms();
  const brief = randomBriefScenario(new Random(1), DEPLOYMENTS.store, []);
  const secure = { ...brief, setup: { ...brief.setup, tls: true } };
  const digestOf = (scenario) =>
    behavioursOf(programs, scenario).run({ seed: 1 }, { digest: true }).digest;
  stopWorld();
  const first = digestOf(secure);
  digestOf(randomLockScenario(new Random(1)));
  expect(digestOf(secure)).toBe(first);
});

test('the incomplete message of a removed server is discarded', () => {
  const file = new URL('./removedServer.scenario.json', import.meta.url);
  const scenario = JSON.parse(readFileSync(file, 'utf8'));
  expect(run(coordinationPrograms(), scenario, 231, undefined).violation?.message).toBeUndefined();
});

const SERVER = new PatchedBuild('harness/servers/coordination/scripts/server.js');

const BUGS = {
  ...STORE_BUGS,
  'a request does not wait for its overdue key': {
    file: 'impl/store/deadlineHold.ts',
    find: 'if (firstDeadline >= at) return false;',
    replace: 'if (firstDeadline >= at || replica.leads) return false;',
  },
};

test.for([
  ['a request does not wait for its overdue key', /a key is gone once its deadline has passed/],
  ['time is taken from a client', /the gate rejects a client's privileged request/],
  [
    'the leader ticks only once a second',
    /promptly[\s\S]*last sent .* to server\d[\s\S]*server\d at .*: becomes the leader/,
  ],
])('random behaviours detect the bug: %s', ([name, expected]) =>
  SERVER.with([BUGS[name]], async (url) => {
    const programs = coordinationPrograms({ server: fileURLToPath(url) });
    let violation: Error | undefined;
    for (let seed = 0; seed < 200 && !violation; seed++)
      ({ violation } = run(programs, randomLockScenario(new Random(seed)), seed, undefined));
    expect(violation?.message).toMatch(expected);
  }),
);

test.for([
  ['from a late reply', 'this.#renewedAt = sentAt;', 'this.#renewedAt = this.#now;'],
  ['by the slower clock', 'Math.max(monotonic -', 'Math.min(monotonic -'],
])('an isolated holder is detected if it counts its time %s', ([, find, replace]) => {
  const patch = { file: 'impl/store/client/lock.ts', find, replace };
  const client = new PatchedBuild('harness/servers/cluster/scripts/lockClient.js');
  return client.with([patch], async (url) => {
    const [correct, patched] = [{}, { [`${SHARED}/lockClient`]: fileURLToPath(url) }].map(
      coordinationPrograms,
    );
    let violation: Error | undefined;
    for (let seed = 0; seed < 200; seed++) {
      const scenario = randomLockScenario(new Random(seed));
      if (!scenario.calls.some(({ library }) => library?.holdMs === 1_000)) continue;
      expect(run(correct, scenario, seed, undefined).violation).toBeUndefined();
      violation ??= run(patched, scenario, seed, undefined).violation;
    }
    expect(violation?.message).toMatch(/a lock has one holder at a time/);
    expect(violation?.message).toMatch(
      /How (client\d) lost[\s\S]*the key expired; no call deleted it[\s\S]*\1 at .*: is cut off/,
    );
  });
});

test.for([
  [
    'sends its latest call first',
    'this.#waiting.add(call)',
    'this.#waiting.addFirst(call)',
    /calls take effect in order/,
  ],
  [
    'swaps the replies of a request',
    'merged.split(reply)',
    'merged.split(reply).toReversed()',
    /lineariz|was answered with/,
  ],
])('random behaviours detect a shared client that %s', ([, find, replace, expected]) => {
  const client = new PatchedBuild('harness/servers/cluster/scripts/lockClient.js');
  return client.with([{ file: 'impl/rsl/client/callMerging.ts', find, replace }], async (url) => {
    const programs = coordinationPrograms({ [`${SHARED}/lockClient`]: fileURLToPath(url) });
    let violation: Error | undefined;
    for (let seed = 0; seed < 200 && !violation; seed++)
      ({ violation } = run(programs, randomLockScenario(new Random(seed)), seed, undefined));
    expect(violation?.message).toMatch(expected);
  });
});

const hasCall = ({ calls }, op) => calls.some(({ library }) => library?.op === op);
const hasCache = (scenario) => hasCall(scenario, 'cache');
const cachesPairs = (scenario) => hasCache(scenario) && hasCall(scenario, 'pair');
const pausesHolder = ({ calls, faults }) =>
  calls.some(
    ({ client, library }) =>
      library?.isFencing
      && faults.some(({ kind, program }) => kind === 'pause' && program === client),
  );

const TORN = /a cache shows only states that the store has had\s+client\d.*: look .* at revision/;
const UNFENCED = /takes effect only while the lock is held\s+(client\d).*: lock .*\s+\1.*: fence/;

/** For each bug, the scenarios that can show it, and the violation. */
const RECIPE_TRIALS = {
  'a cache publishes half of a commit': [cachesPairs, TORN],
  'a commit ends with its reply': [
    (scenario) => cachesPairs(scenario) && scenario.setup.limits.rangeEntries === 1,
    /a cache shows only states|yields all changes of a request at once/,
  ],
  'a cache publishes its list before its watch has caught up': [hasCache, TORN],
  'a write ignores its lock': [pausesHolder, UNFENCED],
  'a write checks its lock only before it is sent': [pausesHolder, UNFENCED],
};

test.for(Object.entries(RECIPE_BUGS))('lock clients detect the bug: %s', ([name, patch]) => {
  const [isSuitable, expected] = RECIPE_TRIALS[name];
  const client = new PatchedBuild('harness/servers/cluster/scripts/lockClient.js');
  return client.with([patch], async (url) => {
    const programs = coordinationPrograms({ [`${SHARED}/lockClient`]: fileURLToPath(url) });
    for (let seed = 0; seed < 1_000; seed++) {
      const scenario = randomLockScenario(new Random(seed));
      const violation = isSuitable(scenario) && run(programs, scenario, seed, undefined).violation;
      if (!violation) continue;
      expect(violation.message).toMatch(expected);
      expect(run(coordinationPrograms(), scenario, seed, undefined).violation).toBeUndefined();
      return;
    }
    expect.unreachable('no behaviour showed the bug');
  });
});

test('a lock whose key expires early is explained, and the steps cited are causes', () => {
  const { file, find, replace } = STORE_BUGS['time is taken from the wall clock'];
  const patch = { file, find, replace: replace.replace('Date.now()', '8 * this.#timers.now()') };
  return SERVER.with([patch], async (url) => {
    const programs = coordinationPrograms({ server: fileURLToPath(url) });
    for (let seed = 0; seed < 200; seed++) {
      const { violation, checker } = run(
        programs,
        randomLockScenario(new Random(seed)),
        seed,
        undefined,
      );
      if (!violation?.clause.startsWith('a lock has one holder')) continue;
      expect(violation.message).toMatch(/vanished before its time[\s\S]*becomes the leader/);
      for (const [, step] of violation.message.matchAll(/\(step (\d+)\)/g))
        expect(checker.causes).toContain(Number(step));
      return;
    }
    expect.unreachable('no behaviour had two holders');
  });
});

test('long lives detect a former leader that keeps the clock of its last term', () => {
  const patch = {
    file: 'impl/store/timekeeper.ts',
    find: 'if (!leads) this.#clock = undefined;',
    replace: 'if (!leads && this.#clock) this.#clock.last = time?.now;',
  };
  return SERVER.with([patch], async (url) => {
    const programs = coordinationPrograms({ server: fileURLToPath(url) });
    const messages: string[] = [];
    for (let seed = 0; messages.length < 3; seed++) {
      const scenario = randomScenario(new Random(seed));
      if (scenario.faults.filter(({ after }) => after === AT_LEADER).length < TERMS.length)
        continue;
      messages.push(run(programs, scenario, seed, undefined).violation?.message);
    }
    expect(messages).not.toContain(undefined);
    expect(messages.join()).toMatch(
      /runs no faster[\s\S]*tick +(server\d) ticks from[\s\S]*\1 at .*: becomes the leader/,
    );
  });
});

test('sessions detect a slow subscriber that stays connected and misses notifications', () => {
  const patch = {
    file: 'impl/resp/connection.ts',
    find: 'this.backlog)) {',
    replace: 'this.backlog)) { return;',
  };
  return SERVER.with([patch], async (url) => {
    const programs = coordinationPrograms({ server: fileURLToPath(url) });
    let violation: Error | undefined;
    for (let seed = 0; seed < 500 && !violation; seed++) {
      const scenario = randomSessionScenario(new Random(seed), [], 1);
      if (scenario.setup.limits.backlog > 1_000)
        ({ violation } = run(programs, scenario, seed, undefined));
    }
    expect(violation?.message).toMatch(
      /a subscriber misses no notification[\s\S]*call +P?SUBSCRIBE[\s\S]*last received .* from server1/,
    );
  });
});

test('options that the campaign cannot honour are rejected', () => {
  expect(
    coordinationPrograms().validateOptions({ hosts: 5, settings: { faults: 'crash,fullDisk' } }),
  ).toEqual([expect.stringContaining('has 3 servers')]);
});
