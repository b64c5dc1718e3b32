/**
 * # The explorer's model of the hash table
 *
 * The clients' messages in an instance may arrive at any time. Ghost state is not part of a model state. It follows
 * from the hosts and packets (the location of each key, the messages sent, and hence the table and the replies), except
 * for the order in which requests from different clients, or to different hosts, took effect. No invariant depends on
 * that order.
 */
import type { Host } from '../../../../protocol/sht/host.ts';
import { type Message, showRange } from '../../../../protocol/sht/messages.ts';
import { resend } from '../../../../protocol/sht/receiving.ts';
import type { SystemRefinement } from '../../../../refinement/framework/systemRefinement.ts';
import type { Ghost } from '../../../../refinement/sht/ghost.ts';
import { inFlight, rangesOf, waitingAt } from '../../../../refinement/sht/keyLocations.ts';
import { shtSystem } from '../../../../refinement/sht/service.ts';
import type { State as Service } from '../../../../spec/sht/service.ts';
import { withoutActions } from '../../../explorer/exploration.ts';
import { SystemModel } from '../../../explorer/hosts/systemModel.ts';
import type { SystemState } from '../../../explorer/hosts/systemState.ts';
import type { Transition } from '../../../explorer/hosts/transition.ts';
import { CLOCK_READINGS, configurationOf, parametersOf, type ShtInstance } from './instance.ts';

export type ShtRefinement = SystemRefinement<Host, Message, Ghost, Service>;
export type ShtModel = SystemModel<Host, Message, Ghost, Service>;
export type ShtState = SystemState<Host, Message, Ghost>;
export type ShtMove = Transition<Host, Message, Ghost>;

export interface ShtModelOptions {
  /** Defaults to the unmodified protocol. */
  readonly refinement?: ShtRefinement;
  /** Whether each stuttering step is a transition of its own, as the liveness check needs. Default: false. */
  readonly separate?: boolean;
}

export const refinementOf = (instance: ShtInstance): ShtRefinement =>
  shtSystem(configurationOf(instance), parametersOf(instance));

export function shtModel(
  instance: ShtInstance,
  { refinement = refinementOf(instance), separate = false }: ShtModelOptions = {},
): ShtModel {
  const { name, said: inputs, without } = instance;
  const resends = !without.some(({ actions }) => actions.includes(resend.name));
  return new SystemModel(withoutActions(refinement, without), {
    name: `sht, ${name}`,
    // The model treats clients as strangers: their packets may arrive at any time.
    strangers: inputs,
    clockReadings: CLOCK_READINGS,
    ...(!resends && { normal: withoutResendState }),
    ghost: 'behaviour',
    separate,
    showState: (s) => showKeyLocations(s.states()),
  });
}

/** Clears the state that matters only for resending. */
const withoutResendState = (h: Host): Host =>
  h.noted.size === 0 ? h : { ...h, noted: new Map<string, number>() };

const showTable = (table: Host['table']): string =>
  [...table].map(([key, value]) => `${key}: ${JSON.stringify(value)}`).join(', ');

/** Formats where the keys are, such as `a [1,∞) {1: "x"} orders [1,2)→b; a→b [−∞,1) {0: "y"}; b`. */
export function showKeyLocations(hosts: readonly Host[]): string {
  const hostSummaries = hosts.map((h) => {
    const { me } = h.constants;
    const pending = waitingAt(h);
    const orders = h.orders.map(({ range, recipient }) => `${showRange(range)}→${recipient}`);
    return [
      me,
      ...rangesOf(h.delegationMap, me).map(showRange),
      ...(h.table.size > 0 ? [`{${showTable(h.table)}}`] : []),
      ...(pending ? [`adopts ${showRange(pending.range)} {${showTable(pending.table)}}`] : []),
      ...(h.received && !pending
        ? [`has ${h.received.msg.content.type} of ${h.received.src}`]
        : []),
      ...(orders.length > 0 ? [`orders ${orders.join(' ')}`] : []),
    ].join(' ');
  });
  const delegations = hosts.flatMap((from) =>
    hosts.flatMap((to) =>
      inFlight(from, to).map(
        ({ range, table }) =>
          `${from.constants.me}→${to.constants.me} ${showRange(range)} {${showTable(table)}}`,
      ),
    ),
  );
  return [...hostSummaries, ...delegations].join('; ');
}
