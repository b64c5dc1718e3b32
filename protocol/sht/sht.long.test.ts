import { ok } from 'node:assert';
import { beforeAll, describe, expect, test } from 'vitest';
import type { ShtConfig } from '../../harness/services/sht/configuration.ts';
import { shtProtocol } from '../../harness/services/sht/hosts.ts';
import { SERVICES } from '../../harness/services/sht/testing/services.ts';
import { clausesOf, untestedClauses } from '../../harness/testing/clauses.ts';
import {
  COMPATIBLE,
  HOSTS,
  host,
  PARAMETERS,
  peer,
  waiting,
} from '../../harness/testing/shtHosts.ts';
import { simulate } from '../../harness/testing/simulate.ts';
import { guardOfTaking, take } from '../../harness/testing/singleSteps.ts';
import type { SystemStep } from '../../refinement/framework/systemRefinement.ts';
import type { Packet } from '../../spec/framework/environment.ts';
import { equal } from '../../spec/framework/equal.ts';
import { deepFreeze } from '../../spec/framework/support/deepFreeze.ts';
import type { Protocol } from '../framework/action.ts';
import { stepsOf } from '../framework/steps.ts';
import { ownerOf } from './delegationMap.ts';
import { LEFT_OUT } from './forgetting.ts';
import { type Host, mayTell, peerAt } from './host.ts';
import { KEY_INF } from './keys.ts';
import type { Content, Message } from './messages.ts';
import { discard, sht } from './sht.ts';
import { lastSent } from './singleDelivery.ts';

const GET: Content = { type: 'get', key: 7n };
const SHARD: Content = { type: 'shard', range: { low: 0n, high: 9n }, recipient: 'c' };

const DISCARD_REFUSES: readonly [because: string, h: Host][] = [
  ['a message is waiting', host()],
  [
    'the number of delegations is within the limit',
    host({ received: waiting('x', SHARD), numDelegations: 18 }),
  ],
  ['no other action processes it', host({ received: waiting('x', GET) })],
  ['no other action processes it', host({ received: waiting('x', SHARD) })],
];

describe('sht: discard', () => {
  test.each(DISCARD_REFUSES)('refuses, because ✗ %s', (because, h) => {
    expect(guardOfTaking(discard, h)).toEqual({ failed: because });
  });

  test.each<[string, Host]>([
    [
      'an answer, for it is no client',
      host({ received: waiting('x', { type: 'reply', key: 1n, value: 'v' }) }),
    ],
    [
      'a delegation of a stranger',
      host({
        received: waiting('x', {
          ...GET,
          type: 'delegate',
          range: { low: 1n, high: 2n },
          table: host().table,
        }),
      }),
    ],
    [
      'an order that will not do, in the compatible preset',
      host({ received: waiting('x', SHARD) }, COMPATIBLE),
    ],
    [
      'what cannot be answered',
      host({ received: waiting('x', GET), peers: new Map([['x', peer(1, 50)]]) }),
    ],
  ])('drops %s, and nothing else changes', (_, h) => {
    const { state, sends } = take(discard, h);
    expect(state).toEqual({ ...h, received: undefined });
    expect(sends).toEqual([]);
  });
});

describe('the protocol', () => {
  test('has an action of each name, of which the original lacks seven', () => {
    const names = (of: typeof PARAMETERS) => sht({ hosts: HOSTS }, of).actions.map((a) => a.name);
    expect(new Set(names(PARAMETERS)).size).toBe(names(PARAMETERS).length);
    const original = new Set(names(COMPATIBLE));
    const ours = names(PARAMETERS).filter((name) => !original.has(name));
    const tells = ['tellBeginning', 'tellNumbers', 'tellStatus'];
    expect(ours.toSorted()).toEqual(['decline', 'delegate', 'refuse', 'serve', ...tells]);
    expect(original.size + 7).toBe(names(PARAMETERS).length);
  });

  test('lets nobody start again', () => {
    expect(sht({ hosts: HOSTS }, PARAMETERS).restart).toBeUndefined();
  });

  test('is none for hosts and parameters that make no service', () => {
    const none = () => sht({ hosts: [] }, { ...PARAMETERS, maxOrders: 0 });
    expect(none).toThrow(/at least one host; maxOrders must be/);
  });
});

