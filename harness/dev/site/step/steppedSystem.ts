/** # The interface between a system and the interactive stepper */
import type { Packet } from '../../../../spec/framework/environment.ts';
import type { Fingerprint } from '../../../../spec/framework/support/fingerprint.ts';
import type { Source } from '../../../campaign/counterexamples/sourceLocation.ts';
import type { HostsView } from '../../../explorer/engine/hostsView.ts';
import type { Model } from '../../../explorer/engine/model.ts';

/** Selects the correct protocol. */
export const NO_MUTATION = 'none';

/** Describes one field of a host's state, as a sentence without its subject: "has promised ballot 2". */
export interface HostLine {
  readonly field: string;
  readonly text: string;
}

/** A model of hosts in which steps are never merged. */
export interface SteppableModel<State, Label> extends Model<State, Label> {
  readonly hosts: HostsView<State, Label>;
  fingerprint(state: State): Fingerprint;
}

export interface SteppedSystem {
  readonly name: string;
  /** The mutations that the reader can select. One that breaks liveness leads to a dead end instead of a violation. */
  readonly mutations: readonly (readonly [
    name: string,
    description: string,
    breaksLiveness?: boolean,
  ])[];
  /** Builds the model. `rule` is the name of a mutation, or `NO_MUTATION`. */
  model(rule: string): SteppableModel<unknown, unknown>;
  /** The condition on the hosts' states at which the demonstration of the correct protocol stops. */
  readonly goal: (hosts: readonly unknown[]) => boolean;
  /** The text shown before the specification's state. */
  readonly specificationLabel: string;
  /** The state of a host, in a few short lines. */
  readonly formatHost: (state: unknown) => readonly HostLine[];
  /** Labels an action, given the first packet that it sends. If `undefined`, the action's name is used. */
  formatAction(action: string, sent: Packet<unknown>): string | undefined;
  readonly sources: readonly Source[];
}

/** Wraps a bundled module of this project, so that steps can be annotated with their source. */
export const sourceText = (path: string, text: string): Source => ({
  path,
  isBuiltIn: true,
  isOwn: true,
  lines: text.split('\n'),
});
