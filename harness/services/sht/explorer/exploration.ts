/**
 * # Model checking of the hash table
 *
 * Each instance covers one aspect. Those marked `live` also check that delegated keys arrive.
 */
import { UsageError } from '../../../../impl/support/usageError.ts';
import { type Host, peerAt } from '../../../../protocol/sht/host.ts';
import { describe } from '../../../../protocol/sht/messages.ts';
import type { SettingDefinitions, SettingsOf } from '../../../campaign/generation/settings.ts';
import type { ExploredInstance, SystemExploration } from '../../../explorer/exploration.ts';
import type { LivenessProperty } from '../../../explorer/liveness/liveness.ts';
import { variantOf } from '../../../explorer/variant.ts';
import { withMutations } from '../../../explorer/withMutations.ts';
import { MUTATIONS } from '../mistakes.ts';
import type { ShtInstance } from './instance.ts';
import { INSTANCES } from './instances.ts';
import {
  refinementOf,
  type ShtModel,
  type ShtMove,
  type ShtRefinement,
  type ShtState,
  shtModel,
} from './model.ts';

/** For each instance, the mutations that it kills and the `hand-over` instance does not. */
const KILLING_INSTANCES: Readonly<Record<string, readonly string[]>> = {
  lossy: [
    'acknowledges what it has not accepted',
    'sends again under a new number',
    'sends something else again',
    'says that messages are for others',
    'notes what it has not sent',
  ],
  acknowledged: [
    'knows too many clients',
    'accepts requests from a client that acknowledges nothing',
  ],
  'at-the-end': ['gives numbers beyond the last', 'takes part in more delegations than it may'],
  forgotten: [
    'forgets one message more than are acknowledged',
    'takes an acknowledgement for that of one number',
    'forgets clients and the numbers that they have used',
    'forgets other hosts as well as clients',
    'begins with the first number for a client that may have been forgotten',
    'restart: forgets the numbers of forgotten clients',
    'serve: takes any number from a client that may have been forgotten',
  ],
  strangers: [
    'takes an order though only an administrator may move keys',
    'takes the name in an order for that of its recipient',
    'takes every client for an administrator',
    'adopts keys from strangers',
    'tells every client which keys there are',
    'counts its keys wrongly',
  ],
  orders: [
    'takes an order though the recipient is no host',
    'takes an order though the recipient is this host itself',
    'takes an order though the recipient is this host itself, like the original',
    'takes an order though there are too many orders',
    'takes an order though there are too many orders, like the original',
  ],
  'there-and-back': [
    'takes an order though the keys are not all here',
    'takes an order though the keys are not all here, like the original',
    'takes an order though some of the keys are on the move already',
    'looks only at the first key of what it gives',
    'refuses for another reason',
  ],
  pieces: [
    'hands on values outside of the range',
    'takes a piece for all of the range',
    'hands on one key too many at once',
    'begins the rest of an order one key late',
    'begins the rest of an order one key early',
    'does not note how far it is with an order',
    'hands keys on to a host that has no room',
    'takes the first key of a range for the last of the one before',
  ],
  unequal: ['discards a delegation with more keys than it would hand on itself'],
  full: [
    'stores what does not fit',
    'stores nothing for the empty value',
    'says that the store is full where it is not',
  ],
  'three-hosts': ['redirects to a host that does not have the key'],
};

/** The name of an instance that kills the mutation. */
export const instanceFor = (mutation: string): string =>
  Object.entries(KILLING_INSTANCES).find(([, mutations]) => mutations.includes(mutation))?.[0]
  ?? (mutation.startsWith('serve: ') ? 'asks' : 'hand-over');

// Liveness assumes fairness: a host eventually takes an action that stays enabled; a packet that is sent infinitely
// often arrives infinitely often, though perhaps while the host is busy; and clients retry their requests. Then every
// request is accepted and processed, every shard command is executed, and every delegation arrives and is acknowledged.