/** All that hosts did in some behaviours. */
const stepsIn = (config: ShtConfig): readonly SystemStep<Host, Message>[] => {
  const acts: SystemStep<Host, Message>[] = [];
  for (const seed of [1, 2, 3]) {
    simulate(shtProtocol(config), seed, 600, {
      act: (act) => acts.push(deepFreeze(act)),
      hear: deepFreeze,
    });
  }
  return acts;
};

/** The names of the actions that may be taken, with a packet or without. */
function able(
  { actions }: Protocol<Host, Message>,
  h: Host,
  packet: Packet<Message> | undefined,
  now: number,
): string[] {
  return actions.flatMap((action) =>
    (action.takes === 'packet') === (packet !== undefined)
    && [...stepsOf(action, h, { packet, now })].length > 0
      ? [action.name]
      : [],
  );
}

/** What a host says for the first time. An ask may be answered again, in messages of their own. */
function newIn(action: string, msg: Message): readonly Content[] {
  if (msg.type === 'answer') return msg.contents;
  return msg.type === 'single' && action !== 'serve' ? [msg.content] : [];
}

/** What hosts do of themselves, whatever waits. */
const UNASKED = ['resend', 'delegate'];

const inWords = ({ hosts, parameters }: ShtConfig): string =>
  `${hosts} hosts${parameters.compatible ? ', compatible' : ''}`
  + `${parameters.maxDelegations < 100 ? `, at most ${parameters.maxDelegations} delegations` : ''}`;

/** What has been done about what waited, in all behaviours of the test about it. */
const done = new Set<string>();

/** Hosts that are at their end soon. */
const SHORT_LIVED = SERVICES.filter(({ parameters }) => parameters.maxDelegations < 100).map(
  (config): ShtConfig => ({ ...config, parameters: { ...config.parameters, maxDelegations: 4 } }),
);

