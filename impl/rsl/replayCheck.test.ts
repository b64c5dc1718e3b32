import { fail } from 'node:assert';
import { fc, test } from '@fast-check/vitest';
import { describe, expect } from 'vitest';
import { MemoryStorage } from '../../harness/dev/testing/hosts/memoryStorage.ts';
import { type BankCode, bankService } from '../../harness/dev/testing/rsl/bank.ts';
import { RunningReplicas } from '../../harness/dev/testing/rsl/runningReplicas.ts';
import { DEFAULT } from './parameters.ts';

const PARAMETERS = { ...DEFAULT, maxLogLength: 8, maxCatchUpBytes: 0 };
const STRICT = { limit: 500 };
const SILENT = { reply: () => 'ok' };
const FORGETFUL = { save: () => '' };

function deploy(code: BankCode = {}, firstOptions = {}, count = 1) {
  const service = bankService(code);
  const storages = { a0: new MemoryStorage(), b0: new MemoryStorage(), c0: new MemoryStorage() };
  let warnings: string[] = [];
  let options = firstOptions;
  let seqno = 0;
  const cluster = new RunningReplicas(count, PARAMETERS, service, (id) => ({
    storage: storages[id],
    observer: { requestFailed() {} },
    replay: { hasChecksums: true, warn: (line) => warnings.push(line), ...options },
  }));
  cluster.settle();
  const send = (amount: number) =>
    cluster.send('01', 'a0', {
      type: 'request',
      seqno: seqno++,
      request: Buffer.from(`${amount}`),
    });
  return {
    cluster,
    storage: storages.a0,
    send,
    deposit(...amounts: number[]) {
      for (const amount of amounts) {
        send(amount);
        cluster.advance(DEFAULT.heartbeatPeriod + 10);
      }
    },
    stop: (index = 0) => cluster.hosts[index].scheduling.lastStep()(),
    /** Without a `stop` before it, this is a crash. */
    start(newCode: BankCode, newOptions = {}, index = 0) {
      Object.assign(service, bankService(newCode));
      options = newOptions;
      warnings = [];
      const { balance } = cluster.restart(index).executor.app;
      cluster.settle();
      return { balance, warnings };
    },
  };
}

function withDeposits(code: BankCode = {}, options = {}) {
  const bank = deploy(code, options);
  bank.deposit(100, 900, 50);
  return bank;
}

const warns = (balance: number, ...texts: string[]) => ({
  balance,
  warnings: texts.map((text) => expect.stringContaining(text)),
});

