import fc from 'fast-check';
import { expect, test } from 'vitest';
import { NO_FLOW_CONTROL } from '../framework/io.ts';
import type { Request } from './batch.ts';
import { BackPressure, MAX_CLIENT_LOAD, MAX_LOAD, REQUEST_COST, Waiting } from './waiting.ts';

/** The same in two plain lists, as the protocol has them. */
class Lists {
  earlier: readonly Request[] = [];
  new: readonly Request[] = [];
  readonly #max: number;

  constructor(max: number) {
    this.#max = max;
  }

  add(request: Request): void {
    const isKnown = [...this.earlier, ...this.new].some(
      ({ client, seqno }) => client === request.client && seqno === request.seqno,
    );
    if (!isKnown) this.new = [...this.new, request].slice(0, this.#max);
  }

  startEpoch(): void {
    this.earlier = [...this.earlier, ...this.new].slice(0, this.#max);
    this.new = [];
  }

  settle(client: string, seqno: number): void {
    const waits = (request: Request) => request.client !== client || request.seqno > seqno;
    this.earlier = this.earlier.filter(waits);
    this.new = this.new.filter(waits);
  }
}

const client = fc.constantFrom('01', '02', '03');
const seqno = fc.nat(6);
const operation = fc.oneof(
  { weight: 5, arbitrary: fc.record({ type: fc.constant('add' as const), client, seqno }) },
  { weight: 2, arbitrary: fc.record({ type: fc.constant('settle' as const), client, seqno }) },
  { weight: 1, arbitrary: fc.record({ type: fc.constant('startEpoch' as const) }) },
);

test('requests wait in the order in which they came, each once, until they are settled', () => {
  fc.assert(
    fc.property(
      fc.array(operation, { maxLength: 60 }),
      fc.integer({ min: 1, max: 9 }),
      (all, max) => {
        const backPressure = new BackPressure(NO_FLOW_CONTROL);
        const waiting = new Waiting(max, backPressure);
        const lists = new Lists(max);
        for (const [index, each] of all.entries()) {
          if (each.type === 'startEpoch') {
            waiting.startEpoch();
            lists.startEpoch();
          } else if (each.type === 'settle') {
            waiting.settle(each.client, each.seqno);
            lists.settle(each.client, each.seqno);
          } else {
            const request = { ...each, request: new Uint8Array(index) };
            waiting.add(request);
            lists.add(request);
          }
          expect([...waiting.earlier]).toEqual(lists.earlier);
          expect([...waiting.new]).toEqual(lists.new);
          const counts = [waiting.earlier.length, waiting.new.length, waiting.earlierCount];
          expect(counts).toEqual([lists.earlier.length, lists.new.length, lists.earlier.length]);
          const kept = [...lists.earlier, ...lists.new];
          const clients = new Set<string>();
          waiting.forEachClient((id) => clients.add(id));
          expect(clients).toEqual(new Set(kept.map((request) => request.client)));
          const cost = kept.reduce((sum, { request }) => sum + request.length + REQUEST_COST, 0);
          expect(backPressure.total).toBe(cost);
        }
      },
    ),
    { numRuns: 1000 },
  );
});

test('a hundred thousand clients come twice and are done in no time', () => {
  const waiting = new Waiting(Number.MAX_SAFE_INTEGER, new BackPressure(NO_FLOW_CONTROL));
  const request = new Uint8Array(0);
  const clients = Array.from({ length: 100_000 }, (_, index) => index.toString(16));
  const before = performance.now();
  for (const id of [...clients, ...clients]) waiting.add({ client: id, seqno: 1, request });
  waiting.startEpoch();
  expect(waiting.earlier.length).toBe(clients.length);
  for (const id of clients.reverse()) waiting.settle(id, 1);
  expect(waiting.earlier.length).toBe(0);
  // It takes a tenth of a second; whatever searches takes minutes.
  expect(performance.now() - before).toBeLessThan(20_000);
});

const MIB = 1024 * 1024;

function waitingRoom() {
  const held = new Set<string>();
  const calls: string[] = [];
  const backPressure = new BackPressure({
    hold: (src) => {
      calls.push(`hold ${src}`);
      held.add(src);
    },
    release: (src) => {
      calls.push(`release ${src}`);
      held.delete(src);
    },
  });
  const waiting = new Waiting(Number.MAX_SAFE_INTEGER, backPressure);
  const requestOf = (client: string, seqno: number, bytes: number): Request => ({
    client,
    seqno,
    // Nobody looks at the bytes, so they need not be there.
    request: { length: bytes } as Uint8Array,
  });
  const add = (client: string, seqno: number, bytes = 8): void =>
    waiting.add(requestOf(client, seqno, bytes));
  return { held, calls, waiting, backPressure, add };
}

test('a client with 256 requests waiting is held until half are done, once', () => {
  const { held, calls, waiting, add } = waitingRoom();
  for (let seqno = 1; seqno < MAX_CLIENT_LOAD.requests; seqno++) add('01', seqno);
  add('02', 1);
  expect(calls).toEqual([]);
  add('01', 256);
  add('01', 257);
  expect(calls).toEqual(['hold 01']);
  waiting.settle('02', 1);
  waiting.settle('01', 128);
  expect(held).toEqual(new Set(['01']));
  waiting.settle('01', 129);
  expect(calls).toEqual(['hold 01', 'release 01']);
});

test('a client with 64 MiB waiting is held until half are done', () => {
  const { calls, waiting, add } = waitingRoom();
  for (let seqno = 1; seqno <= 3; seqno++) add('01', seqno, 16 * MIB);
  expect(calls).toEqual([]);
  add('01', 4, 16 * MIB);
  expect(calls).toEqual(['hold 01']);
  waiting.settle('01', 2);
  expect(calls).toEqual(['hold 01']);
  waiting.settle('01', 3);
  expect(calls).toEqual(['hold 01', 'release 01']);
});

test('whoever adds to very much is held, and all go on when half of that is done', () => {
  const { held, waiting, backPressure, add } = waitingRoom();
  const each = 32 * MIB - REQUEST_COST;
  const clients = Array.from({ length: MAX_LOAD / (32 * MIB) }, (_, index) => `${index + 10}`);
  for (const client of clients) add(client, 1, each);
  expect([held.size, backPressure.total]).toEqual([0, MAX_LOAD]);
  add('98', 1);
  add('99', 1);
  expect(held).toEqual(new Set(['98', '99']));
  for (const client of clients.slice(0, 4)) waiting.settle(client, 1);
  expect(held).toEqual(new Set(['98', '99']));
  waiting.settle('99', 1);
  expect(held).toEqual(new Set(['98', '99']));
  waiting.settle(clients[4] as string, 1);
  expect([held.size, backPressure.held]).toEqual([0, 0]);
});

test('who has too much himself is not released because all others are done', () => {
  const { held, waiting, add } = waitingRoom();
  for (let client = 10; client < 50; client++) add(`${client}`, 1, 8 * MIB);
  for (let seqno = 1; seqno <= 256; seqno++) add('01', seqno);
  for (let client = 10; client < 50; client++) waiting.settle(`${client}`, 1);
  expect(held).toEqual(new Set(['01']));
  waiting.settle('01', 200);
  expect(held.size).toBe(0);
});
