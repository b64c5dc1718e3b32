/**
 * # One small description for each part that a tool could overlook
 *
 * In the base description each host sends `p` to the next, which raises its flag `f`. A probe adds one part, and a
 * violation that only this part reveals. So a tool that finds none has left the part out, and must say so.
 */
import { defineSystem } from '../../models/defineSystem.ts';
import { implemented } from './interpretedHost.ts';
import type { Untyped } from './naiveHost.ts';

export interface Probe {
  /** The part, as the reference spells it. */
  readonly part: string;
  /** A `fault` is what a checker must inject. Real servers meet the faults that happen. */
  readonly kind: 'property' | 'fault' | 'assumption';
  readonly parts: Untyped;
}

const BASE = {
  name: 'system',
  hosts: 2,
  messages: { p: {}, q: {}, get: { id: 'number' }, ok: { id: 'number' } },
  initial: () => ({ f: false, left: 1 }),
  actions: {
    go({ state, next, send, update }: Untyped) {
      if (state.left !== 1) return;
      update({ left: 0 });
      send(next, { type: 'p' });
    },
  },
  on: { p: ({ update }: Untyped) => update({ f: true }) },
  invariants: {
    counts: ({ hosts }: Untyped) => hosts.every(({ state }: Untyped) => state.left >= 0),
  },
  packetInvariants: { known: ({ msg }: Untyped) => msg.type !== undefined },
};

const noFlag = ({ hosts }: Untyped): boolean => hosts.every(({ state }: Untyped) => !state.f);
const view = ({ hosts }: Untyped): boolean => hosts[0].state.f;
const isNotP = ({ msg }: Untyped): boolean => msg.type !== 'p';
const never = (): boolean => false;

/** The host raises its flag only if this holds for the handler's argument. `then` holds once a flag is raised. */
const flagOnlyIf = (
  condition: (turn: Untyped) => boolean,
  then: (snapshot: Untyped) => boolean = never,
) => ({
  actions: { go: (turn: Untyped) => turn.update({ f: turn.state.f || condition(turn) }) },
  invariants: { early: (snapshot: Untyped) => noFlag(snapshot) || then(snapshot) },
});

const EXACT_CLOCKS = { drift: 0, skew: 0 };
const afterTime = (ms: number) =>
  flagOnlyIf(
    ({ now }) => now >= ms,
    ({ time }) => time >= ms,
  );

const clientsWith = (replyTo: (id: number) => number) => ({
  sends: ['get'],
  request: ({ id }: Untyped) => ({ type: 'get', id }),
  answers: ({ type, id }: Untyped, request: Untyped) => type === 'ok' && id === request.id,
  machine: {
    initial: 0,
    handle: (state: number, { id }: Untyped) => ({ state, reply: { type: 'ok', id: replyTo(id) } }),
  },
});

const serving = {
  ...BASE.on,
  get: ({ from, message: { id }, send }: Untyped) => send(from, { type: 'ok', id }),
};

const property = (part: string, parts: object): Probe => ({ part, kind: 'property', parts });
const fault = (part: string, parts: object): Probe => ({ part, kind: 'fault', parts });
/** An assumption has no violation. A tool that cannot keep to it must say so, too. */
const assumption = (part: string, parts: object): Probe => ({ part, kind: 'assumption', parts });

export const BASE_PROBE = assumption('', {});

