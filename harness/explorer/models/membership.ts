/**
 * # Membership changes
 *
 * Multi-Paxos in which the log determines the acceptors. An operation may be a membership change, which takes effect
 * `window` operations later. This is the rule of Lamport, "Paxos Made Simple" (2001), section 3.
 *
 * Why it is safe: each operation is a separate Paxos instance with fixed acceptors, determined by the operations a
 * window or more before it. Leaders and learners wait until they know those, so all use the same members. Only quorums
 * for the same operation must intersect; the old and new members may be disjoint.
 *
 * The model has no messages and no learners. An acceptor that has promised a ballot votes in no lower one, so the
 * leader may read its earlier votes at any time. A chosen value stays chosen, so a replica may know any prefix of the
 * log.
 *
 * `harness/examples/membership.ts` has instances, and mutants that each override one method.
 */
import { clause, type Verdict } from '../../../spec/framework/verdict.ts';
import type { Model, ParticipantsView, Visit } from '../engine/model.ts';

/** A set of replicas, each with a letter for its name, such as 'abc'. */
export type Replicas = string;

/** A change to the given members, or a request, identified by its leader's ballot. */
export type OperationValue = Replicas | number;

/** The first operations of the log, as they were chosen. */
export type LogPrefix = readonly OperationValue[];

/** The members from an operation on. */
export interface MemberConfiguration {
  readonly from: number;
  readonly members: Replicas;
}

export interface MembershipInstance {
  /** The initial members. */
  readonly members: Replicas;
  readonly window: number;
  /** The leader of each ballot, the lowest first. */
  readonly leaders: Replicas;
  readonly operations: readonly {
    /** The values that a leader may propose if no earlier vote constrains it. */
    readonly values: readonly (Replicas | 'request')[];
    /** Restricts voting to these acceptors, if the others are known not to be members at this operation. */
    readonly voters?: Replicas;
  }[];
}

interface Proposal {
  readonly value: OperationValue;
  readonly voters: Replicas;
}

export interface Acceptors {
  /** The highest ballot that each acceptor has promised or voted in. The lowest, 0, needs no promise. */
  readonly promised: ReadonlyMap<string, number>;
  /** Indexed by ballot, then by operation. */
  readonly proposals: readonly (readonly (Proposal | undefined)[])[];
}

export const isQuorum = (replicas: Iterable<string>, members: Replicas): boolean =>
  2 * [...replicas].filter((name) => members.includes(name)).length > members.length;

const INVARIANT = 'at most one value is chosen for each operation';

export class MembershipModel implements Model<Acceptors> {
  readonly name = 'log';
  readonly actions = ['promise', 'propose', 'vote'];
  readonly checks = [INVARIANT];
  readonly participants: ParticipantsView<Acceptors, string> = {
    statesOf: ({ promised, proposals }) =>
      Object.fromEntries(
        Array.from(promised, ([name, highest]) => {
          const shown = (isShown: (proposal: Proposal, ballot: number) => boolean) =>
            proposals.flatMap((each, ballot) =>
              each.flatMap((proposal, operation) =>
                proposal !== undefined && isShown(proposal, ballot)
                  ? [showAt(proposal.value, { ballot, operation })]
                  : [],
              ),
            );
          const proposed = shown((_, ballot) => this.instance.leaders[ballot] === name);
          const votedFor = shown(({ voters }) => voters.includes(name));
          return [name, { promised: highest, proposed, votedFor }];
        }),
      ),
    nameOf: replicaOfLabel,
  };
  readonly instance: MembershipInstance;

  constructor(instance: MembershipInstance) {
    this.instance = instance;
  }

  /** Returns all configurations that a history defines. A change is ignored while the previous one is still pending. */
  configurations(history: LogPrefix): readonly MemberConfiguration[] {
    const { members, window } = this.instance;
    const configurations = [{ from: 0, members }];
    for (const [operation, value] of history.entries()) {
      const isPending = configurations.some(({ from }) => from > operation);
      if (typeof value === 'number' || isPending) continue;
      configurations.push({ from: operation + window, members: value });
    }
    return configurations;
  }

  membersAt(operation: number, history: LogPrefix): Replicas {
    return this.configurations(history).findLast(({ from }) => from <= operation)?.members ?? '';
  }

  /** Returns the log prefixes that a ballot's leader may have executed, from which it derives the members. */
  knownTo(_ballot: number, s: Acceptors): readonly LogPrefix[] {
    const history = this.#history(s);
    return [[], ...history.map((_, last) => history.slice(0, last + 1))];
  }

  /** Whether a leader that has executed `history` knows the members at an operation. */
  mayPropose(operation: number, history: LogPrefix): boolean {
    return operation < history.length + this.instance.window;
  }

  /** Whether enough acceptors have promised, for a leader that has executed `history`. */
  isPromised(acceptors: Replicas, operation: number, history: LogPrefix): boolean {
    return isQuorum(acceptors, this.membersAt(operation, history));
  }

  /** Whether enough acceptors have voted for the operation that follows `history`. */
  isChosen(voters: Replicas, history: LogPrefix): boolean {
    return isQuorum(voters, this.membersAt(history.length, history));
  }

  initial(): Acceptors[] {
    const { members, leaders, operations } = this.instance;
    const changes = operations
      .flatMap(({ values }) => values)
      .filter((value) => value !== 'request');
    const acceptors = new Set([members, ...changes].join(''));
    return [
      {
        promised: new Map([...acceptors].map((name) => [name, 0])),
        proposals: [...leaders].map(() => operations.map(() => undefined)),
      },
    ];
  }

