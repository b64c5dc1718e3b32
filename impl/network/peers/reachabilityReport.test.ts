import { describe, expect, test } from 'vitest';
import { VirtualTimers } from '../../../harness/simulator/clients/virtualTimers.ts';
import type { StatusReport } from '../../framework/status.ts';
import type { ServiceIdentity } from '../../identity/identity.ts';
import { type Reachability, ReachabilityReport } from './reachabilityReport.ts';

/** A service after `number` membership changes. Servers are named after their indices. */
function serviceOf(indices: readonly number[], number = 0): ServiceIdentity {
  const servers = indices.map((index) => ({
    friendlyName: `server${index}`,
    publicKey: new Uint8Array(0),
    endPoint: `${index}`,
    host: 'h',
    port: 1,
    number: index,
  }));
  const change = { number, first: '0123456789abcdef', founders: 3 };
  return {
    friendlyName: 'S',
    serviceType: 'T',
    servers,
    useSsl: true,
    ...(number > 0 && { change }),
  };
}

/** Starts a report for server 0. */
function setUp(indices: readonly number[], quorum?: number, status?: () => StatusReport) {
  const timers = new VirtualTimers();
  const service = serviceOf(indices);
  const reach = {
    service,
    reached: new Set<string>(),
    onReachChanged: () => {},
  } satisfies Reachability;
  const lines: string[] = [];
  const options = { me: '0', service, quorum, host: status && { status: { report: status } } };
  const report = new ReachabilityReport(reach, options, (line) => lines.push(line), timers);
  /** Makes the first `reached` other servers reachable, and optionally replaces the service. */
  const change = (reached: number, nextService = reach.service): void => {
    reach.service = nextService;
    const others = nextService.servers.filter(({ endPoint }) => endPoint !== '0').slice(0, reached);
    reach.reached = new Set(others.map(({ endPoint }) => endPoint));
    reach.onReachChanged();
  };
  return { timers, lines, report, change };
}

describe('the reachability report', () => {
  test('is printed soon after startup and after each change', () => {
    const { timers, lines, change } = setUp([0, 1, 2]);
    timers.pass(1000);
    expect(lines).toEqual(['Connected to 0 of 2 other servers']);
    change(2);
    timers.pass(1000);
    expect(lines[1]).toBe('Connected to 2 of 2 other servers');
  });

  test('ignores transient changes', () => {
    const { timers, lines, change } = setUp([0, 1, 2]);
    change(1);
    change(2);
    timers.pass(1000);
    for (let count = 0; count < 1000; count++) change(count % 3);
    change(2);
    timers.pass(1000);
    expect(lines).toEqual(['Connected to 2 of 2 other servers']);
  });

  test('states whether a quorum is reachable, if one is needed', () => {
    const { timers, lines, change } = setUp([0, 1, 2, 3, 4], 3);
    for (const reached of [1, 2]) {
      change(reached);
      timers.pass(1000);
    }
    expect(lines).toEqual([
      'Connected to 1 of 4 other servers, too few to serve: at least 2 must be reached',
      'Connected to 2 of 4 other servers, enough to serve',
    ]);
  });

  test('prints nothing after close, or without other servers', () => {
    const { timers, lines, report, change } = setUp([0, 1]);
    report.close();
    change(1);
    const alone = setUp([0], 1);
    for (const each of [timers, alone.timers]) each.pass(1000);
    expect([lines, alone.lines]).toEqual([[], []]);
  });

  test('logs membership changes and counts only voters', () => {
    let voters = [0, 1, 2];
    const { timers, lines, change } = setUp([0, 1, 2], 2, () => ({ members: { voters } }));
    change(1);
    timers.pass(1000);
    // Server 3 joins, and only follows at first.
    change(1, serviceOf([0, 1, 2, 3], 1));
    timers.pass(1000);
    voters = [0, 1, 3];
    change(2, serviceOf([0, 1, 3], 2));
    timers.pass(1000);
    voters = [1, 3];
    change(1, serviceOf([1, 3], 3));
    timers.pass(1000);
    expect(lines).toEqual([
      'Connected to 1 of 2 other servers, enough to serve',
      'The servers of the service are now server0, server1, server2, server3',
      'The servers of the service are now server0, server1, server3',
      'Connected to 2 of 2 other servers, enough to serve',
      'This server was removed from the service, whose servers are now server1, server3; leave it '
        + "running until the administrator's tool reports that it may be switched off",
      'Connected to 1 of 2 other servers',
    ]);
  });

  test('omits the quorum until a new server knows the voters', () => {
    const { timers, lines, change } = setUp([0, 1, 2], 2, () => ({}));
    change(1, serviceOf([0, 1, 2], 1));
    timers.pass(1000);
    expect(lines).toEqual(['Connected to 1 of 2 other servers']);
  });
});
