/**
 * # Scripted behaviours of real hosts
 *
 * A script chooses which host runs and which packet it receives. The host chooses its action, as in a server. The run
 * throws if a boundary is violated, or if the action, a reply or the specification's step differs from the script.
 */
import type { Host } from '../../../../impl/framework/host.ts';
import { type FlowControl, NO_FLOW_CONTROL } from '../../../../impl/framework/io.ts';
import type { EndPoint, Packet } from '../../../../spec/framework/environment.ts';
import { equal } from '../../../../spec/framework/equal.ts';
import { BehaviourRecorder } from '../../../record/behaviourRecorder.ts';
import { withDependencies } from '../../../record/dependencies.ts';
import type { BehaviourRecord } from '../../../record/record.ts';
import { Cluster } from '../../../simulator/cluster.ts';
import type { SimulatedService } from '../../../simulator/service.ts';
import type { FramedPacket } from '../../../simulator/worldEvent.ts';

/** Messages and states are written as reports show them, but with the real names. */
interface HostStep {
  readonly host: EndPoint;
  readonly action: string;
  /** The oldest such message in flight to the host is delivered. */
  readonly receives?: string;
  /** The message to a client. By default there is none. */
  readonly replies?: string;
  /** The specification's next state. By default it stutters. */
  readonly spec?: string;
}

/** A step of a host, or a packet that a client sends. */
export type ScriptStep = HostStep | Packet<Uint8Array>;

export interface Script {
  /** Steps before the recorded ones, and a host whose process then exits. */
  readonly setup?: { readonly steps: readonly ScriptStep[]; readonly crashes: EndPoint };
  readonly steps: readonly ScriptStep[];
  /** Actions that a host may also take, if the specification stutters and no client gets a message. */
  readonly background: readonly string[];
}

export interface ScriptedBehaviour {
  readonly record: BehaviourRecord;
  /** For each step of the script, its index in the record. */
  readonly shown: readonly number[];
}

/** A host must take the scripted action within this many steps and disk operations. */
const MAX_TURNS = 50;

export function runScript<Impl extends Host, State, Message, Ghost, Spec>(
  service: SimulatedService<Impl, State, Message, Ghost, Spec>,
  { setup, steps, background }: Script,
): ScriptedBehaviour {
  const run = new ScriptRun(service, background);
  if (setup !== undefined) {
    for (const step of setup.steps) run.take(step);
    run.crash(setup.crashes);
  }
  const recorder = new BehaviourRecorder(run.cluster);
  run.cluster.listener = recorder;
  const shown = steps.map((step) => {
    run.take(step);
    return recorder.count - 1;
  });
  run.cluster.checkAll();
  return { record: withDependencies(recorder.finish(undefined), run.cluster.protocol), shown };
}

class ScriptRun<Impl extends Host, State, Message, Ghost, Spec> {
  readonly cluster: Cluster<Impl, State, Message, Ghost, Spec>;
  readonly #background: readonly string[];
  readonly #inFlight = new Set<FramedPacket>();
  #crashed: EndPoint | undefined;

  constructor(
    service: SimulatedService<Impl, State, Message, Ghost, Spec>,
    background: readonly string[],
  ) {
    const { createDurable } = service;
    if (createDurable === undefined) throw new RangeError('a script needs hosts with disks');
    // The simulator's own flow control imitates broken connections and slow work.
    const flow: FlowControl = {
      ...NO_FLOW_CONTROL,
      isGone: (host) => host === this.#crashed,
    };
    this.cluster = new Cluster({
      ...service,
      createDurable: (me, _flow, storage) => createDurable(me, flow, storage),
    });
    this.cluster.heal();
    this.#background = background;
  }

  /** The host's packets in flight are lost, and so are all that are sent to it later. */
  crash(host: EndPoint): void {
    this.#crashed = host;
    for (const packet of this.#inFlight) if (packet.src === host) this.#inFlight.delete(packet);
  }

  take(step: ScriptStep): void {
    if ('host' in step) this.#takeHostStep(step);
    else this.#inFlight.add(this.cluster.send(step.src, step.dst, step.msg));
  }

  #takeHostStep({ host, action, receives, replies, spec }: HostStep): void {
    const index = this.cluster.names.indexOf(host);
    const packet = receives === undefined ? undefined : this.#takePacket(host, receives);
    const expected = formatOutcome(action, replies, spec);
    for (let turn = 0; turn < MAX_TURNS; turn++) {
      const actual = this.#runTurn(index, turn === 0 ? packet : undefined);
      if (actual === expected) return;
      if (actual !== undefined && !this.#background.includes(actual)) {
        throw new Error(`the script expects "${expected}" of ${host}, but its step is "${actual}"`);
      }
    }
    throw new Error(`the script expects "${expected}" of ${host}, but it takes no such step`);
  }

  #takePacket(host: EndPoint, text: string): FramedPacket {
    const packets = [...this.#inFlight].filter(({ dst }) => dst === host);
    const texts = packets.map(({ msg }) => this.cluster.describe(msg));
    const packet = packets[texts.indexOf(text)];
    if (packet === undefined) {
      throw new Error(
        `the script delivers ${text} to ${host}, but in flight are: ${texts.join('; ')}`,
      );
    }
    this.#inFlight.delete(packet);
    return packet;
  }

  /** Delivers the packet, or else runs the disk, or else wakes the host. Returns the outcome, if it takes a step. */
  #runTurn(host: number, packet: FramedPacket | undefined): string | undefined {
    const { cluster } = this;
    if (packet === undefined) {
      if (cluster.machines?.isBusy(host)) {
        cluster.machines.work(host);
        return undefined;
      }
      const deadline = cluster.deadline(host);
      if (deadline === Number.POSITIVE_INFINITY) return undefined;
      cluster.advanceTo(Math.max(cluster.time, deadline));
    }
    const specBefore = cluster.spec;
    const sent = cluster.step(host, packet, cluster.time);
    if (sent === undefined) return undefined;
    for (const each of sent) {
      if (each.dst !== this.#crashed) this.#inFlight.add(each);
      else cluster.listener?.fault?.({ type: 'packet lost', packet: each });
    }
    const replies = sent.filter(({ dst }) => !cluster.names.includes(dst));
    return formatOutcome(
      cluster.lastAction,
      replies.map(({ msg }) => cluster.describe(msg)).join(' '),
      equal(specBefore, cluster.spec) ? undefined : cluster.showSpec(),
    );
  }
}

const formatOutcome = (action: string, replies?: string, spec?: string): string =>
  [action, replies && `replies ${replies}`, spec && `leads to ${spec}`].filter(Boolean).join(', ');
