/** # Changes of the lock that keep it safe, for its own proof of liveness */
import type { Action } from '../../../../../protocol/framework/action.ts';
import {
  accept,
  answer,
  confirm,
  grant,
  type Host,
  ignore,
  type Message,
  offer,
  restart,
} from '../../../../../protocol/lock/host.ts';
import type { History } from '../../../../../refinement/lock/proof.ts';
import { clause } from '../../../../../spec/framework/verdict.ts';
import type { LayeredSubject } from '../../../../prover/layered/subject.ts';
import { lockSubjects } from '../../../../prover/services/lock.ts';
import { worldOf } from './evaluation.ts';
import { type State, statesOf } from './stateGraph.ts';

interface LockVariant {
  readonly isLive: boolean;
  /** Replaces the action of its name. */
  readonly action?: Action<Host, Message>;
  readonly restart?: typeof restart;
}

const LAST_EPOCH = 3;

const changed = <Kind extends Action<Host, Message>>(
  action: Kind,
  change: Partial<Kind>,
): Kind => ({ ...action, ...change });

export const LOCK_VARIANTS: Readonly<Record<string, LockVariant>> = {
  'is unchanged': { isLive: true },
  'does not answer again': { isLive: true, action: changed(answer, { step: ignore.step }) },
  'offers for ever': { isLive: true, action: changed(confirm, { step: ignore.step }) },
  'grants only once': {
    isLive: false,
    action: changed(grant, {
      guard: (h, input) => grant.guard(h, input) ?? clause('first', h.epoch === 1),
    }),
  },
  'offers without a packet': {
    isLive: false,
    action: changed(offer, { step: (state) => ({ state, sends: [] }) }),
  },
  'refuses the last epoch': {
    isLive: false,
    action: changed(accept, {
      guard: (h, input) => accept.guard(h, input) ?? clause('new', h.epoch === 0),
    }),
  },
  'may ignore any packet': { isLive: false, action: changed(ignore, { guard: () => undefined }) },
  'takes any packet as a confirmation': {
    isLive: false,
    action: changed(confirm, { guard: ignore.guard }),
  },
  'postpones its offer at each packet': {
    isLive: false,
    action: changed(ignore, {
      step: (h, { now }) => ({
        state: { ...h, offeredAt: h.offeredAt === undefined ? undefined : now },
        sends: [],
      }),
    }),
  },
  'forgets its offer at a restart': {
    isLive: false,
    restart: (h) => ({ ...h, offeredAt: undefined }),
  },
};

export function lockWith({ action, restart: restarted = restart }: LockVariant): LayeredSubject {
  const subject = lockSubjects.find(({ mode }) => mode.durable) as LayeredSubject;
  const { build } = subject;
  return {
    ...subject,
    build(hosts, settings) {
      const { protocol, initialHistory } = build(hosts, settings);
      const actions = protocol.actions.map((each) => (each.name === action?.name ? action : each));
      return { protocol: { ...protocol, actions, restart: restarted }, initialHistory };
    },
  };
}

const RING = ['a', 'b'];
const RETRY_PERIOD = 1;

export const LOCK_WORLD = worldOf(RING, RING, { any: 'a', epoch: LAST_EPOCH });

export function statesOfLock({ build, proof }: LayeredSubject): readonly State[] | undefined {
  const { protocol, initialHistory } = build(RING, {
    maxEpoch: LAST_EPOCH,
    retryPeriod: RETRY_PERIOD,
  } as never);
  return statesOf({
    protocol,
    history: initialHistory(),
    record: proof.record,
    keyOf: ({ host, history }) => [host, ...(history as History).history],
    now: RETRY_PERIOD,
    tick: (host: Host) => ({ ...host, offeredAt: host.offeredAt && 0 }),
    requests: [{ type: 'invalid' }],
  });
}