export const PROBES: readonly Probe[] = [
  assumption('network', { network: 'reliable' }),
  fault('durable', {
    durable: ['left'],
    invariants: {
      kept: ({ hosts }: Untyped) => hosts.every(({ state }: Untyped) => state.f || state.left > 0),
    },
    actions: { go: ({ update }: Untyped) => update({ f: true, left: 0 }) },
  }),
  assumption('durable, network', { durable: ['left'], network: 'reliable' }),
  assumption('faults.mayCrash', {
    durable: ['left'],
    faults: { mayCrash: { 'it has no flag': ({ state }: Untyped) => !state.f } },
  }),
  property('clocks', {
    clocks: EXACT_CLOCKS,
    ...flagOnlyIf(
      ({ now }) => now >= 100,
      ({ time }) => time < 50,
    ),
  }),
  fault('clocks.drift', { clocks: { ...EXACT_CLOCKS, drift: 0.2 }, ...afterTime(220) }),
  fault('clocks.skew', { clocks: { ...EXACT_CLOCKS, skew: 1_000 }, ...afterTime(200) }),
  fault('clocks.jump', { clocks: { ...EXACT_CLOCKS, jump: 1_000 }, ...afterTime(200) }),
  fault('clocks.wall', {
    clocks: { ...EXACT_CLOCKS, wall: 150 },
    ...flagOnlyIf(
      ({ wallClock }) => wallClock >= 200,
      ({ time }) => time >= 200,
    ),
  }),
  fault('strangers', {
    strangers: true,
    actions: {},
    invariants: { noFlag },
  }),
  assumption('strangers, collects', { strangers: true, collects: ['q'] }),
  assumption('clients', { on: serving, clients: clientsWith((id) => id) }),
  property('clients', { on: serving, clients: clientsWith((id) => (id < 2 ? id : 0)) }),
  property('clients.machine', { on: serving, clients: clientsWith(() => 0) }),
  assumption('clients, collects', { collects: ['get'], clients: clientsWith((id) => id) }),
  property('ghost', {
    ghost: { initial: () => false, sent: () => true },
    invariants: { silent: ({ ghost }: Untyped) => !ghost },
  }),
  property('invariants', { invariants: { noFlag } }),
  property('packetInvariants', { packetInvariants: { isNotP } }),
  property('pairInvariants', {
    pairInvariants: { alone: (a: Untyped, b: Untyped) => a.src === b.src },
  }),
  assumption('pairInvariants, collects, network', {
    network: 'in order',
    collects: ['q'],
    pairInvariants: { any: () => true },
  }),
  property('spec.initial', {
    spec: { view, initial: { raised: (isRaised: boolean) => isRaised }, next: { any: () => true } },
  }),
  property('spec.next', {
    spec: { view, next: { lowered: (_: boolean, after: boolean) => !after } },
  }),
  property('spec.packets', { spec: { view, packets: { isNotP } } }),
  property('spec.invariants', {
    spec: { view, invariants: { lowered: (isRaised: boolean) => !isRaised } },
  }),
  property('spec.view', {
    spec: {
      view: (snapshot: Untyped, before = false) => before || view(snapshot),
      invariants: { lowered: (isRaised: boolean) => !isRaised },
    },
  }),
  property('eventually', { eventually: { never } }),
  property('eventuallyAlways', { eventuallyAlways: { never } }),
  property('leadsTo', { leadsTo: { answer: { when: () => true, later: never } } }),
  property('eventually, clocks', { clocks: EXACT_CLOCKS, eventually: { never } }),
  property('within, eventually', {
    within: 100,
    actions: { go: { after: 5_000, do: ({ update }: Untyped) => update({ f: true }) } },
    eventually: { flagged: (now: Untyped) => !noFlag(now) },
  }),
  fault('faults.staysDown', {
    network: 'reliable',
    faults: { staysDown: 1 },
    eventually: { flagged: ({ live }: Untyped) => live.every(({ state }: Untyped) => state.f) },
    actions: { go: { after: 5_000, do: BASE.actions.go } },
  }),
  property('implementation', {}),
];

/** Throws a TypeError if the parts rule out an implementation. The probe of `implementation` always has one. */
export function systemOfProbe({ part, parts }: Probe, isImplemented = false): Untyped {
  const description = { ...BASE, ...parts };
  const hasBug = part === 'implementation';
  const options = {
    hasOwnState: false,
    format: 'table',
    namesSteps: false,
    exact: undefined,
    hasBug,
  } as const;
  return defineSystem(isImplemented || hasBug ? implemented(description, options) : description);
}
