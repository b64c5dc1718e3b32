/**
 * # Checking a server's restart
 *
 * A killed server may recover more than it recorded: the effects of its last steps are on disk, but the steps are not
 * in its trace. None of their packets left the server. So the protocol replays these steps here, and their packets are
 * lost. B5 then compares the result with the recovered state.
 */
import type { Protocol } from '../../protocol/framework/action.ts';
import { stepsOf } from '../../protocol/framework/steps.ts';
import type { Monitor, Refinement } from '../../refinement/framework/monitor.ts';
import type { SystemStep } from '../../refinement/framework/systemRefinement.ts';
import type { EndPoint, Packet } from '../../spec/framework/environment.ts';
import type { TraceRecorder } from './traceRecorder.ts';

export interface ReceivedBytes {
  readonly src: EndPoint;
  readonly bytes: Uint8Array;
}

/**
 * Replays the unrecorded steps that received these packets, then the restart. Throws a RecoveryViolation if the host
 * cannot have recovered to the state `impl`.
 */
export function followRestart<Impl, State, Message, Ghost, Spec>(
  monitor: Monitor<Impl, State, Message, Ghost, Spec>,
  { protocol, read, compare }: Refinement<Impl, State, Message, Ghost, Spec>,
  host: number,
  received: readonly ReceivedBytes[],
  impl: Impl,
  recorder?: TraceRecorder<Impl, State, Message, Ghost, Spec>,
): void {
  const { restart } = protocol;
  const dst = protocol.hosts[host] ?? '';
  const packets = received.map(({ src, bytes }) => ({ src, dst, msg: read(bytes) }));
  const before = monitor.states[host] as State;
  const enumerator = new StepEnumerator(protocol, host);
  let unrecorded = monitor.unrecordedSteps(host, packets, impl);
  for (const path of unrecorded ? [] : candidatePaths(enumerator, before, packets)) {
    unrecorded ??= path;
    const state = path.at(-1)?.step.state ?? before;
    if (restart === undefined || compare(impl, restart(state)) !== undefined) continue;
    unrecorded = path;
    break;
  }
  for (const step of unrecorded ?? []) {
    const check = (): void => monitor.follow(step);
    if (recorder === undefined) check();
    else recorder.unrecorded(step, check);
  }
  const checkRestart = (): unknown => monitor.observeRestart(host, impl);
  if (recorder === undefined) checkRestart();
  else recorder.restart(host, checkRestart);
}

/**
 * Yields the sequences of steps that the host may have taken unrecorded: receiving the packets, possibly with one
 * spontaneous step before or after.
 */
function* candidatePaths<State, Message>(
  enumerator: StepEnumerator<State, Message>,
  before: State,
  packets: readonly Packet<Message>[],
): Generator<readonly SystemStep<State, Message>[]> {
  for (const received of enumerator.receive(before, packets)) {
    yield received;
    for (const spontaneous of enumerator.spontaneous(received.at(-1)?.step.state ?? before))
      yield [...received, spontaneous];
  }
  for (const spontaneous of packets.length === 0 ? [] : enumerator.spontaneous(before)) {
    for (const received of enumerator.receive(spontaneous.step.state, packets))
      yield [spontaneous, ...received];
  }
}

/** Limits the ways of receiving the packets that are tried. Each command that could be declined doubles them. */
const MAX_PATHS = 256;

/** The steps taken for the first `count` packets. */
interface PartialPath<State, Message> {
  readonly steps: readonly SystemStep<State, Message>[];
  readonly count: number;
}

/** Enumerates the steps that one host may take. */
class StepEnumerator<State, Message> {
  readonly #protocol: Protocol<State, Message>;
  readonly #host: number;

  constructor(protocol: Protocol<State, Message>, host: number) {
    this.#protocol = protocol;
    this.#host = host;
  }

  /** Yields each way to receive these packets, preferring steps that change the state. */
  *receive(
    from: State,
    packets: readonly Packet<Message>[],
  ): Generator<readonly SystemStep<State, Message>[]> {
    const stack: PartialPath<State, Message>[] = [{ steps: [], count: 0 }];
    for (let tried = 0; tried < MAX_PATHS; tried++) {
      const path = stack.pop();
      if (path === undefined) return;
      const steps = [...path.steps];
      for (const [index, packet] of packets.entries()) {
        if (index < path.count) continue;
        const [taken = [], ...others] = this.#waysToReceive(
          steps.at(-1)?.step.state ?? from,
          packet,
        );
        for (const other of others) stack.push({ steps: [...steps, ...other], count: index + 1 });
        steps.push(...taken);
      }
      yield steps;
    }
  }

  /** A busy host takes a spontaneous step before it receives the packet. */
  #waysToReceive(
    before: State,
    packet: Packet<Message>,
  ): readonly (readonly SystemStep<State, Message>[])[] {
    const direct = this.#findStateChange(before, packet);
    if (direct !== undefined) return [[direct]];
    const ways: (readonly SystemStep<State, Message>[])[] = [];
    for (const spontaneous of this.spontaneous(before)) {
      const next = this.#findStateChange(spontaneous.step.state, packet);
      if (next !== undefined) ways.push([spontaneous, next]);
    }
    return ways.length > 0 ? ways : [[...this.#enabledSteps(before, packet)].slice(0, 1)];
  }

  #findStateChange(before: State, packet: Packet<Message>): SystemStep<State, Message> | undefined {
    for (const candidate of this.#enabledSteps(before, packet))
      if (candidate.step.state !== before) return candidate;
    return undefined;
  }

  /** The enabled steps that receive no packet. */
  spontaneous(before: State): Iterable<SystemStep<State, Message>> {
    return this.#enabledSteps(before, undefined);
  }

  *#enabledSteps(
    before: State,
    packet: Packet<Message> | undefined,
  ): Generator<SystemStep<State, Message>> {
    for (const action of this.#protocol.actions) {
      // The clock reading is unknown, but does not survive a restart anyway.
      for (const step of stepsOf(action, before, { packet, now: 0 })) {
        yield { host: this.#host, action: action.name, before, packet, step };
      }
    }
  }
}
