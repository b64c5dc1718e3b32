import { expect, test } from 'vitest';
import type { ShtConfig } from '../../harness/services/sht/configuration.ts';
import { shtProtocol } from '../../harness/services/sht/hosts.ts';
import { MISTAKES, SAFE } from '../../harness/services/sht/mistakes.ts';
import { SERVICES } from '../../harness/services/sht/testing/services.ts';
import type { Change } from '../../harness/simulation/changes.ts';
import { brokenIn } from '../../harness/testing/shtScenes.ts';
import { simulate } from '../../harness/testing/simulate.ts';
import type { Host } from '../../protocol/sht/host.ts';
import type { Message } from '../../protocol/sht/messages.ts';
import { difference } from '../../spec/framework/difference.ts';
import type { Packet } from '../../spec/framework/environment.ts';
import type { Executed } from '../../spec/sht/service.ts';
import { BoundaryViolation } from '../framework/violation.ts';
import { rowsOf } from './ghost.ts';
import { abstractMoment, corresponds } from './textbook.ts';

const STEPS = 400;

/**
 * Whether a monitor refuses a behaviour of a changed protocol. It checks only what each step changes. So every
 * `every` steps, and before the step that it refuses, everything is checked from scratch.
 */
function isRefused(
  config: ShtConfig,
  change: Change<Host, Message>,
  seed: number,
  every = 40,
): boolean {
  const service = shtProtocol(config);
  const protocol = change(service.refinement.protocol);
  const hosts = protocol.hosts.map((me) => protocol.init(me));
  const packets: Packet<Message>[] = [];
  const executed: Executed[] = [];
  const { constants } = hosts[0] as Host;
  const setting = { configuration: constants, parameters: config.parameters };
  const moment = { setting, packets, hosts, executed };
  // A host may be wrong from the start.
  if (brokenIn(moment, setting).length > 0) return true;
  let steps = 0;
  const watched = {
    ...service,
    refinement: { ...service.refinement, protocol },
    watch: () => ({
      step: (act, ghost) => {
        hosts[act.host] = act.step.state;
        packets.push(...act.step.sends);
        executed.push(...rowsOf(act));
        if (++steps % every !== 0) return;
        const spec = abstractMoment(moment);
        expect(difference(spec, ghost.history.state)).toBeUndefined();
        expect(corresponds(moment, spec)).toBeUndefined();
        expect(brokenIn(moment, setting)).toEqual([]);
      },
      sometimes: () => ({}),
    }),
  } satisfies typeof service;
  try {
    simulate(watched, seed, STEPS, { hear: (packet) => packets.push(packet) });
    return false;
  } catch (refusal) {
    if (!(refusal instanceof BoundaryViolation)) throw refusal;
    expect(brokenIn(moment, setting)).toEqual([]);
    return true;
  }
}

test.each(SAFE)('the ghost state follows a protocol that %s', (_, change) => {
  for (const config of SERVICES) expect(isRefused(config, change, 1)).toBe(false);
});

test('mistakes are refused in the first step that breaks an invariant', () => {
  // Most mistakes show soonest with three hosts that are not like the original.
  const services = new Set([SERVICES[2], ...SERVICES]);
  const refused = MISTAKES.filter(
    ({ change, refusedBy }) =>
      refusedBy !== 'liveness'
      && [...services].some((config) => isRefused(config, change, 1, STEPS)),
  );
  expect(refused.length).toBeGreaterThan(80);
});
