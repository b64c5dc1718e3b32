/**
 * A test system with an implementation. A host is down from each start until it has booted. The invariant, that at most
 * one is down, holds only if the failure model allows a crash only while `OTHERS_ARE_UP`.
 */
import type { RunningHost, World } from '../../../../impl/framework/runningHost.ts';
import { defineSystem } from '../../../models/defineSystem.ts';
import type { AnyDescription } from '../../../models/describe/description.ts';

interface State {
  readonly boots: number;
  readonly isUp: boolean;
}

type Hosts = readonly { readonly name: string; readonly state: State }[];

export const OTHERS_ARE_UP = {
  'all others are up': ({ name }: Hosts[number], { hosts }: { readonly hosts: Hosts }) =>
    hosts.every((other) => other.name === name || other.state.isUp),
};

const BOOT_MS = 50;

class RebootingHost implements RunningHost {
  boots: number;
  isUp = false;

  constructor(boots: number) {
    this.boots = boots;
  }

  receive(): void {}

  act(world: World): string | undefined {
    if (world.now() < this.wakeAt()) return undefined;
    this.boots++;
    this.isUp = true;
    return 'boot';
  }

  wakeAt(): number {
    return this.isUp ? Number.POSITIVE_INFINITY : BOOT_MS;
  }
}

export const rebooting = (parts: Partial<AnyDescription> = {}) =>
  defineSystem({
    name: 'rebooting',
    hosts: 2,
    messages: {},
    initial: (): State => ({ boots: 0, isUp: false }),
    durable: ['boots'],
    actions: {
      boot: {
        after: BOOT_MS,
        do({ state, update }) {
          if (!state.isUp) update({ boots: state.boots + 1, isUp: true });
        },
      },
    },
    invariants: {
      'at most one is down': ({ hosts }) =>
        hosts.every((one) =>
          hosts.every(
            (other) =>
              one === other || [one, other].some(({ state }) => state.isUp || state.boots === 0),
          ),
        ),
    },
    packetInvariants: {},
    implementation: {
      create: (_, recovered) => new RebootingHost(recovered?.boots ?? 0),
      state: ({ boots, isUp }) => ({ boots, isUp }),
    },
    ...(parts as object),
  });
