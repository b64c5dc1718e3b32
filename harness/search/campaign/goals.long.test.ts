import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { Message } from '../../../protocol/rsl/messages.ts';
import type { Replica } from '../../../protocol/rsl/replica.ts';
import { serviceNamed } from '../../released/builtIn.ts';
import * as lock from '../../services/lock/hosts.ts';
import type { RslConfig } from '../../services/rsl/configuration.ts';
import * as rsl from '../../services/rsl/goals.ts';
import { rslProtocol } from '../../services/rsl/hosts.ts';
import type { ShtConfig } from '../../services/sht/configuration.ts';
import * as sht from '../../services/sht/goals.ts';
import { shtProtocol } from '../../services/sht/hosts.ts';
import type { AnyChange } from '../../simulation/changes.ts';
import { type Behaviours, type Outcome, protocolBehavioursOf } from './behaviour.ts';
import { avoiding, type Goals, type Taken } from './goals.ts';
import type { CampaignOptions, TestCase } from './services.ts';

interface Subject {
  readonly name: string;
  readonly goalsOf: (config: unknown) => Goals<never, never, never>;
  readonly protocolOf: (config: never) => Parameters<typeof protocolBehavioursOf>[0];
  /** Where to look for the goals: all of them must be met within some behaviours of each. */
  readonly options: readonly CampaignOptions[];
}

const always = (): boolean => true;

/** Of a goal that is about one action, what it takes to miss it. */
const without = (goal: string) => ({
  [goal.replace(' changed what a restart keeps', '')]: always,
});

/** Whether an operation is proposed before the one before it is executed. */
const isAhead = ({ before: { proposer, executor } }: Taken<Replica, Message>): boolean =>
  proposer.nextOperation > executor.operationsComplete;

const neverRestarting: AnyChange = ({ restart: _, ...protocol }) => protocol;

/** How hosts avoid goals of which a single step does not tell whether it meets them. */
const OTHERWISE: Readonly<Record<string, AnyChange>> = {
  'several operations took effect in one step': avoiding({
    proposeBatch: isAhead,
    proposeVoted: isAhead,
    fillGap: isAhead,
  }) as AnyChange,
  'a replica that had started again came to lead': neverRestarting,
  restart: neverRestarting,
  'a client was sent away while the key was on its way': avoiding({
    redirect: always,
    serve: always,
  }),
  'a key was served where it had come to before the rest of its range': avoiding({
    delegate: always,
  }),
  'two delegations passed each other': avoiding({ shard: always, delegate: always }),
  'a host started again before it had processed a message': neverRestarting,
  'a host started again while keys were on their way from it': neverRestarting,
};

const SUBJECTS: readonly Subject[] = [
  {
    name: 'lock',
    protocolOf: lock.lockProtocol,
    goalsOf: (config) => lock.goalsOf(config as lock.LockConfig),
    options: [{}],
  },
  {
    name: 'rsl',
    protocolOf: rslProtocol,
    goalsOf: (config) => rsl.goalsOf(config as RslConfig),
    options: [
      {},
      { settings: { batch: 16, batchDelay: 0, window: 7, clients: 6, viewTimeout: 25 } },
      { settings: { members: true } },
      { settings: { clients: 16, viewTimeout: 1_000 } },
    ],
  },
  {
    name: 'sht',
    protocolOf: shtProtocol,
    goalsOf: (config) => sht.goalsOf(config as ShtConfig),
    options: [
      {},
      { settings: { storeBytes: 150, delegationKeys: 1 } },
      { hosts: 4, settings: { delegationKeys: 1, underWay: 1, orders: 4, keys: 24 } },
    ],
  },
];

const RUNS = 200;
const STEPS = 400;

/** Whether a behaviour has met each goal, those among them that an action is taken. */
const goalsIn = ({ sometimes, seen }: Outcome): Readonly<Record<string, boolean>> => ({
  ...Object.fromEntries(Object.entries(seen.actions).map(([name, count]) => [name, count > 0])),
  ...sometimes,
});

/** They end with their faults: hosts that avoid a goal may make no progress, and it takes long to wait for that. */
function behavioursOf({ protocolOf }: Subject, config: unknown): Behaviours {
  const { expect: _, ...withoutLiveness } = protocolOf(config as never);
  return protocolBehavioursOf(withoutLiveness);
}

/** For each goal the first behaviour found that meets it; nothing where none does. */
function firstMet(subject: Subject): ReadonlyMap<string, TestCase<unknown> | undefined> {
  const { name, options, goalsOf } = subject;
  const service = serviceNamed(name, 'protocol');
  const samples = options.map((each) =>
    fc.sample(service.shapes({ steps: STEPS, ...each }), { seed: 1, numRuns: RUNS }),
  );
  // The options take turns, because some goals are met soon with one of them and hardly ever with the others.
  const shapes = Array.from({ length: RUNS }, (_, run) => samples.map((all) => all[run])).flat();
  const possibleIn = ({ config }: TestCase<unknown>): readonly string[] =>
    Object.entries(goalsOf(config)).flatMap(([goal, steps]) => (steps === false ? [] : [goal]));
  const listed = new Set(shapes.flatMap(possibleIn));
  const met = new Map<string, TestCase<unknown> | undefined>(
    [...listed].map((goal) => [goal, undefined]),
  );
  for (const shape of shapes) {
    const possible = possibleIn(shape);
    const mayMeet = (goal: string) => !listed.has(goal) || possible.includes(goal);
    if (![...met].some(([goal, first]) => first === undefined && mayMeet(goal))) continue;
    const outcome = behavioursOf(subject, shape.config).run(shape.plan);
    for (const [goal, isMet] of Object.entries(goalsIn(outcome))) {
      if (met.get(goal) === undefined) met.set(goal, isMet ? shape : undefined);
    }
  }
  return met;
}

describe.each(SUBJECTS)('every coverage goal of $name', (subject) => {
  test('has a mutant under which it is not met', () => {
    const met = firstMet(subject);
    const blind = [...met].filter(([goal, shape]) => {
      if (shape === undefined) return true;
      const { config, plan } = shape;
      const steps = subject.goalsOf(config)[goal] || without(goal);
      const { changed } = behavioursOf(subject, config);
      const other = changed?.(OTHERWISE[goal] ?? avoiding(steps));
      return other === undefined || goalsIn(other.run(plan))[goal];
    });
    expect(blind.map(([goal]) => goal)).toEqual([]);
  });
});
