// @module-tag deep
import { expect, test } from 'vitest';
import type { Host } from '../../../../protocol/sht/host.ts';
import type { Key, Value } from '../../../../protocol/sht/keys.ts';
import type { Message } from '../../../../protocol/sht/messages.ts';
import type { SystemRefinement } from '../../../../refinement/framework/systemRefinement.ts';
import { rowsOf } from '../../../../refinement/sht/ghost.ts';
import { inFlight, rangesOf, waitingAt } from '../../../../refinement/sht/keyLocations.ts';
import type { OrderedMap } from '../../../../spec/framework/orderedMap.ts';
import type { ExecutedRequest } from '../../../../spec/sht/service.ts';
import { textbookModel } from '../../../dev/testing/models/textbookModel.ts';
import { type Exploration, explore } from '../../../explorer/engine/breadthFirst.ts';
import { batch, get, type ShtInstance, session, set, shard } from './instance.ts';
import { INSTANCES } from './instances.ts';
import { refinementOf, shtModel } from './model.ts';

const [{ without }] = INSTANCES as [ShtInstance];

const SMALL: readonly ShtInstance[] = [
  {
    name: 'one way',
    about: '',
    hosts: 2,
    said: [
      ...session('client1', 'a', set(0n, 'x')),
      ...session('client2', 'a', set(0n, 'y')),
      ...session('client1', 'b', get(0n), get(0n)),
      ...session('admin1', 'a', shard(0n, 1n, 'b')),
    ],
    without,
  },
  {
    name: 'and back',
    about: '',
    hosts: 2,
    said: [
      ...session('client1', 'a', set(0n, 'x'), get(0n)),
      ...session('admin1', 'a', shard(0n, 2n, 'b')),
      ...session('admin1', 'b', shard(0n, 1n, 'a')),
    ],
    without,
  },
  {
    name: 'together',
    about: '',
    hosts: 2,
    said: [
      batch('client1', 'a', 1, 0, set(0n, 'x'), get(0n)),
      batch('client1', 'a', 2, 1, get(0n), set(0n)),
      batch('client1', 'b', 1, 0, get(0n)),
      ...session('admin1', 'a', shard(0n, 1n, 'b')),
    ],
    without,
  },
  {
    name: 'as the original',
    about: '',
    hosts: 2,
    parameters: { compatible: true },
    said: [
      ...session('client1', 'a', set(0n, 'x')),
      ...session('client1', 'b', set(0n), get(0n)),
      ...session('admin1', 'a', shard(0n, 1n, 'b'), shard(1n, 2n, 'b')),
    ],
    without,
  },
];

/** The hosts, the table that they imply, and the executed requests, in order for each client and server. */
interface ExplicitGhost {
  readonly hosts: readonly Host[];
  readonly table: readonly string[];
  readonly executed: readonly ExecutedRequest[];
}

/** The entries at every location of a key: hosts, pending delegations, and delegations in flight. */
const tableOf = (hosts: readonly Host[]): readonly string[] => {
  const format = (where: string, table: OrderedMap<Value>): readonly string[] =>
    [...table].map(([key, value]: readonly [Key, Value]) => `${where} ${key} ${value}`);
  return hosts.flatMap((h) => [
    ...rangesOf(h.delegationMap, h.constants.me).flatMap(({ low, high }) =>
      format('', h.table.within(low, high)),
    ),
    ...format('', waitingAt(h)?.table ?? h.table.within(0n, 0n)),
    ...hosts.flatMap((to) => inFlight(h, to).flatMap(({ table }) => format('', table))),
  ]);
};

const sortBySession = (executed: readonly ExecutedRequest[]): readonly ExecutedRequest[] => {
  const name = ({ client, server }: ExecutedRequest): string => `${client} ${server}`;
  return executed.toSorted((a, b) => name(a).localeCompare(name(b)));
};

/** The same system without invariants, and with the ghost as part of its state. */
function withExplicitGhost(
  instance: ShtInstance,
): SystemRefinement<Host, Message, ExplicitGhost, ExplicitGhost> {
  const { protocol } = refinementOf(instance);
  const omitted = instance.without.flatMap(({ actions }) => actions);
  const hosts = protocol.hosts.map(protocol.init);
  // These instances never resend, so the resend state that a restart sets is irrelevant.
  const restart = (h: Host): Host => ({ ...(protocol.restart?.(h) ?? h), noted: new Map() });
  return {
    protocol: {
      ...protocol,
      ...(protocol.restart && { restart }),
      actions: protocol.actions.filter(({ name }) => !omitted.includes(name)),
    },
    begin: () => ({ hosts, table: tableOf(hosts), executed: [] }),
    copy: (ghost) => ghost,
    act: (ghost, event) => {
      const now = ghost.hosts.with(event.host, event.step.state);
      const executed = sortBySession([...ghost.executed, ...rowsOf(event)]);
      return { hosts: now, table: tableOf(now).toSorted(), executed };
    },
    hear: (ghost) => ghost,
    spec: (ghost) => ghost,
    init: () => undefined,
    next: () => undefined,
    correspondence: () => undefined,
    packetInvariants: {},
    hostInvariants: {},
    stepInvariants: {},
    systemInvariants: {},
    sampledInvariants: {},
  };
}

const statistics = (result: Exploration<never, never>) => {
  const { distinctStates, transitions, depth, complete, coverage } = result;
  const taken = Object.entries(coverage).filter(([, times]) => times > 0);
  return { distinctStates, transitions, depth, complete, coverage: Object.fromEntries(taken) };
};

test.each(SMALL.map((instance) => [instance.name, instance] as const))(
  'hosts and packets determine the ghost state, up to the order of independent requests: %s',
  (_, instance) => {
    const result = explore(shtModel(instance));
    const reference = explore(textbookModel(withExplicitGhost(instance), instance.said));
    expect(statistics(result as Exploration<never, never>)).toEqual(
      statistics(reference as Exploration<never, never>),
    );
    expect(result.complete).toBe(true);
    expect(result.distinctStates).toBeGreaterThan(200);
  },
);
