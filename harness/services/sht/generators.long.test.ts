import { describe, expect, test } from 'vitest';
import { COMPATIBLE, DEFAULT } from '../../../protocol/sht/configuration.ts';
import { KEY_INF, KEY_ZERO } from '../../../protocol/sht/keys.ts';
import type { Content } from '../../../protocol/sht/messages.ts';
import { GRAMMAR, readMessage } from '../../../refinement/sht/wire.ts';
import { edgeCaseMessage } from '../../simulator/faults/edgeCaseMessages.ts';
import { Random } from '../../simulator/random.ts';
import { type NextShtRequest, SimulatedShtClient } from './client.ts';
import { AdminProfile, ReadWriteProfile } from './clients.ts';
import { readableNames, type ShtConfig } from './configuration.ts';
import { forgedMessage } from './forgedMessages.ts';
import { goalsOf } from './goals.ts';
import { keysOf, randomRange, randomValue } from './keys.ts';

const CONFIG: ShtConfig = {
  hosts: 3,
  clients: 2,
  keys: 6,
  administrators: true,
  parameters: { ...DEFAULT, maxValueBytes: 4 },
};
const NAMES = readableNames(CONFIG);

const sample = <T>(count: number, generate: (random: Random) => T): readonly T[] => {
  const random = new Random(1);
  return Array.from({ length: count }, () => generate(random));
};

describe('keys', () => {
  test('are distinct, and start with the edge cases', () => {
    const keys = keysOf(30);
    expect(keys.slice(0, 3)).toEqual([0n, KEY_INF - 1n, 1n]);
    expect(new Set(keys).size).toBe(30);
    expect(keys.every((key) => key >= 0n && key < KEY_INF)).toBe(true);
  });

  test('form full, small and occasionally empty ranges', () => {
    const ranges = sample(600, (random) => randomRange(keysOf(4), random));
    const countOf = (predicate: (range: (typeof ranges)[number]) => boolean): number =>
      ranges.filter(predicate).length;
    expect(countOf(({ low, high }) => low === KEY_ZERO && high === KEY_INF)).toBeGreaterThan(20);
    expect(countOf(({ low, high }) => high <= low)).toBeGreaterThan(10);
    expect(countOf(({ low, high }) => high <= low)).toBeLessThan(80);
    expect(countOf(({ low, high }) => high === low + 1n)).toBeGreaterThan(20);
    expect(ranges.every(({ low, high }) => low >= KEY_ZERO && high <= KEY_INF)).toBe(true);
  });

  test('get values of every length, deletions, and values that are one byte too long', () => {
    const values = sample(400, (random) => randomValue('client42', random.below(9), 4, random));
    const lengths = new Set(values.map((value) => value?.length));
    expect(lengths).toEqual(new Set([undefined, 0, 1, 2, 3, 4, 5]));
    expect(sample(200, (random) => randomValue('x', 1, 9_999, random)?.length ?? 0)).not.toContain(
      10_000,
    );
  });
});

describe('forged messages', () => {
  test('cover every message type and content type', () => {
    const messages = sample(900, (random) => forgedMessage(CONFIG, NAMES, random));
    expect(new Set(messages.map(({ type }) => type))).toEqual(
      new Set(['single', 'ack', 'numbersRequest', 'numbers', 'beginAfter', 'ask', 'answer']),
    );
    const contents = messages.flatMap((msg) => (msg.type === 'single' ? [msg.content.type] : []));
    expect(new Set(contents).size).toBe(10);
    const numbers = messages.flatMap((msg) => (msg.type === 'ack' ? [msg.seqno] : []));
    expect(numbers).toContain(Number.MAX_SAFE_INTEGER);
    expect(numbers).toContain(1);
  });

  test('include edge cases of every type, and invalid ones', () => {
    const decoded = sample(900, (random) => readMessage(edgeCaseMessage(GRAMMAR, random), false));
    const types = new Map<string, number>();
    for (const msg of decoded) {
      const type = msg.type === 'single' ? msg.content.type : msg.type;
      types.set(type, (types.get(type) ?? 0) + 1);
    }
    expect([...types.keys()].sort()).toEqual(
      (
        'ack answer ask beginAfter delegate done get invalid numbers numbersRequest redirect'
        + ' refusal reply set shard status statusRequest'
      ).split(' '),
    );
    expect(Math.min(...types.values())).toBeGreaterThan(1);
  });
});

