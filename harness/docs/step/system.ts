/** # What a page needs to know of a system to let a reader step it */
import type { Packet } from '../../../spec/framework/environment.ts';
import type { Source } from '../../search/campaign/sourceLocation.ts';
import type { HostsModel } from './stepper.ts';

/** Stands for the right rules. */
export const RIGHT = 'none';

/** What a host has in a field of its state, as the end of a sentence about it: "has promised ballot 2". */
export interface HostLine {
  readonly field: string;
  readonly text: string;
}

export interface SteppedSystem {
  readonly name: string;
  /** Wrong rules: the name of each, what it says, and whether nothing is refused, but the system can stop. */
  readonly wrong: readonly (readonly [name: string, about: string, stops?: boolean])[];
  /** With a wrong rule, or with the right ones. */
  model(rule: string): HostsModel<unknown, unknown>;
  /** What a reader is shown where nothing is wrong: something that comes about in some states of the hosts. */
  readonly goal: (hosts: readonly unknown[]) => boolean;
  /** What the state of the specification is about, before that state in words. */
  readonly specification: string;
  /** The state of a host, in a few short lines. */
  readonly tellHost: (state: unknown) => readonly HostLine[];
  /** What a host does, given the first packet that it sends; by default the action's name. */
  tellAction(action: string, sent: Packet<unknown>): string | undefined;
  readonly sources: readonly Source[];
}

/** A module of this project, for notes. */
export const sourceText = (path: string, text: string): Source => ({
  ...{ path, isBuiltIn: true, isOwn: true },
  lines: text.split('\n'),
});
