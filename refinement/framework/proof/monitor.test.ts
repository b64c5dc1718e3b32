import { expect, test } from 'vitest';
import type { Host, Message } from '../../../protocol/lock/host.ts';
import { lockSystem } from '../../lock/service.ts';
import { SystemMonitor } from '../systemMonitor.ts';
import type { LayeredProof } from './layeredProof.ts';
import { ProofMonitor } from './monitor.ts';

/** Its history is the number of steps. */
type CountingProof = LayeredProof<number, Host, Message>;

const EMPTY: CountingProof = {
  record: (h) => h + 1,
  rules: {},
  lemmas: {},
  invariants: {},
  hostInvariants: {},
  packetInvariants: {},
  theorems: {},
};

const LOCK = lockSystem(['a', 'b'], { maxEpoch: 9, retryPeriod: 0, compatible: false });
const SAMPLE_EVERY = 4;

/** Checks `count` steps that change nothing, and evaluates the proof in the first `steps`. */
function follow(tables: Partial<CountingProof>, steps: number, count: number) {
  const begin = () => new ProofMonitor({ ...EMPTY, ...tables }, 0);
  const refinement = { ...LOCK, proof: { steps, begin } };
  const monitor = new SystemMonitor(refinement, SAMPLE_EVERY);
  for (let step = 0; step < count; step++) {
    monitor.act(0, 'ignore', undefined, { state: monitor.states[0] as Host, sends: [] });
  }
  return monitor;
}

const isEarly = { 'it is early': (h: number) => h < 2 };

test.each(['rules', 'steps', 'hostInvariants'])(
  '`%s` are evaluated in each of the first steps',
  (table) => {
    expect(follow({ [table]: isEarly }, 1, 9).seen.proofSteps).toBe(1);
    expect(() => follow({ [table]: isEarly }, 9, 3)).toThrow(`\`${table}\` of the proof`);
  },
);

test.each(['lemmas', 'invariants', 'theorems'])(
  '`%s` are evaluated at first, periodically, and at the end',
  (table) => {
    const violation = `\`${table}\` of the proof`;
    expect(() => follow({ [table]: { never: () => false } }, 9, 0)).toThrow(violation);
    expect(() => follow({ [table]: isEarly }, 9, SAMPLE_EVERY)).toThrow(violation);
    expect(() => follow({ [table]: isEarly }, 3, 3)).toThrow(violation);
    const monitor = follow({ [table]: isEarly }, 9, 3);
    expect(() => monitor.checkAll()).toThrow(violation);
  },
);

test('what other hosts know and what earlier packets say must stay true', () => {
  const { protocol } = LOCK;
  const [a, b] = protocol.hosts.map((me) => protocol.init(me)) as [Host, Host];
  const packet = { src: 'a', dst: 'b', msg: { type: 'transfer', epoch: 2 } } as const;
  const stepOf = (sends: (typeof packet)[]) => ({
    host: 0,
    action: 'grant',
    before: a,
    packet: undefined,
    step: { state: a, sends },
  });
  const hostInvariants = {
    'b knows that it is early': (h: number, host: Host) => host !== b || h < 2,
  };
  for (const tables of [{ hostInvariants }, { packetInvariants: isEarly }]) {
    const monitor = new ProofMonitor({ ...EMPTY, ...tables }, 0);
    expect(monitor.checkStep('a', stepOf([packet]), [packet])).toBeUndefined();
    expect(monitor.checkState([a, b])).toBeUndefined();
    expect(monitor.checkStep('a', stepOf([]), [])).toBeUndefined();
    expect(monitor.checkState([a, b])?.failed).toContain('it is early');
  }
});