/** The liveness property of an instance. */
export function keysArrive(
  { said: inputs }: ShtInstance,
  { fairness }: ShtModel,
): LivenessProperty<ShtState, ShtMove> {
  const isAccepted = (h: Host): boolean =>
    inputs.every(
      ({ src, dst, msg }) =>
        dst !== h.constants.me || msg.type !== 'single' || peerAt(h, src).accepted >= msg.seqno,
    );
  return {
    ...fairness,
    name: 'all that is said is dealt with, and keys go where they are ordered to',
    isProgress: () => false,
    isGoal: ({ hosts }) => hosts.every(({ value }) => isAccepted(value) && isDone(value)),
    weakFairness: (transition) => {
      const { packet } = transition.move;
      if (packet === undefined) return fairness.weakFairness?.(transition);
      return inputs.includes(packet.value) ? `packet ${packet.id} arrives` : undefined;
    },
  };
}

/** Whether a host has nothing left to do. */
const isDone = (h: Host): boolean =>
  h.received === undefined
  && h.orders.length === 0
  && h.constants.hosts.every((id) => peerAt(h, id).unacked.length === 0);

/** The liveness check keeps all states, so their number is limited. */
const MAX_LIVENESS_STATES = 300_000;

const SETTINGS = {
  part: { takes: 'name', about: 'explore only this part' },
} as const satisfies SettingDefinitions;

const width = Math.max(...INSTANCES.map(({ name }) => name.length));

const HELP = `It is explored in parts, each with few hosts, keys and requests:
${INSTANCES.map(({ name, about }) => `  ${name.padEnd(width)}  ${about}`).join('\n')}

Examples:
  $ ironfleet explore sht                 all parts: about a minute
  $ ironfleet explore sht --part pieces
  $ ironfleet explore sht --wrong still-has-what-it-hands-on --no-invariants`;

const unmutated: SystemExploration = {
  settings: SETTINGS,
  help: HELP,
  instances(settings) {
    const { part }: SettingsOf<typeof SETTINGS> = settings as never;
    const selected = INSTANCES.filter(({ name }) => part === undefined || name === part);
    if (selected.length > 0) return selected.map((instance) => shtInstance(instance));
    const names = INSTANCES.map(({ name }) => name).join(', ');
    throw new UsageError(`there is no part "${part}" of sht; the parts are: ${names}`);
  },
};

export const exploration = withMutations(
  unmutated,
  MUTATIONS,
  (name) => [{ part: instanceFor(name) }],
  'sht',
);

/** Prepares an instance for the explorer. The protocol is unmodified by default. */
export function shtInstance(
  instance: ShtInstance,
  overrides: { readonly refinement?: ShtRefinement } = {},
): ExploredInstance<ShtState, ShtMove> {
  const { name, about, hosts, without, live = false } = instance;
  const inputs = describeInputs(instance);
  const { refinement = refinementOf(instance) } = overrides;
  return {
    name: `${name}: ${about}`,
    about: inputs,
    without,
    json: { name, about, hosts, said: inputs },
    model: (variant) =>
      shtModel(instance, { ...overrides, refinement: variantOf(refinement, variant) }),
    liveness: live
      ? {
          maxStates: MAX_LIVENESS_STATES,
          ask: (variant) => {
            const variantRefinement = variantOf(refinement, variant);
            const model = shtModel(instance, {
              ...overrides,
              refinement: variantRefinement,
              separate: true,
            });
            return [model, keysArrive(instance, model)];
          },
        }
      : undefined,
  };
}

/** Formats the clients' messages in an instance, such as `client1 to a: set(0,"x") get(0)`. */
function describeInputs({ said: inputs }: ShtInstance): readonly string[] {
  const lines = new Map<string, string[]>();
  for (const { src, dst, msg } of inputs) {
    const route = `${src} to ${dst}`;
    lines.set(route, [...(lines.get(route) ?? []), describe(msg)]);
  }
  return [...lines].map(([route, messages]) => `${route}: ${messages.join(' ')}`);
}
