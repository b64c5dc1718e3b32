/** # A served system that changes one entry of a durable field in each step, and prints what a step costs */
import type { World } from '../../../impl/framework/runningHost.ts';
import { defineSystem } from '../../models/defineSystem.ts';

interface Workload {
  readonly data: unknown;
  change(step: number): void;
}

const workload = <Data>(data: Data, change: (data: Data, step: number) => void): Workload => ({
  data,
  change: (step) => change(data, step),
});

const mutable = (version: number) => ({ promised: version, value: { version, text: 'x' } });
const frozen = (version: number) =>
  Object.freeze({ promised: version, value: Object.freeze({ version, text: 'x' }) });

const frozenEntries = (keys: readonly string[]) => keys.map((key) => [key, frozen(0)] as const);

export const WORKLOADS: Readonly<Record<string, (keys: readonly string[]) => Workload>> = {
  'Map of frozen records': (keys) =>
    workload(new Map(frozenEntries(keys)), (map, step) => map.set('key1', frozen(step))),
  'array of frozen records': (keys) =>
    workload(
      keys.map(() => frozen(0)),
      (list, step) => list.splice(1, 1, frozen(step)),
    ),
  'Set of strings': (keys) =>
    workload(new Set(keys), (set, step) => set.add(`new${step}`).delete(`new${step - 1}`)),
  'object of frozen records': (keys) =>
    workload(Object.fromEntries(frozenEntries(keys)), (record, step) => {
      record['key1'] = frozen(step);
    }),
  'Map of nested mutable records': (keys) =>
    workload(new Map(keys.map((key) => [key, mutable(0)])), (map, step) => {
      (map.get('key1') as ReturnType<typeof mutable>).value.version = step;
    }),
};

export interface StepPlan {
  readonly name: string;
  readonly size: number;
  /** As many steps warm the server up as are measured. */
  readonly steps: number;
}

export const steppingSystem = ({ name, size, steps }: StepPlan) =>
  defineSystem({
    name: 'stepping',
    hosts: 1,
    messages: {},
    initial: () => ({ data: undefined as unknown }),
    timers: { tick() {} },
    durable: ['data'],
    invariants: { 'there is one host': ({ hosts }) => hosts.length === 1 },
    implementation: {
      create() {
        const keys = Array.from({ length: size }, (_, index) => `key${index}`);
        const createWorkload = WORKLOADS[name];
        if (createWorkload === undefined) throw new RangeError(`there is no workload ${name}`);
        const { data, change } = createWorkload(keys);
        let step = 0;
        let before: NodeJS.CpuUsage | undefined;
        return {
          data,
          receive() {},
          start: (world: World) => world.set('tick', 1),
          timer(_: string, world: World) {
            change(++step);
            if (step === steps) before = process.cpuUsage();
            if (step < 2 * steps) return world.set('tick', 1);
            const { user, system } = process.cpuUsage(before);
            process.stdout.write(`${Math.round((user + system) / steps)} microseconds\n`);
          },
        };
      },
      state: ({ data }) => ({ data }),
    },
  });