describe.each([...SERVICES, ...SHORT_LIVED].map((config) => [inWords(config), config] as const))(
  'of %s',
  (_, config) => {
    const { protocol } = shtProtocol(config).refinement;
    let acts: readonly SystemStep<Host, Message>[];
    beforeAll(() => {
      acts = stepsIn(config);
    });

    test('every packet is received in exactly one way', () => {
      const seen = new Set<string>();
      for (const { before, action, packet } of acts) {
        if (packet === undefined) continue;
        expect(able(protocol, before, packet, 0)).toEqual([action]);
        seen.add(action);
      }
      const { compatible, maxSeqno } = config.parameters;
      const numbers = compatible ? [] : ['tellNumbers', 'serve'];
      // Where numbers are few, no client is forgotten.
      if (!compatible && maxSeqno > LEFT_OUT) numbers.push('tellBeginning');
      const all = ['accept', 'acceptAgain', 'hearAck', 'ignore', ...numbers];
      expect([...seen].toSorted()).toEqual(all.toSorted());
    });

    test('exactly one thing is done about what waits, unless a host is at its end', () => {
      const { maxDelegations } = config.parameters;
      let waited = 0;
      for (const {
        step: { state },
      } of acts) {
        const asked = able(protocol, state, undefined, 0).filter((name) => !UNASKED.includes(name));
        // An order that may be taken may be declined instead, except by the original.
        const isChoice = asked.includes('shard') && !config.parameters.compatible;
        expect(asked.includes('decline')).toBe(
          isChoice && mayTell(state, state.received?.src ?? ''),
        );
        const names = asked.filter((name) => name !== 'decline');
        const type = state.received?.msg.content.type;
        const isStuck =
          state.numDelegations >= maxDelegations - 2 && (type === 'shard' || type === 'delegate');
        expect(names).toHaveLength(type === undefined || isStuck ? 0 : 1);
        if (type !== undefined) waited++;
        done.add(isStuck ? 'nothing, being stuck' : (names[0] ?? 'nothing'));
      }
      expect(waited).toBeGreaterThan(100);
    });

    test('a step is a function: frozen inputs, the same outcome again, under its own name', () => {
      for (const { before, step } of acts) {
        expect(step.state.constants).toBe(before.constants);
        for (const { src } of step.sends) expect(src).toBe(before.constants.me);
      }
      const again = stepsIn(config);
      if (!equal(again, acts)) expect(again).toEqual(acts);
      expect(acts.length).toBeGreaterThan(500);
    });

    test('numbers never fall: of what was accepted, acknowledged, sent and delegated', () => {
      for (const {
        before,
        step: { state },
      } of acts) {
        expect(state.numDelegations).toBeGreaterThanOrEqual(before.numDelegations);
        expect(state.numDelegations).toBeLessThan(config.parameters.maxDelegations);
        for (const [id, old] of before.peers) {
          const now = peerAt(state, id);
          // It is asked so often that `expect` would take most of the time.
          ok(now.accepted >= old.accepted);
          ok(now.acked >= old.acked);
          ok(lastSent(now) >= lastSent(old));
          ok(lastSent(now) <= Math.max(config.parameters.maxSeqno, now.acked));
        }
      }
    });

    test('what a client is told of a key, the key’s own host tells; others name another', () => {
      const told = { reply: 0, redirect: 0 };
      for (const {
        before,
        action,
        step: { sends },
      } of acts) {
        if (!['get', 'set', 'redirect', 'serve'].includes(action)) continue;
        const { me } = before.constants;
        for (const content of sends.flatMap(({ msg }) => newIn(action, msg))) {
          if (content.type === 'redirect') {
            told.redirect++;
            expect(content.owner).toBe(ownerOf(before.delegationMap, content.key));
            expect(content.owner).not.toBe(me);
          } else if (content.type === 'reply') {
            told.reply++;
            expect(ownerOf(before.delegationMap, content.key)).toBe(me);
          } else
            expect([action, content.type]).toEqual([
              'serve',
              expect.stringMatching(/done|refusal/),
            ]);
        }
      }
      expect(told.reply).toBeGreaterThan(2);
      expect(told.redirect > 0).toBe(config.hosts > 1);
    });

    test('a host has values of its own keys only, and only its own keys are to be handed on', () => {
      let orders = 0;
      for (const {
        step: { state },
      } of acts) {
        const { delegationMap, table, constants } = state;
        for (const [key] of table) expect(ownerOf(delegationMap, key)).toBe(constants.me);
        for (const { range } of state.orders) {
          orders++;
          const { low, high } = range;
          for (const { low: bound, owner } of delegationMap) {
            if (bound >= low && bound < high) expect(owner).toBe(constants.me);
          }
          if (high < KEY_INF && high > 0n) {
            expect(ownerOf(delegationMap, high - 1n)).toBe(constants.me);
          }
        }
      }
      const { compatible } = config.parameters;
      expect(orders > 0).toBe(!compatible && config.hosts > 1);
    });
  },
);

test('whatever can be done about what waits was done in some behaviour', () => {
  const answers = ['get', 'set', 'redirect', 'tellStatus', 'refuse'];
  const others = ['shard', 'adopt', 'discard', 'nothing', 'nothing, being stuck'];
  expect([...done].toSorted()).toEqual([...answers, ...others].toSorted());
});

test('every clause of the protocol has a row in which it fails', () => {
  const rows = DISCARD_REFUSES.map(([because]) => because);
  expect(untestedClauses(clausesOf(new URL('./sht.ts', import.meta.url)), rows)).toEqual([]);
});
