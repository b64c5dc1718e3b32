/**
 * # A cluster under watch
 *
 * The implementation hosts of one service, each with a simulated `Io`, and the monitor that checks
 * every step they take. Which step it is, the hosts decide: they are woken, and act.
 *
 * Every packet goes through the real framing: what a host sends becomes a frame, and what is
 * delivered is what the frame reader makes of it.
 */

import { type DurableHost, NO_STORAGE, type Storage } from '../../impl/framework/durable.ts';
import type { Host, ReceivedPacket } from '../../impl/framework/io.ts';
import { UnreadableError } from '../../impl/framework/json.ts';
import { FrameReader } from '../../impl/network/frame.ts';
import type { ObservedIo, ObservedStep } from '../../refinement/framework/hostStep.ts';
import { Monitor, type Seen } from '../../refinement/framework/monitor.ts';
import { RESTART } from '../../refinement/framework/systemRefinement.ts';
import { type Boundary, HostViolation } from '../../refinement/framework/violation.ts';
import type { EndPoint, Packet } from '../../spec/framework/environment.ts';
import { checkArbitraryStates } from './arbitraryStates.ts';
import type { Callers } from './callers.ts';
import { DurableHosts, type HostWatch, type Recovery } from './durableHosts.ts';
import type { Expect } from './expectation.ts';
import type { HistoryRecorder, Testimony } from './historyRecorder.ts';
import type { RecoveryCheck } from './hostStorage.ts';
import type { Random } from './random.ts';
import type { SimulatedService } from './service.ts';
import { SimulatedFlow, thenReleases } from './simulatedFlow.ts';
import { frameOf, SimulatedIo, type StepPlace, takeStep } from './simulatedIo.ts';
import { HUGE, malformedBytes, STRANGERS } from './strangers.ts';
import {
  type ForgedMessage,
  type Machines,
  type Move,
  type SimPacket,
  type StepReport,
  World,
} from './world.ts';

/** The longest payload that the simulated network carries, in bytes. */
const MAX_PAYLOAD = 1 << 20;
/** Of so many packets on a link, one comes in two chunks. */
const IN_PIECES = 8;
/** How often a stranger who can lie does, and does not just send malformed bytes. */
const LIES = 0.5;
const EMPTY = new Uint8Array(0);

/** Bytes in the simulated network. */
export interface Envelope extends SimPacket<Uint8Array> {
  /** The bytes as they travel on a stream. */
  readonly frame: Uint8Array;
}

