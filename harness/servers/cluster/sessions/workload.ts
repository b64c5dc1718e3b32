/**
 * # The calls of the session clients: users, transactions and subscriptions
 *
 * Clients act in rounds. In most rounds all users do the same at once, mostly at one server, so that what a server
 * merges or caches for one user could reach another. Meanwhile an administrator changes their rights. Times are in
 * milliseconds.
 */
import type { FaultKind } from '../../../programs/scenario.ts';
import { Random } from '../../../simulator/random.ts';
import { EPISODE_MS, type ServerScenario } from '../scenario.ts';
import type { ScheduledCall } from '../scheduledCall.ts';
import type { SessionAction, SessionSetup, UserChange } from './actions.ts';
import { ADMIN, LAST_KEY, PREFIXES, SERVER_PASSWORD, SESSION_KEYS, USERS } from './history.ts';
import { ActionGenerator, FOCUSES, type Focus } from './randomActions.ts';
import { afterChange, INITIAL_ACCOUNTS } from './rights.ts';

export const ROUND_MS = 200;

/** After the first episode, rounds take place at up to this many faults. */
const MAX_LATER_ROUNDS = 40;

/** The time for rounds after the last fault. Without them, a service that was down for the whole episode would answer nothing. */
const CALM_MS = 3_600;

const REPEATED_ROUNDS = 3;

export interface SessionWorkload {
  readonly kinds: readonly FaultKind[];
  /** The times of the rounds. */
  readonly times: readonly number[];
  readonly focus?: Focus;
  /** True if rounds repeat earlier ones. */
  readonly repeats?: boolean;
}

/** The times of rounds in the first episode, at some later faults, and after the last one. */
export function roundTimes(
  random: Random,
  { faults, healsAt }: ServerScenario,
  gap: number,
): readonly number[] {
  const first = Math.max(0, Math.floor((Math.min(healsAt, EPISODE_MS) - ROUND_MS - 1) / gap));
  const later = faults.map(({ at }) => at).filter((at) => at > EPISODE_MS && at < healsAt);
  return [
    ...Array.from({ length: first }, (_, index) => ROUND_MS + index * gap),
    ...later.sort((a, b) => a - b).filter(() => random.happens(MAX_LATER_ROUNDS / later.length)),
    ...Array.from({ length: CALM_MS / gap }, (_, index) => healsAt + index * ROUND_MS),
  ];
}

export function withSessions(
  random: Random,
  base: ServerScenario,
  workload: SessionWorkload,
): ServerScenario {
  const rounds = new Rounds(random, base, workload);
  const faults = [...base.faults];
  for (const at of workload.times) {
    rounds.add(at);
    // After a pause, a server reads the requests of all users in one turn.
    const length = Math.min(ROUND_MS, 2 * base.latency);
    if (workload.kinds.includes('pause') && at + length < base.healsAt && random.happens(0.3))
      faults.push({ kind: 'pause', program: `server${rounds.server + 1}`, at, for: length, by: 0 });
  }
  const calls = base.setup.earlier ? rounds.calls.map(withoutNewCommands) : rounds.calls;
  // The model of sessions does not allow for a full store.
  const { storeBytes: _, ...limits } = base.setup.limits ?? {};
  return {
    ...base,
    faults,
    setup: { ...base.setup, limits },
    calls: [...base.calls, ...calls].sort((a, b) => a.at - b.at),
  };
}

/** The commands and options that servers of the last release do not know. */
const NEW_WORDS = ['DELEX', 'DELIFEQ', 'IFEQ', 'IFNE'];

/** Replaces each such command by a read of its key. */
function withoutNewCommands(call: ScheduledCall): ScheduledCall {
  const { action } = call;
  if (action === undefined || !('commands' in action)) return call;
  const commands = action.commands.map((words) =>
    words.some((word) => NEW_WORDS.includes(word)) ? ['GET', ...words.slice(1, 2)] : words,
  );
  return { ...call, action: { ...action, commands } };
}

class Rounds {
  readonly calls: ScheduledCall[] = [];
  /** The index of the server that most Redis connections use. */
  readonly server: number;
  readonly #random: Random;
  readonly #login: SessionSetup['login'];
  readonly #focus: Focus;
  readonly #hasSlowReaders: boolean;
  /** False if the scenario restores a backup, because a restored service adds the users of its service file again. */
  readonly #mayRemoveUsers: boolean;
  /** The seeds of the rounds that are repeated, if any are. */
  readonly #seeds: readonly number[];
  #accounts = INITIAL_ACCOUNTS;
  #rounds = 0;
  #values = 0;

