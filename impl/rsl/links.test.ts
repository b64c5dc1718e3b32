import { expect, test } from 'vitest';
import { CounterService } from '../apps/counter.ts';
import { FIRST_VIEW } from './ballot.ts';
import { LINK } from './links.ts';
import { DEFAULT } from './parameters.ts';
import { Replica } from './replica.ts';

/** The links of the first of two replicas. */
function setUp() {
  const { links } = new Replica('a0', ['a0', 'b0'], DEFAULT, CounterService);
  let clock = 100_000;
  const update = () => links.update(clock, { leader: 0, ms: 0 });
  const pass = (ms) => {
    for (let passed = 0; passed < ms; passed += 50) {
      clock += 50;
      update();
    }
  };
  const receive = ({ roundTrip = 0, status = LINK.working, period = 200, diskMs = 0 } = {}) => {
    const entries = [{ status, echo: clock - roundTrip }];
    const report = { sentAt: 1, period, diskMs, hasLeader: true, links: entries };
    const heartbeat = { type: 'heartbeat', view: FIRST_VIEW, suspicious: false, checkpoint: 0 };
    links.onHeartbeat(1, { ...heartbeat, report }, clock);
    update();
  };
  const receiveFor = (ms, report) => {
    for (let passed = 0; passed < ms; passed += 100) {
      pass(100);
      receive(report);
    }
  };
  /** How long the other replica may be silent from now on. */
  const timeout = () => {
    let ms = 0;
    for (; links.works(1); ms += 50) pass(50);
    return ms;
  };
  update();
  return { links, pass, receive, receiveFor, timeout };
}

test.for([
  [{}, 750],
  [{ roundTrip: 250 }, 1_250],
  [{ period: 2_000 }, 6_000],
])('after heartbeats with %j, a replica is silent after %d ms', ([report, ms]) => {
  const { receiveFor, timeout } = setUp();
  receiveFor(1_000, report);
  expect(timeout()).toBe(ms);
});

test('the first message may take three timeouts', () => {
  expect(setUp().timeout()).toBe(2_250);
});

test('a burst of old heartbeats does not lengthen the timeout', () => {
  const { links, pass, receive, receiveFor, timeout } = setUp();
  receiveFor(1_000);
  pass(20_000);
  for (let roundTrip = 20_000; roundTrip > 0; roundTrip -= 200) receive({ roundTrip });
  expect([links.roundTripMs, timeout()]).toEqual([0, 750]);
});

test('the estimate follows any round-trip time that lasts', () => {
  const { links, receiveFor } = setUp();
  receiveFor(3_000, { roundTrip: 30_000 });
  expect(links.roundTripMs).toBe(30_000);
});

test('a slow disk that the majority needs lengthens the timeouts for votes', () => {
  const { links, receiveFor } = setUp();
  receiveFor(1_000, { roundTrip: 10, diskMs: 600 });
  expect([links.roundTripMs, links.voteAllowanceMs]).toEqual([10, 1_220]);
});

test('the round-trip time is that of the fastest majority, in whichever order they are', () => {
  const { links } = new Replica('a0', ['a0', 'b0', 'c0'], DEFAULT, CounterService);
  for (const [from, roundTrip] of [
    [1, 90],
    [2, 20],
  ]) {
    const entries = [{ status: LINK.working, echo: 1_000 - roundTrip }];
    const report = { sentAt: 1, period: 200, diskMs: 0, hasLeader: true, links: entries };
    links.onHeartbeat(from, { view: FIRST_VIEW, report }, 1_000);
  }
  links.update(1_000, { leader: 0, ms: 0 });
  expect(links.roundTripMs).toBe(20);
});

test('the delay of the disk is the shorter of its last two', () => {
  const { disk } = setUp().links;
  const delays = [300, 500, 400, 10].map((ms) => {
    const packet = Uint8Array.of(1);
    disk.onLogged(packet, 1_000);
    disk.onReceived(packet, 1_000 + ms);
    return disk.ms;
  });
  expect(delays).toEqual([0, 300, 400, 10]);
});

test('a link does not work if the other end receives nothing', () => {
  const { links, receive } = setUp();
  receive({ status: LINK.silent });
  expect(links.statusOf(1)).toBe(LINK.deaf);
  // The other end says the same of this one, which must not keep the link down.
  receive({ status: LINK.deaf });
  expect(links.works(1)).toBe(true);
});

test('any packet shows that its sender is alive', () => {
  const { links, pass, receive } = setUp();
  receive();
  for (let count = 0; count < 10; count++) {
    pass(500);
    links.onPacket(1);
  }
  expect(links.works(1)).toBe(true);
});
