/** # Paxos in the interactive stepper */

import type { AnyMessage } from '../../../../spec/framework/support/messages.ts';
import example from '../../../examples/paxos.ts';
import paxosSource from '../../../examples/paxos.ts?raw';
import { SystemModel } from '../../../explorer/hosts/systemModel.ts';
import { DescribedProtocol } from '../../../models/describedProtocol.ts';
import type { AnyDescription } from '../../../models/description.ts';
import { NO_MUTATION, type SteppedSystem, sourceText } from './steppedSystem.ts';

const HOSTS = ['A', 'B', 'C'];

interface State {
  readonly wants: string;
  readonly promised: number;
  readonly votes: readonly { readonly ballot: number; readonly value: string }[];
  readonly leads: number;
  readonly promises: ReadonlyMap<string, unknown>;
}

const description: AnyDescription = example.description;

const stateOf = (host: unknown): State => (host as { readonly state: State }).state;

export const paxos: SteppedSystem = {
  name: 'paxos',
  mutations: Object.entries<string>(description.settings?.['wrong'] ?? {}).filter(
    ([name]) => name !== NO_MUTATION,
  ),
  model(wrong) {
    const system = new DescribedProtocol(description, HOSTS, { wrong });
    // Allow delivering messages that the host ignores, such as a ballot below its promise.
    const refinement = system.refinement({ timed: false, ignores: true });
    const { protocol } = refinement;
    const describe = (message: AnyMessage): string =>
      protocol.describe(message).replace('votedIn 0, votedFor "nothing"', 'no vote yet');
    return new SystemModel(
      { ...refinement, protocol: { ...protocol, describe } },
      { ...system.smallSystem(), separate: true },
    );
  },
  specificationLabel: 'values chosen: ',
  // A leader re-proposes another leader's value, which was chosen when it voted for it.
  goal: (hosts) =>
    hosts
      .map(stateOf)
      .some(
        ({ leads, wants, votes }) =>
          votes.length > 1
          && votes.some(({ ballot, value }) => ballot === leads && value !== wants),
      ),
  formatHost(host) {
    const { promised, votes, leads, promises } = stateOf(host);
    const promisedBy = promises.size === HOSTS.length ? 'all' : [...promises.keys()].join(', ');
    return [
      { field: 'state.promised', text: `has promised ballot ${promised}` },
      ...votes.map(({ ballot, value }) => ({
        field: 'state.votes',
        text: `has voted ${value} in ballot ${ballot}`,
      })),
      // A host that has promised a higher ballot has abandoned its own.
      ...(promised === leads && promises.size > 0
        ? [{ field: 'state.promises', text: `leads ballot ${leads}, promised by ${promisedBy}` }]
        : []),
    ];
  },
  formatAction(action, { msg }) {
    const { ballot, value } = msg as { readonly ballot: number; readonly value?: string };
    return { lead: `lead ballot ${ballot}`, propose: `propose ${value}` }[action];
  },
  sources: [sourceText('harness/examples/paxos.ts', paxosSource)],
};
