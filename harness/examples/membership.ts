/**
 * Changing the membership of a running replicated service, and why each part of the rule is needed.
 *
 *     npx ironfleet explore harness/examples/membership.ts                       the right rule
 *     npx ironfleet explore harness/examples/membership.ts --wrong past-window   a wrong one, and what it leads to
 *
 * The rule is explained in `harness/explorer/models/membership.ts`. Each wrong rule overrides one of its methods, and is
 * explored in a minimal instance that has a counterexample.
 *
 * Replicas are letters: `members: 'abc'` is a set, and `leaders: 'aba'` lists the leader of each ballot. An operation
 * of the log is a request, or a change to the members that it names, which takes effect `window` operations later.
 */
import { UsageError } from '../../impl/support/usageError.ts';
import type { Visit } from '../explorer/engine/model.ts';
import type { ExploredInstance } from '../explorer/exploration.ts';
import {
  type Acceptors,
  isQuorum,
  type LogPrefix,
  type MemberConfiguration,
  type MembershipInstance,
  MembershipModel,
  type Replicas,
} from '../explorer/models/membership.ts';
import { type Logs, Truncation } from '../explorer/models/truncation.ts';
import type { System } from '../models/system.ts';

const REQUEST = { values: ['request'] } as const;

const HANDOVER: MembershipInstance = {
  members: 'a',
  window: 1,
  leaders: 'ab',
  operations: [{ values: ['b', 'request'], voters: 'a' }, REQUEST],
};
const THREE_BALLOTS: MembershipInstance = { ...HANDOVER, leaders: 'aba' };
const PIPELINED: MembershipInstance = {
  ...HANDOVER,
  window: 2,
  operations: [{ values: ['b'] }, REQUEST, REQUEST],
};
const TWO_CHANGES: MembershipInstance = {
  ...PIPELINED,
  operations: [{ values: ['b'] }, { values: ['a'] }, REQUEST],
};
/** A quorum of the old members and one of the new, such as ab and cd, may have no acceptor in common. */
const REPLACEMENT: MembershipInstance = {
  members: 'abc',
  window: 1,
  leaders: 'ad',
  operations: [{ values: ['bcd', 'request'], voters: 'abc' }, REQUEST],
};
const NO_CHANGE: MembershipInstance = {
  members: 'abc',
  window: 1,
  leaders: 'ab',
  operations: [REQUEST],
};

/** For `Truncation`, the model of discarding old log entries: the members from each operation on. */
const REPLACED = [
  { from: 0, members: 'abc' },
  { from: 1, members: 'bcd' },
];
const MOVED = [
  { from: 0, members: 'ab' },
  { from: 1, members: 'cd' },
];

/** The right rule, in all instances. */
export const RIGHT: Readonly<Record<string, MembershipModel | Truncation>> = {
  'three replicas, no change': new MembershipModel(NO_CHANGE),
  'one replica hands over to another': new MembershipModel(HANDOVER),
  'the same, and a third ballot': new MembershipModel(THREE_BALLOTS),
  'the same, two operations at a time': new MembershipModel(PIPELINED),
  'two changes in a row': new MembershipModel(TWO_CHANGES),
  'one of three replicas is replaced': new MembershipModel(REPLACEMENT),
  'logs are truncated, one of three replicas is replaced': new Truncation(REPLACED, 2),
  'logs are truncated, all replicas are replaced': new Truncation(MOVED, 2),
};

class OldQuorum extends MembershipModel {
  override isPromised(acceptors: Replicas, operation: number, history: LogPrefix): boolean {
    return super.isPromised(acceptors, Math.min(operation, history.length), history);
  }
}

class TooEarly extends MembershipModel {
  override configurations(history: LogPrefix): readonly MemberConfiguration[] {
    const [first, ...changes] = super.configurations(history);
    const early = changes.map(({ from, members }) => ({
      from: from - this.instance.window + 1,
      members,
    }));
    return first === undefined ? early : [first, ...early];
  }
}

class WhenProposed extends MembershipModel {
  override knownTo(ballot: number, s: Acceptors): readonly LogPrefix[] {
    const proposals = s.proposals[ballot] ?? [];
    return super.knownTo(ballot, s).map((history) => {
      const end = proposals.indexOf(undefined, history.length);
      const proposed = proposals.slice(history.length, end < 0 ? undefined : end);
      return [...history, ...proposed.flatMap((proposal) => proposal?.value ?? [])];
    });
  }
}