/** The messages that a client sends at time `now`, with their destinations. */
const sentAt = (client: SimulatedShtClient, now: number) =>
  client.act(now).map(({ dst, msg }) => ({ dst, msg }));

/** A client that sends these requests to `a`, in order. */
function clientWith(...contents: readonly Content[]): SimulatedShtClient {
  const requests: NextShtRequest[] = contents.map((content) => ({ content, host: 'a' }));
  const profile = {
    wish: () => requests.shift() ?? { content: { type: 'get', key: 9n }, host: 'c' },
    mayForget: false,
    maxInFlight: [1],
    timeouts: [20],
  } as const;
  for (let seed = 0; ; seed++) {
    const client = new SimulatedShtClient('x', NAMES.hosts, profile, new Random(seed));
    // Find a seed for which the client has one request in flight at a time, and does not stop.
    const [first, ...others] = sentAt(client, 0);
    if (first?.dst === 'a' && others.length === 0) return client;
    requests.unshift(...contents.map((content) => ({ content, host: 'a' })));
  }
}

describe('a client', () => {
  test('retries with the same sequence number until it is answered, and follows redirects', () => {
    const client = clientWith({ type: 'get', key: 5n });
    const singles = Array.from({ length: 10 }, (_, turn) => sentAt(client, 30 * (turn + 1)))
      .flat()
      .filter(({ msg }) => msg.type === 'single');
    expect(singles.length).toBeGreaterThan(3);
    for (const { dst, msg } of singles) {
      expect(dst).toBe('a');
      expect(msg).toMatchObject({ seqno: 1, content: { type: 'get', key: 5n } });
    }
    const redirected: string[] = [];
    for (let seed = 0; seed < 20; seed++) {
      const other = clientWith({ type: 'get', key: 5n });
      const content: Content = { type: 'redirect', key: 5n, owner: 'b' };
      other.hear({ src: 'a', dst: 'x', msg: { type: 'single', seqno: 1, dst: 'x', content } }, 40);
      for (const { dst, msg } of sentAt(other, 41)) if (msg.type === 'single') redirected.push(dst);
    }
    expect(redirected).toContain('b');
  });
});

describe('client profiles', () => {
  test('a read-write client sends gets, sets and status requests, and uses all keys', () => {
    const random = new Random(3);
    const profile = new ReadWriteProfile('x', CONFIG, random);
    const requests = Array.from({ length: 300 }, () => profile.wish(random).content);
    expect(new Set(requests.map(({ type }) => type))).toEqual(
      new Set(['get', 'set', 'statusRequest']),
    );
    const keys = new Set(requests.flatMap((content) => ('key' in content ? [content.key] : [])));
    expect(keys).toEqual(new Set(keysOf(6)));
  });

  test('an administrator names hosts, aliases and strangers as recipients', () => {
    const random = new Random(3);
    const admin = new AdminProfile(NAMES, CONFIG, random);
    const requests = Array.from({ length: 900 }, () => admin.wish(random));
    const recipients = requests.flatMap(({ content }) =>
      content.type === 'shard' ? [content.recipient] : [],
    );
    for (const name of [...NAMES.hosts, ...NAMES.strangers, ...NAMES.aliases.keys()]) {
      expect(recipients).toContain(name);
    }
    expect(requests.some(({ content }) => content.type === 'statusRequest')).toBe(true);
  });
});

describe('a coverage goal', () => {
  test.each<[string, Partial<ShtConfig>]>([
    ['a redirect was followed to a reply', { hosts: 1 }],
    ['two delegations passed each other', { hosts: 1 }],
    ['a range moved in several pieces', { parameters: COMPATIBLE }],
    ['a request was refused: only an administrator may move keys', { administrators: false }],
    ['a request was refused: the value is too long', { parameters: DEFAULT }],
    ['a host had come to its end', {}],
    ['an order was not obeyed, and nothing said', {}],
  ])('is not required where it is impossible: %s', (goal, overrides) => {
    expect(goalsOf({ ...CONFIG, ...overrides })[goal]).toBe(false);
  });
});
