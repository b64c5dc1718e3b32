/** # Paxos in the interactive stepper */

import example from '../../../examples/paxos.ts';
import paxosSource from '../../../examples/paxos.ts?raw';
import type { CompiledSystem } from '../../../models/compile/compiledSystem.ts';
import { describedSystem } from '../../../page/stepper/describedSystem.ts';
import {
  type HostLine,
  type SteppedSystem,
  sourceText,
} from '../../../page/stepper/steppedSystem.ts';

const HOSTS = ['A', 'B', 'C'];

interface State {
  readonly promised: number;
  readonly votes: readonly { readonly ballot: number; readonly value: string }[];
  readonly leads: number;
  readonly promises: ReadonlyMap<string, unknown>;
}

const stateOf = (host: unknown): State => (host as { readonly state: State }).state;

function formatHost(host: unknown): readonly HostLine[] {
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
}

const sources = [sourceText('harness/examples/paxos.ts', paxosSource)];
const described = describedSystem(example.compiled as CompiledSystem, sources, HOSTS);

/** The stepper of `ironfleet page`, with sentences instead of fields. */
export const paxos: SteppedSystem = {
  ...described,
  instance(rule, settings) {
    const instance = described.instance(rule, settings);
    const { model } = instance;
    const { protocol } = model.hosts;
    const describe = (message: unknown): string =>
      protocol.describe(message).replace('votedIn 0, votedFor "nothing"', 'no vote yet');
    return {
      ...instance,
      model: { ...model, hosts: { ...model.hosts, protocol: { ...protocol, describe } } },
      formatHost,
      formatAction({ action, sends: [sent] }) {
        const { ballot, value } = Object(sent?.msg);
        return { lead: `lead ballot ${ballot}`, propose: `propose ${value}` }[action];
      },
    };
  },
  specificationLabel: 'values chosen: ',
};
