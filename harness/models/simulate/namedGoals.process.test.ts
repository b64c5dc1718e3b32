import { spawnSync } from 'node:child_process';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ROOT } from '../../dev/testing/pages.ts';
import { CLI } from '../../dev/testing/serverProcess.ts';
import { testFolder } from '../../dev/testing/testFolder.ts';

/** No host sends `reset`, and the worker never observes `charged`. */
const model = (parts: string) => `import { defineSystem } from 'ironfleet/harness';
  export default defineSystem({ name: 'counter', hosts: [1, 2], settings: { step: [1, 2] },
    messages: { reset: {}, ping: {} }, initial: () => ({ count: 0 }),
    actions: { add: { after: 100, do: ({ state, settings, me, send, update }) => {
      update({ count: (state.count + settings.step) % 4 });
      send(me, { type: 'ping' });
    } } },
    on: { ping() {}, reset: ({ update }) => update({ count: 0 }) },
    invariants: { small: ({ hosts }) => hosts[0].state.count < 4 }, ${parts} });`;

const programs = (parts: string) => `import { definePrograms } from 'ironfleet/harness';
  export default definePrograms({ name: 'jobs', duration: 500, within: 500, programs: { worker: './worker.js' },
    spec: { initial: 0, next: { claimed: (count) => count + 1, charged: (count) => count } }, ${parts} });`;

const folder = testFolder();
mkdirSync(join(folder, 'node_modules'));
symlinkSync(ROOT, join(folder, 'node_modules/ironfleet'));
const FILES = {
  'package.json': '{ "type": "module" }',
  'start.scenario': 'A add\n',
  'worker.js':
    "import { observe } from 'ironfleet/observe'; setInterval(() => observe('claimed'), 50);",
};
for (const [name, text] of Object.entries(FILES)) writeFileSync(join(folder, name), text);

function campaign(source: string, options: string, draws = '--seed 1 --runs 10') {
  writeFileSync(join(folder, 'description.js'), source);
  const args = `campaign ./description.js --jobs 1 ${draws} ${options}`.split(' ');
  return spawnSync(process.execPath, [CLI, ...args], { cwd: folder, encoding: 'utf8' });
}

const HINT = 'If your options rule it out, list it under `impossible`, or pass --no-strict.';

test.each(['--hosts 1', '--step 2', '--faults none', '--from start.scenario'])(
  '%s does not excuse a handler',
  (options) => {
    const { status, stdout } = campaign(model(''), options);
    expect(stdout).toContain('this never happened:\n  a host takes reset\n');
    expect(stdout).toContain(HINT);
    expect(status).toBe(1);
    expect(campaign(model("impossible: () => ['reset']"), options).status).toBe(0);
  },
);

test('--faults does not excuse an observation', () => {
  const { status, stdout } = campaign(programs(''), '--faults none');
  expect(stdout).toContain('this never happened:\n  charged is observed\n');
  expect(stdout).toContain(HINT);
  expect(status).toBe(1);
  const excused = programs("impossible: ({ faults }) => (faults.length > 0 ? [] : ['charged'])");
  expect(campaign(excused, '--faults none').status).toBe(0);
  expect(campaign(excused, '--faults pause').stdout).toContain('charged is observed');
});

/** Few initial states meet the goal. */
const LOTTERY = `import { defineSystem } from 'ironfleet/harness';
  const tickets = Array.from({ length: 900 }, (_, index) => index);
  export default defineSystem({ name: 'lottery', hosts: [1], messages: {},
    initial: ({ choose }) => ({ ticket: choose(tickets), isOdd: false }),
    actions: { tick: { after: 100, do: ({ state, update }) => update({ isOdd: !state.isOdd }) } },
    invariants: { valid: ({ hosts }) => hosts[0].state.ticket < tickets.length },
    sometimes: { wins: ({ hosts }) => hosts[0].state.ticket === 0 } });`;

test('a default campaign is longer only if it has missed a goal', { tags: 'deep' }, () => {
  const lucky = campaign(LOTTERY, '--steps 20', '--seed 1');
  expect([lucky.status, lucky.stdout]).toEqual([0, expect.stringContaining('of 600 behaviours')]);

  const short = campaign(LOTTERY, '--steps 20', '--seed 4 --runs 600');
  expect([short.status, short.stdout]).toEqual([1, expect.stringContaining('happened:\n  wins')]);

  const { status, stdout, stderr } = campaign(LOTTERY, '--steps 20', '--seed 4');
  expect(stderr).toContain('Running 1,400 more behaviours, for what is unchecked: wins');
  expect([status, stdout]).toEqual([0, expect.stringContaining('of 2,000 behaviours')]);
});

test('a default campaign of an implementation is never shortened', () => {
  const idle = `import { defineSystem } from 'ironfleet/harness';
    export default defineSystem({ name: 'idle', hosts: [1], messages: {}, initial: () => ({ isOdd: false }),
      actions: { tick: { after: 0, do: ({ state, update }) => update({ isOdd: !state.isOdd }) } },
      invariants: { valid: ({ hosts }) => hosts[0].state.isOdd !== undefined },
      implementation: {
        create: () => ({ isOdd: false, act() { this.isOdd = !this.isOdd; return 'tick'; } }),
        state: ({ isOdd }) => ({ isOdd }) } });`;
  expect(campaign(idle, '--steps 5', '--seed 1').stdout).toContain('of 2,000 behaviours');
  expect(campaign(idle, '--steps 5 --level protocol', '--seed 1').stdout).toContain(
    'of 600 behaviours',
  );
});
