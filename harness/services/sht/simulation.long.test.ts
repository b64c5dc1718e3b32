import { describe, expect, test } from 'vitest';
import type { Host } from '../../../protocol/sht/host.ts';
import type { Message } from '../../../protocol/sht/messages.ts';
import type { ProtocolChange } from '../../simulation/protocolChanges.ts';
import {
  expectShrinks,
  firstCounterexample,
  testSimulation,
} from '../../testing/simulationSuite.ts';
import { shtProtocolCampaign } from './campaign.ts';
import { hasUnboundedCounters, type ShtConfig } from './configuration.ts';
import { MUTATIONS } from './mistakes.ts';

const changed = (config: ShtConfig, change: ProtocolChange<Host, Message>) =>
  shtProtocolCampaign.behaviours(config).changed?.(change as never);

const OPTIONS = { hosts: 2, compatible: false };

describe('the protocol of the hash table, simulated', () => {
  testSimulation(shtProtocolCampaign, {
    runs: 6,
    steps: 300,
    livenessRuns: 10,
    expectsProgress: hasUnboundedCounters,
  });
});

describe('a wrong protocol of the hash table', () => {
  test('that never sends anything again is not live', () => {
    const mute: ProtocolChange<Host, Message> = (protocol) => ({
      ...protocol,
      actions: protocol.actions.filter(({ name }) => name !== 'resend'),
    });
    const found = firstCounterexample(shtProtocolCampaign, OPTIONS, (config) =>
      changed(config, mute),
    );
    expect(found.refusal.boundary).toBe('liveness');
    expect(found.refusal.clause).toContain('all that hosts hand on lands in time');
    const again = found.behaviours.replay(found.schedule).refusal;
    expect(again?.message).toBe(found.refusal.message);
  });

  test.each([
    'takes an order though the recipient is this host itself',
    'adopts nothing',
    'adopts a key less',
  ])('that %s is refused, and cut down to what breaks the same law', (what) => {
    const { change } = MUTATIONS.find(({ name }) => name === what) ?? {};
    if (change === undefined) throw new Error(`nothing ${what}`);
    expectShrinks(
      firstCounterexample(shtProtocolCampaign, OPTIONS, (config) => changed(config, change)),
      40,
    );
  });
});
