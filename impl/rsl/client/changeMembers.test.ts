import { describe, expect, test } from 'vitest';
import { StuckError } from '../../client/errors.ts';
import type { ServerIdentity } from '../../identity/identity.ts';
import { changeMembers, type MemberChange, type Overseer } from './changeMembers.ts';
import { ImpossibleMembersError } from './memberSteps.ts';
import type { MemberSurvey, Members, ServerStatus } from './memberSurvey.ts';

const WINDOW = 50;

const identity = (place: number): ServerIdentity => ({
  friendlyName: `server${place + 1}`,
  publicKey: new Uint8Array(0),
  host: 'h',
  port: place + 1,
  endPoint: `${place}`,
  number: place,
});

/** A service as an administrator sees it, which executes some operations between two looks. */
class Service implements Overseer {
  members: Members = { number: 0, from: 0, voters: [0, 1, 2], learners: [], next: 3 };
  readonly orders: string[] = [];
  operation = 1000;
  /** Servers that run, each with the operation that it has come to; nothing while it has no state. */
  readonly up = new Map<number, number | undefined>([0, 1, 2].map((place) => [place, 1000]));
  /** Called before each look, with how often was looked before. */
  onLook = (_looks: number): void => {};
  /** Operations that are saved. */
  saved = () => this.operation;
  /** Without one nothing is executed, until a request waits. */
  hasLeader = true;
  #looks = 0;
  #now = 0;

  async survey(): Promise<MemberSurvey> {
    this.onLook(this.#looks++);
    if (this.hasLeader) this.operation += 20;
    const { members } = this;
    const servers = Array.from({ length: members.next + 1 }, (_, place) => {
      const operation = this.up.get(place);
      const isUp = this.up.has(place);
      const status: ServerStatus = {
        place,
        operation: operation === 1000 ? this.operation : (operation ?? 0),
        checkpoint: this.saved(),
        leader: 0,
        leads: place === 0,
        members: operation === undefined ? undefined : members,
      };
      return {
        server: identity(place),
        status: isUp ? status : undefined,
        trouble: isUp ? undefined : 'is not connected: it is down',
        lagMs: operation === 1000 ? 0 : 60_000,
      };
    });
    const change = { number: members.number, first: '', founders: 3 };
    const service = {
      friendlyName: 'S',
      serviceType: 'IronRSLKV',
      useSsl: true,
      servers: [],
      change,
    };
    return { service, members, operation: this.operation, servers: new Map(servers.entries()) };
  }

  async order(
    { members: last }: MemberSurvey,
    { voters, learners }: Pick<Members, 'voters' | 'learners'>,
  ): Promise<void> {
    this.orders.push(`${voters} ${learners}`.trim());
    expect(this.operation).toBeGreaterThanOrEqual(last?.from ?? Number.NaN);
    if (last?.number !== this.members.number) return;
    const { number, next } = last;
    const [from, newest] = [this.operation + WINDOW, Math.max(...learners, 0) + 1];
    this.members = { number: number + 1, from, voters, learners, next: Math.max(next, newest) };
  }

  async probe(): Promise<void> {
    this.hasLeader = true;
  }

  now = () => this.#now;

  async pause(ms: number): Promise<void> {
    this.#now += ms;
  }

  /** Changes the members; gives what was told meanwhile, each once. */
  async change(change: MemberChange, patience?: number): Promise<readonly string[]> {
    const told = new Set<string>();
    const progress = ({ words }: { words: string }) => void told.add(words);
    await changeMembers(this, change, { progress, patience });
    return [...told];
  }
}

describe('a change of members', () => {
  test('replaces a server by one that first takes over the state', async () => {
    const service = new Service();
    service.up.delete(0);
    service.onLook = (looks) => {
      if (looks === 3) service.up.set(3, undefined);
      if (looks === 10) service.up.set(3, 500);
      if (looks === 20) service.up.set(3, 1000);
    };
    const told = await service.change({ joining: identity(3), leaving: 0 });
    expect(service.orders).toEqual(['0,1,2 3', '1,2,3']);
    expect(service.members).toMatchObject({ voters: [1, 2, 3], learners: [], next: 4 });
    expect(told).toContain('server4 has to be started: it is not connected: it is down');
    expect(told).toContain('server4 takes over the state: it has no state yet');
    expect(told).toContain('server4 takes over the state: it is 720 operations behind');
  });

  test('goes on where it was, whatever was done before, and does nothing twice', async () => {
    for (let interruptedAt = 0; interruptedAt < 12; interruptedAt++) {
      const service = new Service();
      service.up.set(3, 1000);
      const change = { joining: identity(3), leaving: 1 };
      service.onLook = (looks) => {
        if (looks === interruptedAt) throw new Error('interrupted');
      };
      await service.change(change).catch(() => {});
      service.onLook = () => {};
      await service.change(change);
      expect(service.orders).toEqual(['0,1,2 3', '0,2,3']);
      await service.change(change);
      expect(service.orders).toHaveLength(2);
    }
  });

  test('goes on when somebody else changes the members at the same time', async () => {
    const service = new Service();
    service.up.set(3, 1000);
    const order = service.order.bind(service);
    service.order = async (...args) => {
      const { number } = service.members;
      if (number === 0) service.members = { ...service.members, number: 1, voters: [0, 1] };
      await order(...args);
    };
    await service.change({ joining: identity(3) });
    expect(service.members).toMatchObject({ number: 3, voters: [0, 1, 3], learners: [] });
  });

  test('that removes a server ends when the others have saved what it knows', async () => {
    const service = new Service();
    service.saved = () => service.operation - 200;
    const told = await service.change({ leaving: 0 });
    expect(service.members.voters).toEqual([1, 2]);
    expect(service.operation).toBeGreaterThanOrEqual(service.members.from + 200);
    expect(told.at(-1)).toBe(
      'server1 must go on running until the others have saved all that it knows',
    );
  });

  test('has an idle service replace a leader that has died before the change counts', async () => {
    const service = new Service();
    service.onLook = (looks) => {
      if (looks === 1) service.hasLeader = false;
    };
    await service.change({ leaving: 0 });
    expect(service.operation).toBeGreaterThanOrEqual(service.members.from);
  });

  test('is not begun where it would leave no majority', async () => {
    const service = new Service();
    service.up.delete(1);
    service.up.set(2, 10);
    const error = await service.change({ leaving: 0 }).catch((reason: unknown) => reason);
    expect(error).toBeInstanceOf(StuckError);
    expect(`${error}`).toMatch(
      /^StuckError: No progress for 10 s: a majority of server2, server3 must be up to date: server2 is not connected: it is down; server3 is [\d,]+ operations behind$/,
    );
    expect(service.orders).toEqual([]);
  });

  test('gives up a server that is not started', async () => {
    const error = await new Service().change({ joining: identity(3) }, 5000).catch(String);
    expect(error).toBe(
      'StuckError: No progress for 5 s: server4 has to be started: it is not connected: it is down',
    );
  });

  test('is refused where the last voter or a former member is concerned', async () => {
    const service = new Service();
    service.members = { number: 5, from: 0, voters: [2], learners: [], next: 4 };
    await expect(service.change({ leaving: 2 })).rejects.toThrow(
      /^it is the last member that votes/,
    );
    const again = service.change({ joining: identity(1) });
    await expect(again).rejects.toThrow(ImpossibleMembersError);
    expect(service.orders).toEqual([]);
  });
});