class OwnFile extends MembershipModel {
  override isPromised(acceptors: Replicas, operation: number, history: LogPrefix): boolean {
    const isNew = history.length === 0 && isQuorum(acceptors, 'b');
    return isNew || super.isPromised(acceptors, operation, history);
  }
}

class NewestQuorum extends MembershipModel {
  override isPromised(acceptors: Replicas, _operation: number, history: LogPrefix): boolean {
    return super.isPromised(acceptors, Number.POSITIVE_INFINITY, history);
  }
}

class FormerVoters extends MembershipModel {
  override isChosen(voters: Replicas, history: LogPrefix): boolean {
    const operation = history.length;
    const ever = this.configurations(history).filter(({ from }) => from <= operation);
    const counted = [...voters].filter((name) =>
      ever.some(({ members }) => members.includes(name)),
    );
    return 2 * counted.length > this.membersAt(operation, history).length;
  }
}

class OverlappingChanges extends MembershipModel {
  override configurations(history: LogPrefix): readonly MemberConfiguration[] {
    const last = history.findLastIndex((value) => typeof value === 'string');
    const isReplaced = (operation: number): boolean =>
      operation < last && last < operation + this.instance.window;
    return super.configurations(history.map((value, i) => (isReplaced(i) ? 0 : value)));
  }
}

class PastWindow extends MembershipModel {
  override mayPropose(): boolean {
    return true;
  }
}

class LostDisk extends MembershipModel {
  override successors(s: Acceptors, visit: Visit<Acceptors, string>): void {
    super.successors(s, visit);
    for (const name of s.promised.keys()) {
      visit(`${name}: lose promises`, { ...s, promised: new Map(s.promised).set(name, 0) });
    }
  }
}

class TruncatedByOld extends Truncation {
  override mayTruncate(operation: number, logs: Logs): boolean {
    return this.hasExecuted(this.membersAt(operation - 1), operation, logs);
  }
}

class LeftTooSoon extends Truncation {
  override mayLeave(from: number, logs: Logs): boolean {
    return [...logs.values()].some(({ executed }) => executed >= from);
  }
}

/** The wrong rules, each with its description and model. */
export const WRONG: Readonly<
  Record<string, readonly [about: string, MembershipModel | Truncation]>
> = {
  'old-quorum': [
    'a leader asks the members at the operation that it executes next for promises',
    new OldQuorum(PIPELINED),
  ],
  'too-early': ['a change counts from the next operation on', new TooEarly(PIPELINED)],
  'when-proposed': [
    'a leader counts by changes that it has proposed, chosen or not',
    new WhenProposed(THREE_BALLOTS),
  ],
  'own-file': [
    'a new replica leads before it has the state, by its own service file',
    new OwnFile(HANDOVER),
  ],
  'newest-quorum': ['the newest members promise for the whole log', new NewestQuorum(HANDOVER)],
  'former-voters': ['votes of former members are counted', new FormerVoters(HANDOVER)],
  'two-at-once': [
    'a second change takes the place of one that does not count yet',
    new OverlappingChanges(TWO_CHANGES),
  ],
  'past-window': ['a leader proposes before it can know the members', new PastWindow(HANDOVER)],
  'lost-disk': ['a replica comes back without its promises', new LostDisk(NO_CHANGE)],
  'truncated-by-old': [
    'the members before an operation say whether logs are truncated there',
    new TruncatedByOld(REPLACED, 2),
  ],
  'left-too-soon': [
    'former members are switched off as soon as one replica knows of the change',
    new LeftTooSoon(MOVED, 2),
  ],
};

const instance = (name: string, about: string[], model: MembershipModel | Truncation) => {
  const explored: ExploredInstance<unknown, unknown> = {
    name,
    about,
    without: [],
    json: { instance: name },
    model: () => model,
  };
  return explored;
};

const system: System = {
  name: 'membership',
  about: 'the members of a replicated service are changed',
  campaigns: [],
  exploration: async () => ({
    settings: { wrong: { takes: 'name', about: 'explore one of the wrong rules' } },
    help: [
      'Wrong rules:',
      ...Object.entries(WRONG).map(([name, [about]]) => `  ${name.padEnd(16)}  ${about}`),
    ].join('\n'),
    instances({ wrong }) {
      if (wrong === undefined) {
        return Object.entries(RIGHT).map(([name, model]) => instance(name, [], model));
      }
      const rule = WRONG[String(wrong)];
      if (rule !== undefined) return [instance(String(wrong), [rule[0]], rule[1])];
      const names = Object.keys(WRONG).join(', ');
      throw new UsageError(`There is no wrong rule "${wrong}"; give one of ${names}`);
    },
  }),
};

export default system;