export class Cluster<Impl extends Host, State, Message, Ghost, Spec>
  extends World<Uint8Array, Envelope>
  implements HostWatch<Impl & DurableHost>
{
  readonly level = 'impl';
  readonly monitor: Monitor<Impl, State, Message, Ghost, Spec>;
  readonly seen: Seen;
  readonly strangers: readonly EndPoint[];
  readonly boundaries: readonly Boundary[];
  readonly hosts: Impl[];
  /** Of each host, which clients it does not read from now. */
  readonly flows: SimulatedFlow[];
  readonly restart: World<Uint8Array, Envelope>['restart'];
  override readonly machines: Machines | undefined;
  readonly #service: SimulatedService<Impl, State, Message, Ghost, Spec>;
  /** Programs that use the hosts. */
  readonly #callers: Callers<State> | undefined;
  readonly #recorder: HistoryRecorder | undefined;
  /** Whole states that were sent to durable hosts and have not arrived, the oldest first. */
  readonly #lateStates = new Set<Envelope>();
  readonly #io = new SimulatedIo();
  /** Whether the network works. */
  #isHealed = false;
  #applicationGoals: Readonly<Record<string, boolean>> | undefined;
  readonly #readers: readonly FrameReader[];
  readonly #durable: DurableHosts<Impl & DurableHost> | undefined;

  constructor(
    service: SimulatedService<Impl, State, Message, Ghost, Spec>,
    callers?: Callers<State>,
  ) {
    super(service);
    this.#service = service;
    this.#callers = callers;
    this.strangers = service.strangers ?? STRANGERS;
    this.boundaries = [
      ...(service.isSilent
        ? (['B1', 'B2', 'B3'] as const)
        : (['B0', 'B1', 'B2', 'B3', 'B4'] as const)),
      ...(service.createDurable ? (['B5'] as const) : []),
      ...(service.boundaries ?? []),
    ];
    this.#recorder = service.historyRecorder?.(callers?.reported);
    this.monitor = new Monitor(service.refinement);
    this.seen = this.monitor.seen;
    this.flows = this.names.map(() => new SimulatedFlow());
    const durable = service.createDurable && new DurableHosts<Impl & DurableHost>(this.names, this);
    this.#durable = durable;
    this.machines = durable;
    this.#io.onReceive = () => durable?.hasReceived();
    this.hosts = this.names.map(
      (name, host) => durable?.hostAt(host) ?? service.createHost(name, this.flows[host]),
    );
    // The adversary does not know which participants are hosts. The others forget nothing.
    const { length } = this.hosts;
    this.restart = durable && ((host, fault) => host < length && durable.befall(host, fault));
    this.#readers = this.names.map(() => new FrameReader(MAX_PAYLOAD));
    this.hosts.forEach((host, index) => {
      this.monitor.observeStart(index, host);
    });
  }

  override get testimony(): Testimony | undefined {
    return this.#recorder?.testimony ?? super.testimony;
  }

  /**
   * When a whole state arrives at a durable host, the oldest one that has not arrived follows at once. By chance alone,
   * one flush would hardly ever have two.
   */
  step(
    host: number,
    parcel: Envelope | undefined,
    clock: number,
    _chance?: Random,
  ): readonly Envelope[] | undefined {
    const isState = parcel !== undefined && this.#lateStates.has(parcel);
    const sent = this.deliver(host, parcel, clock);
    if (!isState || this.machines?.gone.has(host)) return sent;
    const late = [...this.#lateStates].find(({ dst }) => dst === parcel.dst);
    const more = late && this.deliver(host, late, clock);
    return more === undefined ? sent : [...(sent ?? []), ...more];
  }

  protected deliver(
    host: number,
    parcel: Envelope | undefined,
    clock: number,
  ): readonly Envelope[] | undefined {
    if (parcel !== undefined && this.#lateStates.size > 0) this.#lateStates.delete(parcel);
    this.listener?.event({ type: 'step', host, parcel, clock, move: undefined });
    if (parcel !== undefined) this.inFlight?.arrived(parcel);
    const arrived = parcel && { src: parcel.src, bytes: this.#unframe(host, parcel) };
    const preparing = arrived && this.hosts[host]?.prepare?.(arrived);
    while (preparing?.next().done === false);
    if (this.#durable !== undefined) {
      this.left = false;
      return this.#durable.step(host, arrived, clock);
    }
    this.left = !this.observe(host, this.hosts[host] as Impl, arrived, clock);
    return this.takeSent(host);
  }

  again(
    host: number,
    parcel: Envelope | undefined,
    clock: number,
    _move?: Move,
  ): readonly Envelope[] | undefined {
    if (parcel && this.inFlight?.mayArrive(parcel) === false) return undefined;
    return this.deliver(host, parcel, clock);
  }

  /** Lets a host take a step and checks it; tells whether it received the packet. */
  observe(host: number, impl: Impl, received: ReceivedPacket | undefined, clock: number): boolean {
    const io = this.#io;
    const { steps } = this.monitor.seen;
    const flow = this.flows[host] as SimulatedFlow;
    flow.begin(clock, this.#isHealed);
    const isToStop = flow.isToStop && received === undefined && !impl.isBusy;
    const place = { host: this.names[host] as EndPoint, step: steps, clock, isToStop };
    const action = takeStep(impl, io, received, place);
    this.lastAction = action;
    this.listener?.told({
      ...toldOf(this.names, host, action, io.done),
      io: io.done,
      recorded: this.#durable?.recordedBy(host),
    });
    if (flow.hasHeld) flow.check({ ...place, action }, clock, this.protocol.hosts, io.done);
    this.#checkFrames(host, io);
    this.#checkStep({ host, action, io: io.done, time: this.time }, impl, place);
    return !io.waiting;
  }

  #checkStep(
    observed: ObservedStep,
    impl: Impl,
    { host, step, isToStop = false }: StepPlace,
  ): void {
    const act = this.monitor.observe(observed, impl);
    const refusal = this.#service.stepRules?.(act, isToStop);
    if (refusal !== undefined) throw new HostViolation({ host, step, action: act.action }, refusal);
    this.passed(act);
  }

  /** A host that has stopped starts again; it must be what the protocol's restart makes of it (B5). */
  observeRestart(host: number, recovered: Impl, recovery: Recovery): void {
    this.monitor.checkHost(host, this.hosts[host] as Impl);
    this.hosts[host] = recovered;
    this.machines?.onRestart(host);
    this.lastAction = RESTART;
    this.listener?.told({ ...toldOf(this.names, host, RESTART, []), recovery });
    this.passed(this.monitor.observeRestart(host, recovered));
  }

  observeUnwritten(host: number, impl: Impl): void {
    this.monitor.observeUnwritten(host, impl);
  }

  observeSave(host: number): RecoveryCheck {
    const check = this.monitor.observeSave(host);
    return (recover) => {
      const recovered = this.#createDurable(host, new SimulatedFlow(), NO_STORAGE);
      recover(recovered);
      recovered.restarted();
      check(recovered);
    };
  }

  create(host: number, storage: Storage): Impl & DurableHost {
    const flow = new SimulatedFlow();
    this.flows[host] = flow;
    return this.#createDurable(host, flow, storage);
  }

  #createDurable(host: number, flow: SimulatedFlow, storage: Storage): Impl & DurableHost {
    return this.#service.createDurable?.(this.names[host] as EndPoint, flow, storage) as Impl &
      DurableHost;
  }

  get hasSent(): boolean {
    return this.#io.frames.length > 0;
  }

  override isHeld(host: number, src: EndPoint): boolean {
    return this.flows[host]?.held.has(src) ?? false;
  }

  deadline(host: number, _clock?: number): number {
    if (this.#durable?.isReady(host)) return Number.NEGATIVE_INFINITY;
    return (this.hosts[host] as Impl).nextDeadline();
  }

  override heal(): void {
    this.listener?.event({ type: 'heal' });
    this.#isHealed = true;
    this.machines?.heal();
  }

  override checkAll(): void {
    for (const [host, impl] of this.hosts.entries()) this.monitor.checkHost(host, impl);
    super.checkAll();
    this.#io.finishWriting(this.seen.steps);
    this.#recorder?.check();
  }

  override sometimes(): Readonly<Record<string, boolean>> {
    return {
      ...super.sometimes(),
      ...this.#durable?.goals,
      ...this.#callers?.sometimes(),
      ...this.#applicationGoals,
    };
  }

  override get roles(): ReadonlyMap<EndPoint, string> {
    const callers = this.#callers?.all ?? [];
    return new Map([...callers.map(({ name }) => [name, 'client'] as const), ...super.roles]);
  }

  override expect(): Expect<Uint8Array> | undefined {
    const { states } = this.monitor;
    const own = super.expect();
    const promised = own && this.#callers ? this.#callers.expect(own, states) : own;
    return promised && thenReleases(promised, this.protocol.hosts, this.flows);
  }

  /** Steps from arbitrary states, and the application alone. */
  override warmUp(
    random: Random,
    tell: ((step: StepReport<Uint8Array>) => void) | undefined,
  ): number {
    const states = this.#service.arbitraryStates?.(random);
    const steps =
      states
      && checkArbitraryStates(states, (host, action, io, before) => {
        tell?.({ ...toldOf(states.refinement.protocol.hosts, host, action, io), io, before });
      });
    this.#applicationGoals = this.#service.checkApplication?.(random);
    return steps ?? 0;
  }

  override requests(): number | undefined {
    return this.#service.requestsOf?.(this.hosts);
  }

  protected parcelOf(
    src: EndPoint,
    dst: EndPoint,
    msg: Uint8Array,
    frame = frameOf(msg),
  ): Envelope {
    const parcel = { src, dst, msg, frame, index: this.countSent(src, dst) };
    this.inFlight?.add(parcel);
    return parcel;
  }

  protected observeSent(parcel: Envelope): void {
    this.monitor.observeStranger(parcel.src, parcel.dst, parcel.msg);
    this.#recorder?.asked(parcel);
  }

  lie(random: Random, heard: readonly Envelope[]): ForgedMessage<Uint8Array> {
    const overheard = heard.map(({ msg }) => msg);
    const { lie } = this.#service;
    if (lie !== undefined && random.happens(LIES)) {
      return { msg: lie(random, overheard), fault: 'a stranger lied' };
    }
    const msg = malformedBytes(random, overheard);
    const huge = msg.length === HUGE;
    return {
      msg,
      fault: huge ? 'a stranger sent something huge' : 'a stranger sent malformed bytes',
    };
  }

  messageOf(msg: Uint8Array): unknown {
    return this.#service.refinement.read(msg);
  }

  write(msg: Uint8Array): string {
    return Buffer.from(msg).toString('hex');
  }

  read(json: unknown): Uint8Array {
    if (typeof json === 'string' && /^([0-9a-f]{2})*$/.test(json)) return Buffer.from(json, 'hex');
    throw new UnreadableError('bytes are written in hexadecimal');
  }

  /** That what has been sent is what went into the frames, and was not touched afterwards. */
  #checkFrames(host: number, { done, frames }: SimulatedIo): void {
    let sent = 0;
    for (const operation of done) {
      if (operation.type !== 'send') continue;
      this.monitor.observeFrame(host, frames[sent++] as Uint8Array, operation.bytes);
    }
  }

  /** What a host has sent in its latest step, and what is to be delivered to it once more. */
  takeSent(host: number): readonly Envelope[] {
    const { done, frames } = this.#io;
    const src = this.names[host] as EndPoint;
    const sent: Envelope[] = [];
    for (const operation of done) {
      if (operation.type !== 'send') continue;
      const { dst, bytes } = operation;
      const parcel = this.parcelOf(src, dst, bytes, frames[sent.length]);
      if (this.#recorder && !this.protocol.hosts.includes(dst)) this.#recorder.answered(parcel);
      if (this.#durable && this.#service.isWholeState?.(bytes)) this.#lateStates.add(parcel);
      sent.push(parcel);
    }
    this.listener?.sent?.(sent);
    const flow = this.flows[host] as SimulatedFlow;
    if (flow.again.length === 0) return sent;
    for (const { src: from, bytes } of flow.again) sent.push(this.parcelOf(from, src, bytes));
    flow.again = [];
    return sent;
  }

  /**
   * What the host's frame reader makes of a frame, which now and then comes in two chunks, cut
   * anywhere; it must be what went in (B0).
   */
  #unframe(host: number, { frame, index }: Envelope): Uint8Array {
    const reader = this.#readers[host] as FrameReader;
    const cut = index % IN_PIECES === 0 ? (index / IN_PIECES) % frame.length : 0;
    if (cut > 0) {
      reader.feed(frame.subarray(0, cut));
      const early = reader.next();
      if (early !== undefined) this.monitor.observeFrame(host, frame.subarray(0, cut), early);
      reader.feed(frame.subarray(cut));
    } else {
      reader.feed(frame);
    }
    const payload = reader.next() ?? EMPTY;
    this.monitor.observeFrame(host, frame, payload);
    return payload;
  }
}

/** A step of a host that did this, in bytes. */
export function toldOf(
  names: readonly EndPoint[],
  host: number,
  action: string,
  done: readonly ObservedIo[],
): StepReport<Uint8Array> {
  const me = names[host] as EndPoint;
  const sends: Packet<Uint8Array>[] = [];
  let packet: Packet<Uint8Array> | undefined;
  let now: number | undefined;
  for (const o of done) {
    if (o.type === 'receive') packet = { src: o.src, dst: me, msg: o.bytes };
    if (o.type === 'clock') now = o.now;
    if (o.type === 'send') sends.push({ src: me, dst: o.dst, msg: o.bytes });
  }
  return { host, action, packet, now, step: { sends } };
}
