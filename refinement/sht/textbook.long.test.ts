// @module-tag deep
import { expect, test } from 'vitest';
import { simulate } from '../../harness/dev/testing/checkers/simulate.ts';
import { SERVICES } from '../../harness/dev/testing/sht/services.ts';
import { violationsIn } from '../../harness/dev/testing/sht/shtScenes.ts';
import type { ShtConfig } from '../../harness/services/sht/configuration.ts';
import { shtProtocol } from '../../harness/services/sht/hosts.ts';
import { MUTATIONS, SAFE_VARIANTS } from '../../harness/services/sht/mistakes.ts';
import type { ProtocolChange } from '../../harness/simulator/mutation/protocolChanges.ts';
import type { Host } from '../../protocol/sht/host.ts';
import type { Message } from '../../protocol/sht/messages.ts';
import { difference } from '../../spec/framework/difference.ts';
import type { Packet } from '../../spec/framework/environment.ts';
import type { ExecutedRequest } from '../../spec/sht/service.ts';
import { BoundaryViolation } from '../framework/violation.ts';
import { rowsOf } from './ghost.ts';
import { abstractState, corresponds } from './textbook.ts';

const STEPS = 400;

/**
 * True if the monitor reports a violation in a behaviour of a mutated protocol. The monitor is incremental, so
 * everything is also checked from scratch every `checkInterval` steps, and before the violating step.
 */
function findsViolation(
  config: ShtConfig,
  change: ProtocolChange<Host, Message>,
  seed: number,
  checkInterval = 40,
): boolean {
  const service = shtProtocol(config);
  const protocol = change(service.refinement.protocol);
  const hosts = protocol.hosts.map((me) => protocol.init(me));
  const packets: Packet<Message>[] = [];
  const executed: ExecutedRequest[] = [];
  const { constants } = hosts[0] as Host;
  const setting = { configuration: constants, parameters: config.parameters };
  const behaviour = { setting, packets, hosts, executed };
  // A mutant's initial state may already violate an invariant.
  if (violationsIn(behaviour, setting).length > 0) return true;
  let steps = 0;
  const watched = {
    ...service,
    refinement: { ...service.refinement, protocol },
    watch: () => ({
      step: (act, ghost) => {
        hosts[act.host] = act.step.state;
        packets.push(...act.step.sends);
        executed.push(...rowsOf(act));
        if (++steps % checkInterval !== 0) return;
        const spec = abstractState(behaviour);
        expect(difference(spec, ghost.history.state)).toBeUndefined();
        expect(corresponds(behaviour, spec)).toBeUndefined();
        expect(violationsIn(behaviour, setting)).toEqual([]);
      },
      sometimes: () => ({}),
    }),
  } satisfies typeof service;
  try {
    simulate(watched, seed, STEPS, { onExternalPacket: (packet) => packets.push(packet) });
    return false;
  } catch (error) {
    if (!(error instanceof BoundaryViolation)) throw error;
    expect(violationsIn(behaviour, setting)).toEqual([]);
    return true;
  }
}

test.each(SAFE_VARIANTS)('the ghost state follows a protocol that %s', (_, change) => {
  for (const config of SERVICES) expect(findsViolation(config, change, 1)).toBe(false);
});

test('mutants are killed at the first step that violates an invariant', () => {
  // Try three hosts with extensions first: that kills the majority of mutants soonest.
  const services = new Set([SERVICES[2], ...SERVICES]);
  const killed = MUTATIONS.filter(
    ({ change, caughtBy }) =>
      caughtBy !== 'liveness'
      && [...services].some((config) => findsViolation(config, change, 1, STEPS)),
  );
  expect(killed.length).toBeGreaterThan(80);
});