  constructor(
    random: Random,
    { setup, calls }: ServerScenario,
    { focus = random.pick<Focus>(FOCUSES), repeats }: SessionWorkload,
  ) {
    const { limits = {}, sessions } = setup;
    const login = sessions?.login ?? 'none';
    this.#random = random;
    this.#login = login;
    this.server = random.below(setup.servers);
    this.#focus = focus;
    this.#hasSlowReaders = 'backlog' in limits || 'unsentBytes' in limits;
    this.#mayRemoveUsers = !calls.some(({ op }) => op === 'restore');
    this.#seeds = repeats
      ? Array.from({ length: REPEATED_ROUNDS }, () => random.below(2 ** 30))
      : [];
    for (const name of login === 'users' ? USERS : []) {
      this.#setUp(0, name);
      if (focus === 'switch' || random.happens(0.4)) this.#grant(0, name);
    }
    for (const key of focus === 'list' ? SESSION_KEYS : [])
      this.#push(ADMIN, 0, { type: 'set', key, value: '0' });
  }

  #push(client: string, at: number, action: SessionAction): void {
    this.calls.push({ client, at, op: 'session', id: this.calls.length, action });
  }

  #change(at: number, change: UserChange): void {
    this.#accounts = afterChange(this.#accounts, change);
    this.#push(ADMIN, at, change);
  }

  #setUp(at: number, name: string): void {
    this.#change(at, { type: 'setPassword', name, password: 'one' });
    this.#change(at, { type: 'grant', name, prefix: LAST_KEY, access: 'write' });
  }

  /** A removed user or password comes back within the round, so that every client can finish. */
  #changeRights(at: number): void {
    const random = this.#random;
    const name = this.#random.pick(USERS);
    const later = at + ROUND_MS / 2;
    const granted = PREFIXES.filter((prefix) => prefix && this.#accounts[name]?.rights[prefix]);
    if (this.#mayRemoveUsers && random.happens(0.06)) {
      this.#change(at, { type: 'removeUser', name });
      this.#change(later, { type: 'addUser', name });
      this.#change(later, { type: 'grant', name, prefix: random.pick(['', 'a']), access: 'write' });
      this.#setUp(later, name);
    } else if (random.happens(0.08)) {
      this.#change(at, { type: 'setPassword', name });
      this.#change(later, { type: 'setPassword', name, password: random.pick(['one', 'two']) });
    } else if (this.#accounts[name]?.rights[''] !== 'write' && random.happens(0.6))
      this.#change(at, { type: 'grant', name, prefix: '', access: 'write' });
    else if (random.happens(0.3 * granted.length))
      this.#change(at, { type: 'revoke', name, prefix: random.pick(granted) });
    else this.#grant(at, name);
  }

  #grant(at: number, name: string): void {
    const access = this.#random.pick(['none', 'none', 'read', 'write'] as const);
    this.#change(at, { type: 'grant', name, prefix: this.#random.pick(PREFIXES), access });
  }

  add(at: number): void {
    const random = this.#random;
    const repeated = this.#seeds[this.#rounds % REPEATED_ROUNDS];
    const seed = repeated ?? random.below(2 ** 30);
    const isSame = repeated !== undefined || random.happens(0.7);
    const generator = (isShared = isSame) =>
      new ActionGenerator(isShared ? new Random(seed) : random, () => ++this.#values);
    // Faults and revocations end streams, so new ones start regularly.
    const startsStreams = this.#rounds++ % 6 === 0;
    const listens = this.#focus === 'listen';
    const rule = listens || random.happens(0.4) ? 'work' : this.#focus;
    for (const user of USERS) {
      this.#push(`${user}1`, at, startsStreams ? generator().watch() : generator().request());
      for (const slot of random.happens(0.3) ? [1, 2] : [1])
        this.#send(user, at, slot, generator().commands(rule));
      if (startsStreams) this.#send(user, at, 0, generator().commands('subscribe'));
      else if (random.happens(listens ? 0.8 : 0.2))
        this.#send(user, at, 0, generator(false).commands('listen'));
    }
    if (this.#login === 'users') this.#changeRights(at + random.pick([0, 2, 10, 50]));
    // Streams get a change right after the rights have changed.
    this.#push(ADMIN, at + ROUND_MS / 4, generator(false).writes());
    const audit = random.pick<SessionAction>([
      { type: 'status' },
      { type: 'status' },
      { type: 'range', prefix: '', keysOnly: false },
      { type: 'users' },
    ]);
    this.#push(ADMIN, at + 0.8 * ROUND_MS, audit);
  }

  /** Schedules Redis commands. `slot` selects one of the user's connections; slot 0 is the one for subscriptions. */
  #send(user: string, at: number, slot: number, commands: string[][]): void {
    const random = this.#random;
    const credentials =
      this.#login === 'users'
        ? [user, this.#accounts[user]?.password ?? '']
        : ['default', SERVER_PASSWORD];
    this.#push(`${user}2`, at, {
      type: 'redis',
      slot,
      commands,
      isPipelined: random.happens(0.7),
      ...(this.#hasSlowReaders && random.happens(slot === 0 ? 0.2 : 0.03) && { stallMs: ROUND_MS }),
      server: this.server + Number(random.happens(0.15)),
      login: [...random.pick([['AUTH'], ['HELLO', '3', 'AUTH']]), ...credentials],
    });
  }
}
