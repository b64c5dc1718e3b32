/**
 * # Replicas about to take a step
 *
 * Samples inputs for tests of actions: a replica's state from a random behaviour, packets that may reach it, and a
 * clock reading.
 */
import type { Message } from '../../../../protocol/rsl/messages.ts';
import type { Replica } from '../../../../protocol/rsl/replica.ts';
import type { Packet } from '../../../../spec/framework/environment.ts';
import type { RslConfig } from '../../../services/rsl/configuration.ts';
import { rslProtocol } from '../../../services/rsl/hosts.ts';
import { Random } from '../../../simulator/random.ts';
import { simulate } from '../checkers/simulate.ts';

export interface ReplicaSituation {
  readonly r: Replica;
  readonly packets: readonly Packet<Message>[];
  readonly now: number;
  /** For any further random choices. */
  readonly random: Random;
}

/** One situation for every fifth step of a behaviour. */
export function situations(
  config: RslConfig,
  seed: number,
  steps: number,
): readonly ReplicaSituation[] {
  const random = new Random(seed);
  const samples: ReplicaSituation[] = [];
  const sent: Packet<Message>[] = [{ src: 'mallory', dst: 'a', msg: { type: 'invalid' } }];
  const service = rslProtocol(config);
  const senders = [...service.refinement.protocol.hosts, 'mallory', 'client1'];
  let stepCount = 0;
  simulate(service, seed, steps, {
    onExternalPacket: (packet) => sent.push(packet),
    act({ step: { state, sends } }) {
      sent.push(...sends);
      if (stepCount++ % 5 !== 0) return;
      // Recently sent messages, sometimes with a different sender.
      const packets = Array.from({ length: 4 }, () => {
        const recent = Math.max(0, sent.length - 1 - random.below(random.pick([10, 300])));
        const { src, msg } = sent[recent] as Packet<Message>;
        return {
          src: random.happens(0.7) ? src : random.pick(senders),
          dst: state.constants.me,
          msg,
        };
      });
      samples.push({ r: state, packets, now: random.below(6_000), random });
    },
  });
  return samples;
}
