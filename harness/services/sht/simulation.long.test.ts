import { describe, expect, test } from 'vitest';
import type { Host } from '../../../protocol/sht/host.ts';
import type { Message } from '../../../protocol/sht/messages.ts';
import {
  expectShrinks,
  firstCounterexample,
  testSimulation,
} from '../../dev/testing/checkers/simulationSuite.ts';
import type { ProtocolChange } from '../../simulator/mutation/protocolChanges.ts';
import { shtProtocolCampaign } from './campaign.ts';
import type { ShtConfig } from './configuration.ts';
import { MUTATIONS } from './mistakes.ts';

const mutated = (config: ShtConfig, change: ProtocolChange<Host, Message>) =>
  shtProtocolCampaign.behaviours(config).changed?.(change as never);

const OPTIONS = { hosts: 2, compatible: false };

describe('the simulated protocol of the hash table', () => {
  testSimulation(shtProtocolCampaign, {
    runs: 6,
    steps: 300,
    livenessRuns: 10,
    expectsProgress: () => true,
  });
});

describe('a mutated protocol of the hash table', () => {
  test('that never resends violates liveness', () => {
    const withoutResend: ProtocolChange<Host, Message> = (protocol) => ({
      ...protocol,
      actions: protocol.actions.filter(({ name }) => name !== 'resend'),
    });
    const failure = firstCounterexample(shtProtocolCampaign, OPTIONS, (config) =>
      mutated(config, withoutResend),
    );
    expect(failure.violation.boundary).toBe('liveness');
    expect(failure.violation.clause).toContain('all that hosts hand on lands in time');
    const replayed = failure.behaviours.replay(failure.schedule).violation;
    expect(replayed?.message).toBe(failure.violation.message);
  });

  test.each([
    'takes an order though the recipient is this host itself',
    'adopts nothing',
    'adopts a key less',
  ])(
    'that %s is killed, and the shrunk counterexample violates the same invariant',
    (mutationName) => {
      const { change } = MUTATIONS.find(({ name }) => name === mutationName) ?? {};
      if (change === undefined) throw new Error(`no mutation is named ${mutationName}`);
      expectShrinks(
        firstCounterexample(shtProtocolCampaign, OPTIONS, (config) => mutated(config, change)),
        40,
      );
    },
  );
});
