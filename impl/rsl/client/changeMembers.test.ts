import { describe, expect, test } from 'vitest';
import { StuckError } from '../../client/errors.ts';
import type { ServerIdentity } from '../../identity/identity.ts';
import { changeMembers, type MemberAdmin, type MemberChange } from './changeMembers.ts';
import type { MemberSurvey, ReportedConfiguration, ServerStatus } from './memberStatus.ts';
import { ImpossibleMembersError } from './memberSteps.ts';

const WINDOW = 50;

const identity = (index: number): ServerIdentity => ({
  friendlyName: `server${index + 1}`,
  publicKey: new Uint8Array(0),
  host: 'h',
  port: index + 1,
  endPoint: `${index}`,
  number: index,
});

/** A service as an administrator sees it. It executes some operations between two status polls. */
class FakeService implements MemberAdmin {
  members: ReportedConfiguration = { number: 0, from: 0, voters: [0, 1, 2], learners: [], next: 3 };
  readonly commands: string[] = [];
  operation = 1000;
  /** The running servers, each with its next operation, or `undefined` while it has no state. */
  readonly up = new Map<number, number | undefined>([0, 1, 2].map((index) => [index, 1000]));
  /** Called before each status poll, with the number of earlier polls. */
  onPoll = (_polls: number): void => {};
  checkpoint = () => this.operation;
  /** Without a leader, execution stops until a request arrives. */
  hasLeader = true;
  #polls = 0;
  #now = 0;

  async survey(): Promise<MemberSurvey> {
    this.onPoll(this.#polls++);
    if (this.hasLeader) this.operation += 20;
    const { members } = this;
    const servers = Array.from({ length: members.next + 1 }, (_, index) => {
      const operation = this.up.get(index);
      const isUp = this.up.has(index);
      const status: ServerStatus = {
        place: index,
        operation: operation === 1000 ? this.operation : (operation ?? 0),
        checkpoint: this.checkpoint(),
        leader: 0,
        leads: index === 0,
        members: operation === undefined ? undefined : members,
      };
      return {
        server: identity(index),
        status: isUp ? status : undefined,
        problem: isUp ? undefined : 'is not connected: it is down',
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
    { voters, learners }: Pick<ReportedConfiguration, 'voters' | 'learners'>,
  ): Promise<void> {
    this.commands.push(`${voters} ${learners}`.trim());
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

  /** Changes the members, and returns the distinct progress messages. */
  async change(change: MemberChange, stallTimeout?: number): Promise<readonly string[]> {
    const reports = new Set<string>();
    const progress = ({ words }: { words: string }) => void reports.add(words);
    await changeMembers(this, change, { progress, patience: stallTimeout });
    return [...reports];
  }
}

describe('a membership change', () => {
  test('replaces a server once the new one has caught up', async () => {
    const service = new FakeService();
    service.up.delete(0);
    service.onPoll = (polls) => {
      if (polls === 3) service.up.set(3, undefined);
      if (polls === 10) service.up.set(3, 500);
      if (polls === 20) service.up.set(3, 1000);
    };
    const reports = await service.change({ joining: identity(3), leaving: 0 });
    expect(service.commands).toEqual(['0,1,2 3', '1,2,3']);
    expect(service.members).toMatchObject({ voters: [1, 2, 3], learners: [], next: 4 });
    expect(reports).toContain('server4 has to be started: it is not connected: it is down');
    expect(reports).toContain('server4 is catching up: it has no state yet');
    expect(reports).toContain('server4 is catching up: it is 720 operations behind');
  });

  test('resumes after an interruption at any point, and repeats no command', async () => {
    for (let interruptedAt = 0; interruptedAt < 12; interruptedAt++) {
      const service = new FakeService();
      service.up.set(3, 1000);
      const change = { joining: identity(3), leaving: 1 };
      service.onPoll = (polls) => {
        if (polls === interruptedAt) throw new Error('interrupted');
      };
      await service.change(change).catch(() => {});
      service.onPoll = () => {};
      await service.change(change);
      expect(service.commands).toEqual(['0,1,2 3', '0,2,3']);
      await service.change(change);
      expect(service.commands).toHaveLength(2);
    }
  });

  test('succeeds despite a concurrent change', async () => {
    const service = new FakeService();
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

  test('completes a removal only when the other servers have checkpointed past it', async () => {
    const service = new FakeService();
    service.checkpoint = () => service.operation - 200;
    const reports = await service.change({ leaving: 0 });
    expect(service.members.voters).toEqual([1, 2]);
    expect(service.operation).toBeGreaterThanOrEqual(service.members.from + 200);
    expect(reports.at(-1)).toBe(
      'server1 must keep running until the others have saved all that it knows',
    );
  });

  test('probes an idle service whose leader dies before the change takes effect', async () => {
    const service = new FakeService();
    service.onPoll = (polls) => {
      if (polls === 1) service.hasLeader = false;
    };
    await service.change({ leaving: 0 });
    expect(service.operation).toBeGreaterThanOrEqual(service.members.from);
  });

  test('does not start if it would leave no up-to-date majority', async () => {
    const service = new FakeService();
    service.up.delete(1);
    service.up.set(2, 10);
    const error = await service.change({ leaving: 0 }).catch((reason: unknown) => reason);
    expect(error).toBeInstanceOf(StuckError);
    expect(`${error}`).toMatch(
      /^StuckError: No progress for 10 s: a majority of server2, server3 must be up to date: server2 is not connected: it is down; server3 is [\d,]+ operations behind$/,
    );
    expect(service.commands).toEqual([]);
  });

  test('times out if the new server is never started', async () => {
    const error = await new FakeService().change({ joining: identity(3) }, 5000).catch(String);
    expect(error).toBe(
      'StuckError: No progress for 5 s: server4 has to be started: it is not connected: it is down',
    );
  });

  test('cannot remove the last voter or add a former member', async () => {
    const service = new FakeService();
    service.members = { number: 5, from: 0, voters: [2], learners: [], next: 4 };
    await expect(service.change({ leaving: 2 })).rejects.toThrow(
      /^it is the last member that votes/,
    );
    const rejoin = service.change({ joining: identity(1) });
    await expect(rejoin).rejects.toThrow(ImpossibleMembersError);
    expect(service.commands).toEqual([]);
  });
});
