/**
 * # The hash table, for the explorer
 *
 * Each instance is about one thing. In those that are about it, it is checked that keys arrive.
 */
import { UsageError } from '../../../../impl/commandLine/usageError.ts';
import { type Host, peerAt } from '../../../../protocol/sht/host.ts';
import { describe } from '../../../../protocol/sht/messages.ts';
import type { SettingDefinitions, SettingsOf } from '../../../search/campaign/settings.ts';
import type { ExploredInstance, SystemExploration } from '../../../search/explorer/exploration.ts';
import type { LivenessProperty } from '../../../search/explorer/liveness.ts';
import { variantOf } from '../../../search/explorer/variant.ts';
import { withMutations } from '../../../search/explorer/withMutations.ts';
import { MUTATIONS } from '../mistakes.ts';
import type { Instance } from './instance.ts';
import { INSTANCES } from './instances.ts';
import {
  refinementOf,
  type ShtModel,
  type ShtMove,
  type ShtRefinement,
  type ShtState,
  shtModel,
} from './model.ts';

// In which instance of the hash table a mistake shows.

/** Mistakes that do not show where one key is handed over, by the instances where they do. */
const SHOWN_IN: Readonly<Record<string, readonly string[]>> = {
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

/** The name of an instance in which a mistake shows. */
export const instanceFor = (mistake: string): string =>
  Object.entries(SHOWN_IN).find(([, shown]) => shown.includes(mistake))?.[0]
  ?? (mistake.startsWith('serve: ') ? 'asks' : 'hand-over');

// Keys arrive in the end. What the hosts promise if they are treated fairly: every host that can take an action for
// ever takes it, a packet that is sent again and again arrives again and again, though perhaps when there is no room
// for it, and clients repeat what they ask. Then everything that was said is accepted and dealt with, every order is
// carried out, and every delegation arrives and is acknowledged.

/** The property of an instance; `model` is its model. */
export function keysArrive(
  { said }: Instance,
  { fairness }: ShtModel,
): LivenessProperty<ShtState, ShtMove> {
  const isAccepted = (h: Host): boolean =>
    said.every(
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
      return said.includes(packet.value) ? `packet ${packet.id} arrives` : undefined;
    },
  };
}

/** Whether a host has nothing left to do. */
const isDone = (h: Host): boolean =>
  h.received === undefined
  && h.orders.length === 0
  && h.constants.hosts.every((id) => peerAt(h, id).unacked.length === 0);

/** More states than this are too many to keep. */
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

const right: SystemExploration = {
  settings: SETTINGS,
  help: HELP,
  instances(settings) {
    const { part }: SettingsOf<typeof SETTINGS> = settings as never;
    const found = INSTANCES.filter(({ name }) => part === undefined || name === part);
    if (found.length > 0) return found.map((instance) => shtInstance(instance));
    const names = INSTANCES.map(({ name }) => name).join(', ');
    throw new UsageError(`there is no part "${part}" of sht; the parts are: ${names}`);
  },
};

export const exploration = withMutations(right, MUTATIONS, (name) => [{ part: instanceFor(name) }]);

/** By default, of the protocol as it is. */
export function shtInstance(
  instance: Instance,
  changed: { readonly refinement?: ShtRefinement } = {},
): ExploredInstance<ShtState, ShtMove> {
  const { name, about, hosts, without, live = false } = instance;
  const said = saidIn(instance);
  const { refinement = refinementOf(instance) } = changed;
  return {
    name: `${name}: ${about}`,
    about: said,
    without,
    json: { name, about, hosts, said },
    model: (variant) =>
      shtModel(instance, { ...changed, refinement: variantOf(refinement, variant) }),
    liveness: live
      ? {
          maxStates: MAX_LIVENESS_STATES,
          ask: (variant) => {
            const wanted = variantOf(refinement, variant);
            const model = shtModel(instance, { ...changed, refinement: wanted, separate: true });
            return [model, keysArrive(instance, model)];
          },
        }
      : undefined,
  };
}

/** What clients say in an instance, such as `client1 to a: set(0,"x") get(0)`. */
function saidIn({ said }: Instance): readonly string[] {
  const lines = new Map<string, string[]>();
  for (const { src, dst, msg } of said) {
    const who = `${src} to ${dst}`;
    lines.set(who, [...(lines.get(who) ?? []), describe(msg)]);
  }
  return [...lines].map(([who, what]) => `${who}: ${what.join(' ')}`);
}
