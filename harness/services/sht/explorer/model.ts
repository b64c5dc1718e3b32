/**
 * # The hash table, as a model
 *
 * What clients say in an instance they may say at any time. The ghost is no part of a state: what it
 * knows is either told by the hosts and the packets (where each key is, what was said, and so what the
 * table has and what was replied), or it is the order in which requests of different clients, or to
 * different hosts, took effect, on which no law depends.
 */
import type { Host } from '../../../../protocol/sht/host.ts';
import { type Message, showRange } from '../../../../protocol/sht/messages.ts';
import { resend } from '../../../../protocol/sht/receiving.ts';
import type { SystemRefinement } from '../../../../refinement/framework/systemRefinement.ts';
import type { Ghost } from '../../../../refinement/sht/ghost.ts';
import { inFlight, rangesOf, waitingAt } from '../../../../refinement/sht/keyLocations.ts';
import { shtSystem } from '../../../../refinement/sht/service.ts';
import type { State as Service } from '../../../../spec/sht/service.ts';
import { withoutActions } from '../../../search/explorer/exploration.ts';
import { SystemModel } from '../../../search/explorer/systemModel.ts';
import type { SystemState } from '../../../search/explorer/systemState.ts';
import type { Transition } from '../../../search/explorer/transition.ts';
import { CLOCK_READINGS, configurationOf, type Instance, parametersOf } from './instance.ts';

export type ShtRefinement = SystemRefinement<Host, Message, Ghost, Service>;
export type ShtModel = SystemModel<Host, Message, Ghost, Service>;
export type ShtState = SystemState<Host, Message, Ghost>;
export type ShtMove = Transition<Host, Message, Ghost>;

export interface ShtModelOptions {
  /** By default, the protocol as it is. */
  readonly refinement?: ShtRefinement;
  readonly separate?: boolean;
}

export const refinementOf = (instance: Instance): ShtRefinement =>
  shtSystem(configurationOf(instance), parametersOf(instance));

export function shtModel(
  instance: Instance,
  { refinement = refinementOf(instance), separate = false }: ShtModelOptions = {},
): ShtModel {
  const { name, said, without } = instance;
  const resends = !without.some(({ actions }) => actions.includes(resend.name));
  return new SystemModel(withoutActions(refinement, without), {
    name: `sht, ${name}`,
    strangers: said,
    clockReadings: CLOCK_READINGS,
    ...(!resends && { normal: withoutNotes }),
    ghost: 'behaviour',
    separate,
    showState: (s) => showPlaces(s.states()),
  });
}

/** What only matters to a host that sends messages again. */
const withoutNotes = (h: Host): Host =>
  h.noted.size === 0 ? h : { ...h, noted: new Map<string, number>() };

// States and steps of a hash table, for a reader.

const showTable = (table: Host['table']): string =>
  [...table].map(([key, value]) => `${key}: ${JSON.stringify(value)}`).join(', ');

/** Such as `a [1,∞) {1: "x"} orders [1,2)→b; a→b [−∞,1) {0: "y"}; b`. */
export function showPlaces(hosts: readonly Host[]): string {
  const shown = hosts.map((h) => {
    const { me } = h.constants;
    const waiting = waitingAt(h);
    const orders = h.orders.map(({ range, recipient }) => `${showRange(range)}→${recipient}`);
    return [
      me,
      ...rangesOf(h.delegationMap, me).map(showRange),
      ...(h.table.size > 0 ? [`{${showTable(h.table)}}`] : []),
      ...(waiting ? [`adopts ${showRange(waiting.range)} {${showTable(waiting.table)}}`] : []),
      ...(h.received && !waiting
        ? [`has ${h.received.msg.content.type} of ${h.received.src}`]
        : []),
      ...(orders.length > 0 ? [`orders ${orders.join(' ')}`] : []),
    ].join(' ');
  });
  const onTheWay = hosts.flatMap((from) =>
    hosts.flatMap((to) =>
      inFlight(from, to).map(
        ({ range, table }) =>
          `${from.constants.me}→${to.constants.me} ${showRange(range)} {${showTable(table)}}`,
      ),
    ),
  );
  return [...shown, ...onTheWay].join('; ');
}