describe('after a crash', () => {
  test('a changed rule is refused, and the previous code still starts', () => {
    const bank = withDeposits();
    expect(() => bank.start(STRICT)).toThrow(/differently in operation 1 .* acceptreplay=1$/);
    expect(bank.start({})).toEqual(warns(1050));
  });

  test('an exception names its operation', () => {
    const reply = (balance) => (balance === 1000 ? fail('no such account') : `${balance}`);
    expect(() => withDeposits().start({ reply })).toThrow(/Operation 1 .* no such account/);
  });

  test('an exception that the client has received is replayed, and its repair is refused', () => {
    const reply = (balance) => (balance === 1000 ? fail('no such account') : `${balance}`);
    const bank = withDeposits({ reply });
    expect(bank.start({ reply })).toEqual(warns(1050));
    expect(() => bank.start({})).toThrow('replies differently in operation 1');
  });

  test('acceptreplay is needed once, and works once', () => {
    const bank = withDeposits();
    expect(() => bank.start(STRICT, { acceptFrom: 2 })).toThrow('acceptreplay=1');
    expect(() => bank.start(STRICT, { acceptFrom: 4 })).toThrow('is not an operation');
    expect(bank.start(STRICT, { acceptFrom: 1 })).toEqual(warns(150, 'operation 1 on are now'));
    expect(bank.start(STRICT).balance).toBe(150);
    bank.deposit(400);
    expect(() => bank.start({ limit: 10 }, { acceptFrom: 1 })).toThrow('replies differently');
    bank.storage.snapshotThreshold = 1;
    bank.start(STRICT);
    bank.storage.snapshotThreshold = Infinity;
    bank.deposit(400);
    expect(() => bank.start({ limit: 10 }, { acceptFrom: 1 })).toThrow('replies differently');
    expect(bank.start(STRICT, { acceptFrom: 1 })).toEqual(warns(950, 'has no effect'));
  });

  test('if the value for an operation is used up, the message names one that works once', () => {
    const bank = withDeposits();
    bank.start({}, { acceptFrom: 3 });
    bank.deposit(900);
    expect(() => bank.start(STRICT, { acceptFrom: 3 })).toThrow(/operation 3 .*acceptreplay=4$/);
    expect(bank.start(STRICT, { acceptFrom: 4 })).toEqual(warns(1050, 'operation 3 on are now'));
    bank.deposit(400);
    expect(() => bank.start({ limit: 10 }, { acceptFrom: 4 })).toThrow(/acceptreplay=5$/);
    expect(bank.start({ limit: 10 }, { acceptFrom: 5 }).balance).toBe(1050);
  });

  test('a log without checksums opens with a warning, until a clean stop', () => {
    const bank = withDeposits({}, { hasChecksums: false });
    expect(bank.start({})).toEqual(warns(1050, 'operations 0 to 2 is not checked'));
    bank.stop();
    expect(bank.start(STRICT)).toEqual(warns(1050, 'continues from its saved state'));
  });

  test('a snapshot from another replica makes earlier replies irrelevant', () => {
    const bank = deploy({}, {}, 3);
    bank.deposit(900, 1);
    bank.cluster.isLost = ({ dst }) => dst === 'c0';
    bank.deposit(...Array(20).fill(1));
    bank.cluster.isLost = () => false;
    bank.cluster.advance(3000);
    expect(bank.cluster.count('adoptState', 2)).toBe(1);
    bank.deposit(1, 1, 0, 0);
    expect(bank.start(STRICT, {}, 2)).toEqual(warns(923));
    const { warnings } = bank.start(STRICT, { acceptFrom: 0 }, 2);
    expect(warnings).toEqual([
      expect.stringMatching(/from operation 22 on .* another server's snapshot$/),
    ]);
  });
});

describe('after a clean stop', () => {
  test.each([
    ['replies differently', {}, STRICT],
    ['has the same replies and another state', SILENT, { ...SILENT, ...STRICT }],
    ['throws on old requests', {}, { reply: () => fail('unknown request') }],
  ])('code that %s continues from the state', (_, before, after) => {
    const bank = withDeposits(before);
    bank.stop();
    expect(bank.start(after)).toEqual(warns(1050, 'continues from its saved state'));
  });

  test('the warning is not repeated once the new code has saved its own state', () => {
    const bank = withDeposits();
    bank.stop();
    bank.start(STRICT);
    bank.deposit(1, 900);
    bank.stop();
    expect(bank.start(STRICT)).toEqual(warns(1051));
  });

  test('a repeated request gets its original reply', () => {
    const bank = withDeposits();
    bank.stop();
    bank.start(STRICT);
    const { reply } = bank.cluster.hosts[0].executor.replyCache.get('01');
    expect(Buffer.from(reply).toString()).toBe('1050');
  });

  test('a field that the snapshot lacks survives, and can be recovered with a repaired snapshot', () => {
    const bank = withDeposits(FORGETFUL);
    bank.stop();
    expect(bank.start(FORGETFUL)).toEqual(warns(1050));
    expect(bank.start({})).toEqual(warns(0, 'acceptreplay=0 would use the replay'));
    expect(bank.start({}, { acceptFrom: 0 }).balance).toBe(1050);
    expect(bank.start({}).balance).toBe(1050);
  });

  test('code must read the latest state, but no earlier one', () => {
    const save = (balance) => `+${balance}`;
    const load = (text) => (text.startsWith('+') ? Number(text) : fail('no sign'));
    const bank = deploy();
    bank.storage.snapshotThreshold = 1;
    bank.deposit(7);
    bank.storage.snapshotThreshold = Infinity;
    bank.deposit(1);
    bank.stop();
    expect(() => bank.start({ save, load })).toThrow('cannot read a state in its data: no sign');
    expect(bank.start({ save })).toEqual(warns(8));
    bank.deposit(1);
    bank.stop();
    expect(bank.start({ save, load }).balance).toBe(9);
  });
});

const deployment = fc.record({
  amounts: fc.array(fc.nat(9), { maxLength: 4 }),
  /** A clean stop comes this many steps after one more request. */
  stopsAfter: fc.option(fc.nat(14), { freq: 3 }),
  nextLimit: fc.nat(9),
  snapshotThreshold: fc.constantFrom(3, 10, Infinity),
});

test.prop([fc.array(deployment, { maxLength: 6 })])(
  'a start keeps the balance that the client has received, or is refused after a crash',
  (deployments) => {
    let limit = 5;
    let received = 0;
    const bank = deploy({ limit });
    const { cluster } = bank;
    for (const { amounts, stopsAfter, nextLimit, snapshotThreshold } of deployments) {
      bank.storage.snapshotThreshold = snapshotThreshold;
      bank.deposit(0, ...amounts);
      if (stopsAfter !== null) {
        bank.send(3);
        cluster.now += DEFAULT.heartbeatPeriod;
        for (let step = 0; step < stopsAfter && cluster.isAwake(0); step++) cluster.step();
        bank.stop();
      }
      for (const { msg } of cluster.replies()) received = Number(Buffer.from(msg.reply).toString());
      let balance: number;
      try {
        ({ balance } = bank.start({ limit: nextLimit }));
        limit = nextLimit;
      } catch (error) {
        expect([stopsAfter, error.message]).toEqual([
          null,
          expect.stringContaining('replies differently'),
        ]);
        ({ balance } = bank.start({ limit }));
      }
      expect(balance).toBe(received);
    }
  },
);
