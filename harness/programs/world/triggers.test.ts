import { expect, test } from 'vitest';
import { ScenarioFaults } from './faults.ts';

test('an aimed fault hits the machine that marked the event, even if a power cut ended its step', () => {
  const event = '^server\\d takes startPhase1';
  const after = { name: 'an election', event, victim: event, count: 1, delay: 0 };
  const machines = ['server1', 'server2', 'client'].map((name) => ({ config: { name } }));
  const victims = [];
  const faults = new ScenarioFaults({
    time: 10,
    config: { healsAt: 100, faults: [{ kind: 'pause', program: 'server1', at: 0, for: 5, after }] },
    machines,
    runExternalStep: ({ config }) => victims.push(config.name),
  });
  faults.mark({ machine: machines[1] }, 'takes startPhase1');
  faults.afterStep({ program: 'client', time: 10, output: [], sent: [] });
  expect(victims).toEqual(['server2']);
});