  successors(s: Acceptors, visit: Visit<Acceptors, string>): void {
    for (const [ballot, proposals] of s.proposals.entries()) {
      if (proposals.includes(undefined)) this.#promise(s, ballot, visit);
      for (const [operation, proposal] of proposals.entries()) {
        const slot = { ballot, operation };
        if (proposal === undefined) this.#propose(s, slot, visit);
        else this.#vote(s, slot, proposal, visit);
      }
    }
  }

  /** Labels are sentences such as `a: promise ballot 1`. */
  actionOf(label: string): string {
    return label.split(' ', 2)[1] ?? '';
  }

  /** An acceptor promises to vote in no lower ballot. */
  #promise(s: Acceptors, ballot: number, visit: Visit<Acceptors, string>): void {
    for (const [name, highest] of s.promised) {
      if (highest >= ballot) continue;
      const promised = new Map(s.promised).set(name, ballot);
      visit(`${name}: promise ballot ${ballot}`, { ...s, promised });
    }
  }

  /** A leader proposes a value that is safe according to the prefix that it knows. */
  #propose(s: Acceptors, slot: BallotSlot, visit: Visit<Acceptors, string>): void {
    const leader = this.instance.leaders[slot.ballot];
    const proposed = new Set<OperationValue>();
    for (const history of this.knownTo(slot.ballot, s)) {
      if (!this.mayPropose(slot.operation, history)) continue;
      for (const value of this.#safeValues(s, slot, history)) {
        if (proposed.has(value)) continue;
        proposed.add(value);
        const label = `${leader}: propose ${showAt(value, slot)}, having executed ${history.length}`;
        visit(label, withProposal(s, slot, { value, voters: '' }));
      }
    }
  }

  /** For each quorum that has promised: the value that it voted for in the highest ballot below, or else any. */
  *#safeValues(
    s: Acceptors,
    { ballot, operation }: BallotSlot,
    history: LogPrefix,
  ): Iterable<OperationValue> {
    const promised = [...s.promised.keys()].filter((name) => (s.promised.get(name) ?? 0) >= ballot);
    const below = s.proposals.slice(0, ballot).map((proposals) => proposals[operation]);
    const values = this.instance.operations[operation]?.values ?? [];
    for (const quorum of subsets(promised)) {
      if (!this.isPromised(quorum, operation, history)) continue;
      const last = below.findLast((each) =>
        [...quorum].some((name) => each?.voters.includes(name)),
      );
      if (last !== undefined) yield last.value;
      else yield* values.map((value) => (value === 'request' ? ballot : value));
    }
  }

  /** An acceptor votes. It need not know who the members are. */
  #vote(s: Acceptors, slot: BallotSlot, proposal: Proposal, visit: Visit<Acceptors, string>): void {
    const { value, voters } = proposal;
    const { voters: acceptors } = this.instance.operations[slot.operation] ?? {};
    for (const [name, highest] of s.promised) {
      if (highest > slot.ballot || voters.includes(name)) continue;
      if (acceptors?.includes(name) === false) continue;
      const promised = new Map(s.promised).set(name, slot.ballot);
      const newVoters = [...voters, name].sort().join('');
      visit(
        `${name}: vote for ${showAt(value, slot)}`,
        withProposal({ ...s, promised }, slot, { value, voters: newVoters }),
      );
    }
  }

  /** The values that are chosen for the operation after `history`. */
  #chosen(s: Acceptors, history: LogPrefix): ReadonlySet<OperationValue> {
    const proposals = s.proposals.flatMap((each) => each[history.length] ?? []);
    const chosen = proposals.filter(({ voters }) => this.isChosen(voters, history));
    return new Set(chosen.map(({ value }) => value));
  }

  #history(s: Acceptors, start: LogPrefix = []): LogPrefix {
    const [value] = this.#chosen(s, start);
    return value === undefined ? start : this.#history(s, [...start, value]);
  }

  showState({ proposals }: Acceptors): string {
    const operations = this.instance.operations.flatMap((_, operation) => {
      const proposed = proposals.flatMap((each) => each[operation] ?? []);
      const shown = proposed.map(({ value, voters }) =>
        voters === '' ? show(value) : `${show(value)} (votes: ${[...voters].join(', ')})`,
      );
      return shown.length === 0 ? [] : [`operation ${operation}: ${shown.join(' or ')}`];
    });
    return operations.length === 0 ? 'nothing is proposed' : operations.join('; ');
  }

  checkState(s: Acceptors): Verdict {
    const history = this.#history(s);
    return clause(
      INVARIANT,
      history.every((_, operation) => this.#chosen(s, history.slice(0, operation)).size === 1),
    );
  }
}

/** Labels begin with the replica. */
export const replicaOfLabel = (label: string): string => label.split(':', 1)[0] ?? '';

interface BallotSlot {
  readonly ballot: number;
  readonly operation: number;
}

const show = (value: OperationValue): string =>
  typeof value === 'number' ? `request ${value}` : `members ${value}`;

const showAt = (value: OperationValue, { ballot, operation }: BallotSlot): string =>
  `${show(value)} as operation ${operation} in ballot ${ballot}`;

/** Returns all subsets of the replicas. */
export const subsets = (names: readonly string[]): readonly Replicas[] =>
  Array.from({ length: 2 ** names.length }, (_, bits) =>
    names.filter((_name, index) => (bits >> index) % 2 === 1).join(''),
  );

const withProposal = (
  s: Acceptors,
  { ballot, operation }: BallotSlot,
  proposal: Proposal,
): Acceptors => ({
  ...s,
  proposals: s.proposals.with(ballot, (s.proposals[ballot] ?? []).with(operation, proposal)),
});
