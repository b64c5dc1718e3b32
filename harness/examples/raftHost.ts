/**
 * An implementation of Raft: the class below keeps its own state and sends real bytes. Each step is checked against
 * the description in `raft.ts`, with which it shares only the messages. The description's `durable` fields are
 * on disk before a message is sent, and are passed to the constructor after a crash.
 *
 *     npx ironfleet campaign harness/examples/raftHost.ts
 */
import type { MessageOf, Place, RunningHost, World } from 'ironfleet/harness';
import { decode, defineSystem, encode } from 'ironfleet/harness';
import raft, { type Entry, MOST, type State } from './raft.ts';

const { messages } = raft.description;
type Message = MessageOf<typeof messages>;

export class RaftHost implements RunningHost {
  term = 0;
  votedFor: string | undefined = undefined;
  log: Entry[] = [];
  role: State['role'] = 'follower';
  votes = new Set<string>();
  match = new Map<string, number>();
  commit = 0;
  readonly #context: Place;

  constructor(context: Place, durable: Partial<State> = {}) {
    this.#context = context;
    this.term = durable.term ?? 0;
    this.votedFor = durable.votedFor;
    this.log = [...(durable.log ?? [])];
  }

  start(world: World): void {
    this.#resetElectionTimer(world);
  }

  timer(name: string, world: World): void {
    if (name === 'election') this.#startElection(world);
    else this.#replicate(world);
  }

  receive(from: string, bytes: Uint8Array, world: World): void {
    const message = decode(messages, bytes);
    switch (message?.type) {
      case 'command':
        this.#command(from, message.id, world);
        break;
      case 'requestVote':
        this.#requestVote(from, message, world);
        break;
      case 'vote':
        if (message.term === this.term && this.role === 'candidate') this.#vote(from, world);
        break;
      case 'append':
        this.#append(from, message, world);
        break;
      case 'appended':
        if (message.term === this.term && this.role === 'leader')
          this.#appended(from, message.length, world);
    }
  }

  #resetElectionTimer(world: World): void {
    world.set('election', [500, 1000]);
  }

  #startElection(world: World): void {
    this.#resetElectionTimer(world);
    if (this.role === 'leader') return;
    this.#enterTerm(this.term + 1);
    this.role = 'candidate';
    this.votedFor = this.#context.me;
    this.votes = new Set([this.#context.me]);
    const { term, log } = this;
    const request = {
      type: 'requestVote',
      term,
      length: log.length,
      lastTerm: this.#termAt(log.length),
    } as const;
    for (const host of this.#context.others) this.#send(world, host, request);
  }

  #enterTerm(term: number): void {
    if (term <= this.term) return;
    this.term = term;
    this.role = 'follower';
    this.votedFor = undefined;
  }

  #requestVote(from: string, message: Message & { type: 'requestVote' }, world: World): void {
    const { term, length, lastTerm } = message;
    this.#enterTerm(term);
    const mine = this.#termAt(this.log.length);
    const isOlder = lastTerm < mine || (lastTerm === mine && length < this.log.length);
    if (term < this.term || isOlder || (this.votedFor ?? from) !== from) return;
    this.votedFor = from;
    this.#resetElectionTimer(world);
    this.#send(world, from, { type: 'vote', term });
  }

  #vote(from: string, world: World): void {
    this.votes.add(from);
    if (2 * this.votes.size <= this.#context.hosts.length) return;
    this.role = 'leader';
    this.match.clear();
    this.log.push({ term: this.term, id: 0 });
    world.set('heartbeat', 0);
  }

  #command(client: string, id: number, world: World): void {
    if (this.role !== 'leader') return;
    const i = this.log.findIndex((entry) => entry.client === client && entry.id === id);
    if (i < 0) this.log.push({ term: this.term, client, id });
    else if (i < this.commit) this.#answer(i, world);
  }

  #replicate(world: World): void {
    if (this.role !== 'leader') return;
    world.set('heartbeat', 100);
    const { term, log, commit } = this;
    for (const host of this.#context.others) {
      const prev = this.match.get(host) ?? 0;
      const prevTerm = this.#termAt(prev);
      this.#send(world, host, {
        type: 'append',
        term,
        prev,
        prevTerm,
        entries: log.slice(prev, prev + MOST),
        commit,
      });
    }
  }

  #append(from: string, message: Message & { type: 'append' }, world: World): void {
    const { term, prev, prevTerm, entries, commit } = message;
    if (term < this.term || this.#termAt(prev) !== prevTerm) return;
    this.#enterTerm(term);
    this.role = 'follower';
    this.#resetElectionTimer(world);
    const diff = entries.findIndex((entry, i) => this.#termAt(prev + i + 1) !== entry.term);
    if (diff >= 0) this.log.splice(prev + diff, Number.POSITIVE_INFINITY, ...entries.slice(diff));
    const length = prev + entries.length;
    this.commit = Math.max(this.commit, Math.min(commit, length));
    this.#send(world, from, { type: 'appended', term, length });
  }

  #appended(from: string, length: number, world: World): void {
    if (length < this.log.length) world.set('heartbeat', 0);
    this.match.set(from, Math.max(length, this.match.get(from) ?? 0));
    const lengths = [this.log.length, ...this.match.values()].sort((a, b) => b - a);
    const replicated = lengths[Math.floor(this.#context.hosts.length / 2)] ?? 0;
    if (this.#termAt(replicated) !== this.term) return;
    while (this.commit < replicated) this.#answer(this.commit++, world);
  }

  #answer(i: number, world: World): void {
    const { client, id } = this.log[i] ?? {};
    if (client === undefined || id === undefined) return;
    const position = this.log.slice(0, i + 1).filter((entry) => entry.client !== undefined).length;
    this.#send(world, client, { type: 'answer', id, position });
  }

  #termAt(length: number): number {
    return this.log[length - 1]?.term ?? 0;
  }

  #send(world: World, to: string, message: Message): void {
    world.send(to, encode(messages, message));
  }
}

export default defineSystem({
  ...raft.description,
  implementation: {
    create: (context, durable) => new RaftHost(context, durable),
    state: ({ term, votedFor, log, role, votes, match, commit }) => ({
      term,
      votedFor,
      log,
      role,
      votes,
      match,
      commit,
    }),
  },
});
