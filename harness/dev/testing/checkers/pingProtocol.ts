/**
 * # A toy protocol: hosts that ping each other
 *
 * The protocol has a step of every kind: with and without a packet, a clock reading and a choice; steps that change
 * state, only send, or do nothing; and a restart. It refines a specification that counts pings, and can be monitored
 * and simulated. As in the larger services, the ghost state is one mutable object.
 */
import type {
  Action,
  LocalAction,
  PacketAction,
  Protocol,
} from '../../../../protocol/framework/action.ts';
import { unchanged } from '../../../../protocol/framework/action.ts';
import { stepsOf } from '../../../../protocol/framework/steps.ts';
import { SystemMonitor } from '../../../../refinement/framework/systemMonitor.ts';
import type { SystemRefinement } from '../../../../refinement/framework/systemRefinement.ts';
import type { EndPoint, Packet } from '../../../../spec/framework/environment.ts';
import { clause } from '../../../../spec/framework/verdict.ts';
import type { SimulatedProtocol } from '../../../simulator/service.ts';

export interface PingHost {
  readonly me: EndPoint;
  /** Survives a restart. */
  readonly pingsSent: number;
  /** The highest ping number received. */
  readonly highestReceived: number;
  /** The local time at which that ping arrived. */
  readonly lastReceivedAt: number;
}

export const HOSTS = ['a', 'b'];
export const otherThan = (me: EndPoint): EndPoint => (me === 'a' ? 'b' : 'a');

export const sendPing: LocalAction<PingHost, number> = {
  name: 'sendPing',
  takes: 'nothing',
  readsClock: true,
  guard: (h, { now }) => clause('it is time', h.pingsSent < 3 && now >= 10 * h.pingsSent),
  step: (h) => ({
    state: { ...h, pingsSent: h.pingsSent + 1 },
    sends: [{ src: h.me, dst: otherThan(h.me), msg: h.pingsSent + 1 }],
  }),
};

export const receivePing: PacketAction<PingHost, number> = {
  name: 'receivePing',
  takes: 'packet',
  readsClock: true,
  guard: (h, { packet: { msg }, now }) =>
    clause('the acknowledgement is new', msg > h.highestReceived && now >= 0),
  step: (h, { packet: { msg }, now }) => ({
    state: { ...h, highestReceived: msg, lastReceivedAt: now },
    sends: [],
  }),
};

/** Sends the latest ping back, without changing state. */
export const echo: PacketAction<PingHost, number> = {
  name: 'echo',
  takes: 'packet',
  readsClock: false,
  guard: (h, { packet: { msg } }) => clause('it is the latest', msg === h.highestReceived),
  step: (h, { packet: { src, msg } }) => ({ state: h, sends: [{ src: h.me, dst: src, msg }] }),
};

export const ignoreStale: PacketAction<PingHost, number> = {
  name: 'ignoreStale',
  takes: 'packet',
  readsClock: false,
  guard: (h, { packet: { msg } }) => clause('it is old', msg < h.highestReceived),
  step: (h) => unchanged(h),
};

/** Answers one of the first three pings with a nondeterministically chosen earlier one. */
export const echoEarlier: PacketAction<PingHost, number, number> = {
  name: 'echoEarlier',
  takes: 'packet',
  readsClock: false,
  choices: (_h, _now, { msg }) => [msg - 1, msg - 2, msg],
  guard: (h, { packet: { msg }, choice }) =>
    clause('it is the latest', msg === h.highestReceived && msg <= 3)
    ?? clause('it came before', choice >= 1 && choice < msg),
  step: (h, { packet: { src }, choice }) => ({
    state: h,
    sends: [{ src: h.me, dst: src, msg: choice }],
  }),
};

const ACTIONS: readonly Action<PingHost, number>[] = [
  sendPing,
  receivePing,
  echo,
  echoEarlier,
  ignoreStale,
];

export const PING_PROTOCOL: Protocol<PingHost, number> = {
  name: 'ping',
  hosts: HOSTS,
  actions: ACTIONS,
  init: (me) => ({ me, pingsSent: 0, highestReceived: 0, lastReceivedAt: 0 }),
  restart: (h) => ({ ...h, highestReceived: 0, lastReceivedAt: 0 }),
  describe: (msg) => `ping(${msg})`,
};

/** The same protocol, with hosts that never crash. */
export const { restart: _, ...PING_PROTOCOL_WITHOUT_RESTART } = PING_PROTOCOL;

/** Ghost state: everything sent so far. */
interface PingGhost {
  pings: number;
  readonly packets: Packet<number>[];
}
export type PingRefinement = SystemRefinement<PingHost, number, PingGhost, number>;

export const PING_REFINEMENT: PingRefinement = {
  protocol: PING_PROTOCOL,
  begin: () => ({ pings: 0, packets: [] }),
  copy: ({ pings, packets }) => ({ pings, packets: [...packets] }),
  act: (ghost, { action, step }) => {
    ghost.packets.push(...step.sends);
    if (action === 'sendPing') ghost.pings++;
    return ghost;
  },
  hear: (ghost, packet) => {
    ghost.packets.push(packet);
    return ghost;
  },
  spec: ({ pings }) => pings,
  init: (s) => clause('no ping was sent', s === 0),
  next: (s, t) => clause('one more ping was sent', t === s + 1),
  correspondence: () => undefined,
  packetInvariants: {},
  hostInvariants: {},
  stepInvariants: {},
  systemInvariants: {},
  sampledInvariants: {},
};

export class PingMonitor extends SystemMonitor<PingHost, number, PingGhost, number> {
  /** Makes a host take the first enabled step of the named action, at time 100. */
  take(host: number, name: string, packet?: Packet<number>): void {
    const action = PING_PROTOCOL.actions.find((each) => each.name === name);
    const input = { packet, now: 100 };
    const [step] = action ? stepsOf(action, this.states[host] as PingHost, input) : [];
    if (step === undefined) throw new Error(`${name} is disabled`);
    this.act(host, name, packet, step);
  }
}

/** Creates a monitor. `changes` overrides parts of the refinement. */
export const pingMonitor = (
  changes: Partial<PingRefinement> = {},
  sampleEvery?: number,
): PingMonitor => new PingMonitor({ ...PING_REFINEMENT, ...changes }, sampleEvery);

export const pingPacket = (src: EndPoint, dst: EndPoint, msg: number): Packet<number> => ({
  src,
  dst,
  msg,
});

export const initialHost = (me: EndPoint): PingHost => PING_PROTOCOL.init(me);

/** Wraps the protocol for the simulator. */
export const pingService = (
  protocol: Protocol<PingHost, number> = PING_PROTOCOL,
): SimulatedProtocol<PingHost, number, PingGhost, number> => ({
  name: 'ping',
  refinement: { ...PING_REFINEMENT, protocol },
  isMessage: (payload) => typeof payload === 'number',
  receivers: () => [receivePing, echo, echoEarlier, ignoreStale].map(({ name }) => name),
  nextDeadline: ({ pingsSent }, clock) =>
    pingsSent < 3 && 10 * pingsSent > clock ? 10 * pingsSent : Number.POSITIVE_INFINITY,
  forge: (random) => random.below(5),
  clients: () => [],
  watch: () => {
    let steps = 0;
    return {
      step: () => void steps++,
      sometimes: () => ({ 'a host took a step': steps > 0 }),
    };
  },
  never: [],
  showSpec: (pings) => `${pings} pings`,
});
