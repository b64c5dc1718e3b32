/**
 * # Evaluating RSL's proof on simulated replicas
 *
 * The proof treats a state of the application as a value that a snapshot carries unchanged. A state that was read from
 * bytes is equal to the original, but its Maps may have another order, which `identical` distinguishes. So the proof is
 * given one representative of all equal states.
 */
import type { Protocol } from '../../../protocol/framework/action.ts';
import type { Message } from '../../../protocol/rsl/messages.ts';
import type { Replica } from '../../../protocol/rsl/replica.ts';
import { ProofMonitor } from '../../../refinement/framework/proof/monitor.ts';
import { observedFrom, stated } from '../../../refinement/framework/proof/statement.ts';
import type { ProofCheck } from '../../../refinement/framework/systemRefinement.ts';
import { withSharedStates } from '../../../refinement/replication/sharedStates.ts';
import { initialHistory, rslProof } from '../../../refinement/rsl/proof/proof.ts';
import { rslStatement, type Setting } from '../../../refinement/rsl/statement.ts';
import type { Application, AppState } from '../../../spec/apps/application.ts';
import type { Packet } from '../../../spec/framework/environment.ts';
import { equal } from '../../../spec/framework/equal.ts';

/** Replaces each state of the application by the first equal one that it has seen. */
class Representatives {
  readonly #distinct: AppState[] = [];
  readonly #cache = new WeakMap<object, AppState>();

  of(state: AppState): AppState {
    if (typeof state !== 'object' || state === null) return state;
    let first = this.#cache.get(state) ?? this.#distinct.findLast((each) => equal(each, state));
    if (first === undefined) {
      first = state;
      this.#distinct.push(state);
    }
    this.#cache.set(state, first);
    return first;
  }

  inApplication(application: Application): Application {
    return withSharedStates({
      ...application,
      initial: this.of(application.initial),
      handle: (before, request) => {
        const { state, reply } = application.handle(before, request);
        return { state: this.of(state), reply };
      },
    });
  }

  inReplica(replica: Replica): Replica {
    const { app, checkpoint } = replica.executor;
    const executor = {
      ...replica.executor,
      app: this.of(app),
      ...(checkpoint && { checkpoint: { ...checkpoint, app: this.of(checkpoint.app) } }),
    };
    return { ...replica, executor };
  }

  inPacket(packet: Packet<Message>): Packet<Message> {
    const { msg } = packet;
    return msg.type === 'appStateSupply'
      ? { ...packet, msg: { ...msg, app: this.of(msg.app) } }
      : packet;
  }
}

/** Evaluates the conditions of `ironfleet prove rsl` on one behaviour. */
export function rslProofCheck(
  setting: Setting,
  protocol: Protocol<Replica, Message>,
): ProofCheck<Replica, Message> {
  const representatives = new Representatives();
  const application = representatives.inApplication(setting.application);
  const shared = { ...setting, application };
  const monitor = new ProofMonitor(
    stated(rslStatement, rslProof(setting.members !== undefined)),
    observedFrom(initialHistory(shared, protocol), shared),
  );
  const replicaOf = (replica: Replica) => representatives.inReplica(replica);
  const packetOf = (packet: Packet<Message>) => representatives.inPacket(packet);
  return {
    checkStep(me, { before, packet, step, ...others }, newPackets) {
      const represented = {
        ...others,
        before: replicaOf(before),
        packet: packet && packetOf(packet),
        step: { state: replicaOf(step.state), sends: step.sends.map(packetOf) },
      };
      return monitor.checkStep(me, represented, newPackets.map(packetOf));
    },
    checkState: (replicas) => monitor.checkState(replicas.map(replicaOf)),
  };
}
