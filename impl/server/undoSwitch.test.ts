import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { CounterService } from '../apps/counter.ts';
import { requestMessage } from '../rsl/client/messages.ts';
import { SWITCH_BYTES, withUndo } from './undoingService.ts';
import { UndoSwitch } from './undoSwitch.ts';

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['performance'] });
});

afterEach(() => {
  vi.useRealTimers();
});

const LATER_MS = 60_000;

/** A leader that has not executed the switch. `announced` has each announced value of `keepsFailedChanges`. */
function server(terms, overrides = {}) {
  const sent = [];
  const clients = {
    terms,
    defersNew: false,
    join: () => ({ send: (message) => sent.push(message) }),
    deferNew() {
      this.defersNew = true;
    },
    admitDeferred() {
      this.defersNew = false;
    },
  };
  const announced = [];
  const undoSwitch = new UndoSwitch(clients, () => announced.push(undoSwitch.keepsFailedChanges));
  const app = withUndo(CounterService).initialize();
  const replica = { executor: { app }, leads: true, policy: {}, ...overrides };
  const lines = [];
  const check = (afterMs = 0) => {
    vi.advanceTimersByTime(afterMs);
    undoSwitch.check(replica, (line) => lines.push(line));
  };
  const executeSwitch = () => app.handleRequest(SWITCH_BYTES);
  return { undoSwitch, clients, sent, announced, lines, check, executeSwitch };
}

const ACTIVE = { tracking: 'active' };

test('a leader sends the switch immediately, and repeats it after a delay', () => {
  const { sent, check } = server(ACTIVE);
  check();
  check(1);
  expect(sent).toEqual([requestMessage(SWITCH_BYTES)]);
  check(LATER_MS);
  expect(sent).toHaveLength(2);
});

test('a follower sends the switch only after a delay, however often it checks', () => {
  const { sent, check } = server(ACTIVE, { leads: false });
  check(LATER_MS);
  check(1);
  expect(sent).toEqual([]);
  for (let count = 0; count < 100; count++) check(100);
  expect(sent).not.toEqual([]);
});

test('a replica sends the switch only while it may execute', () => {
  const mayExecute = vi.fn(() => false);
  const { sent, check } = server(ACTIVE, { policy: { mayExecute } });
  check();
  check(LATER_MS);
  expect(sent).toEqual([]);
  mayExecute.mockReturnValue(true);
  check();
  expect(sent).toHaveLength(1);
});

test.for([
  [undefined, true],
  [{ tracking: 'known', isSeqnoPending: true }, true],
  [{ tracking: 'known', isSeqnoPending: false }, false],
])('with the terms %j, the switch is not sent, and deferring is %s', ([terms, defersNew]) => {
  const { undoSwitch, clients, sent, check } = server(terms);
  check();
  check(LATER_MS);
  undoSwitch.send();
  expect(sent).toEqual([]);
  expect(clients.defersNew).toBe(defersNew);
  expect(undoSwitch.keepsFailedChanges).toBe(!defersNew);
});

test('new clients are deferred until the switch is executed', () => {
  const { clients, sent, announced, lines, check, executeSwitch } = server(ACTIVE);
  check();
  expect(clients.defersNew).toBe(true);
  executeSwitch();
  check(LATER_MS);
  expect(clients.defersNew).toBe(false);
  expect(sent).toHaveLength(1);
  expect([announced, lines]).toEqual([[], []]);
});

test('during an upgrade, a server announces that it keeps failed changes until the switch', () => {
  const { clients, announced, lines, check, executeSwitch } = server({ tracking: 'known' });
  check();
  check();
  clients.terms = ACTIVE;
  check();
  expect(announced).toEqual([true]);
  executeSwitch();
  check();
  check();
  expect(announced).toEqual([true, false]);
  expect(lines).toEqual(['Failed calls are undone from now on']);
});
