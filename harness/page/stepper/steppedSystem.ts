/** # The interface between a system and the interactive stepper */
import type { Packet } from '../../../spec/framework/environment.ts';
import type { Source } from '../../campaign/counterexamples/sourceLocation.ts';
import type { HostsView, ViewedStep } from '../../explorer/engine/hostsView.ts';
import type { Model, Visit } from '../../explorer/engine/model.ts';

/** Selects the correct protocol. */
export const NO_MUTATION = '';

/** The name under which the reader selects the number of hosts. */
export const HOST_COUNT = 'number of hosts';

/** One field of a host's state. */
export interface HostLine {
  readonly field: string;
  /** The field's name if there is a `value`, and otherwise a sentence without its subject: "has promised ballot 2". */
  readonly text: string;
  readonly value?: string;
}

/** A model of hosts in which steps are never merged. */
export interface SteppableModel<State, Label> extends Model<State, Label> {
  readonly hosts: HostsView<State, Label>;
}

/** A system in one configuration. */
export interface SteppedInstance<State = unknown, Label = unknown> {
  readonly model: SteppableModel<State, Label>;
  /** The names of the model's initial states, if it has several. */
  readonly initialNames?: readonly string[];
  readonly clients?: readonly string[];
  /** Visits the step in which a client sends any packet. */
  send?(state: State, packet: Packet<unknown>, visit: Visit<State, Label>): void;
  /** The parts of a description that steps by hand do not reach, each as a noun phrase. */
  readonly notChecked?: readonly string[];
  /** True if the network has guarantees for the packet. It is then never duplicated, and lost only by a step. */
  isGuaranteed?(packet: Packet<unknown>): boolean;
  /** The packet that a step of the network loses. */
  lostBy?(label: Label): Packet<unknown> | undefined;
  /** True while time has passed for some hosts only. */
  isWithinTick?(state: State): boolean;
  /** The state of a host, in a few short lines. */
  formatHost(state: unknown): readonly HostLine[];
  /** Labels a step. If `undefined`, the action's name is used. */
  formatAction(step: ViewedStep): string | undefined;
}

/** The selected value of each setting. The default is the first. */
export type SelectedSettings = Readonly<Record<string, string>>;

export interface SteppedSystem {
  readonly name: string;
  /** The mutations that the reader can select. One that breaks liveness leads to a dead end instead of a violation. */
  readonly mutations: readonly (readonly [
    name: string,
    description: string,
    breaksLiveness?: boolean,
  ])[];
  /** The other settings that the reader can select, with their values. */
  readonly settings?: Readonly<Record<string, readonly string[]>>;
  /** `rule` is the name of a mutation, or `NO_MUTATION`. */
  instance(rule: string, settings: SelectedSettings): SteppedInstance;
  /** The text shown before the specification's state. */
  readonly specificationLabel: string;
  readonly sources: readonly Source[];
}

/** Wraps a module's text, so that steps can be annotated with their source. */
export const sourceText = (path: string, text: string, isBuiltIn = true): Source => ({
  path,
  isBuiltIn,
  isOwn: true,
  lines: text.split('\n'),
});
