import { describe, expect, test } from 'vitest';
import { VirtualTimers } from '../../../harness/simulation/virtualTimers.ts';
import { HOST_NAMES, RunningShtHosts } from '../../../harness/testing/runningShtHosts.ts';
import type { Hello } from '../../network/hello.ts';
import { type Content, type Message, marshal, parse } from '../messages.ts';
import { Conversation } from './conversation.ts';
import { type Asked, askOne, ShtHosts } from './hosts.ts';
import {
  getRequest,
  KEY_INF,
  KEY_ZERO,
  keyOf,
  setRequest,
  shardOrder,
  statusRequest,
} from './messages.ts';

const ME = 'ad';
const SETTINGS = { inFlight: 9, inFlightBytes: 1000, retry: 100 };

function scene(administrators?: readonly string[]) {
  const timers = new VirtualTimers();
  const running = new RunningShtHosts(timers, { ...(administrators && { administrators }) });
  /** Somebody with a key; one that was used before if there is a nonce. */
  const come = (nonce?: bigint): ShtHosts => {
    const hosts = new ShtHosts(HOST_NAMES, running.network(ME), timers, { ...SETTINGS, nonce });
    timers.pass(30);
    return hosts;
  };
  const ask = async (hosts: ShtHosts, host: number, content: Uint8Array): Promise<Asked> => {
    const answer = askOne(hosts, host, content, 60_000);
    for (let round = 0; round < 200; round++) {
      timers.pass(20);
      await Promise.resolve();
    }
    timers.pass(60_000);
    return answer;
  };
  return { timers, running, come, ask };
}

describe('somebody whose key was used before', () => {
  test('goes on where he left off', async () => {
    const { come, ask, running } = scene();
    for (let round = 0n; round < 5n; round++) {
      const hosts = come(1000n + round);
      const answer = await ask(hosts, 0, getRequest(round));
      expect(answer.type === 'reply' && keyOf(answer.content)).toBe(round);
      hosts.close();
    }
    expect(running.hosts[0]?.peers.get(ME)?.accepted).toBe(10);
    expect(running.hosts[0]?.peers.get(ME)?.unacked.length).toBe(0);
  });

  test('takes no old answer for that to his question', async () => {
    const { timers, come, ask, running } = scene();
    const before = come();
    for (const key of [1n, 2n]) void askOne(before, 0, setRequest(key, Buffer.from('x')), 1e9);
    void askOne(before, 0, statusRequest(KEY_ZERO, 0), 1e9);
    timers.pass(11);
    running.connectionsOf(ME).disconnect(0); // What was answered is lost, and kept by the host.
    before.close();
    timers.pass(1000);
    expect(running.hosts[0]?.peers.get(ME)?.unacked.length).toBe(3);
    expect(running.hosts[0]?.table.size).toBe(2);
    const hosts = come(99n);
    await ask(hosts, 0, setRequest(3n, Buffer.from('y')));
    const status = await ask(hosts, 0, statusRequest(KEY_ZERO, 0));
    expect(status).toMatchObject({ type: 'status', keys: 3 });
    expect(hosts.counters.strays).toBe(3);
  });

  test('acknowledges nothing before he knows which numbers are next', async () => {
    const { timers, come, ask, running } = scene();
    const before = come();
    for (const key of [1n, 2n]) void askOne(before, 0, getRequest(key), 1e9);
    timers.pass(11);
    running.connectionsOf(ME).disconnect(0);
    before.close();
    timers.pass(1000);
    const hosts = come(99n);
    // An old answer, and once more: that would be acknowledged at once.
    const [old] = running.hosts[0]?.peers.get(ME)?.unacked ?? [];
    for (let each = 0; each < 2; each++) {
      if (old) running.connectionsOf(ME).babble(0, marshal(old));
      timers.pass(1);
    }
    expect(await ask(hosts, 0, getRequest(3n))).toMatchObject({ type: 'reply' });
  });

  test('would be answered nothing at all if he began anew', async () => {
    const { come, ask } = scene();
    const before = come();
    await ask(before, 0, getRequest(1n));
    before.close();
    expect(await ask(come(), 0, getRequest(2n))).toEqual({ type: 'silence' });
  });
});

/** A conversation with a host that says and greets what a test has it say, at first what the original does. */
function talkToHost(first: Hello = {}) {
  let greeting = first;
  let sent: (Message | undefined)[] = [];
  const network = {
    send: (_: number, message: Uint8Array) => sent.push(parse(message, false)) > 0,
    greeting: () => greeting,
    renew() {},
    names: [],
    trouble: () => undefined,
    close() {},
  };
  const dst = Buffer.from(HOST_NAMES[0] ?? '', 'hex');
  const timers = new VirtualTimers();
  const talk = new Conversation(network, 0, dst, SETTINGS, timers);
  const outcomes: string[] = [];
  talk.connected();
  const ask = (content: Uint8Array): void =>
    talk.ask({ content, ended: ({ type }) => outcomes.push(type) });
  return {
    outcomes,
    timers,
    talk,
    /** What was sent since the last time, in short. */
    sent(): readonly string[] {
      const all = sent;
      sent = [];
      return all.map((msg) => {
        if (msg?.type === 'single') return `${msg.seqno}: ${msg.content.type}`;
        if (msg?.type === 'ack') return `ack ${msg.seqno}`;
        if (msg?.type !== 'ask') return `${msg?.type}`;
        const { seqno, arrived, requests } = msg;
        return `${seqno}: ${requests.map(({ type }) => type).join(' ')} (${arrived})`;
      });
    },
    ask(key: bigint) {
      ask(getRequest(key));
      timers.pass(0);
    },
    askAll(...contents: readonly Uint8Array[]) {
      for (const content of contents) ask(content);
      timers.pass(0);
    },
    acknowledge: (seqno: number) => talk.received(marshal({ type: 'ack', seqno })),
    answer(seqno: number, key: bigint) {
      const content = { type: 'reply', key, value: undefined } as const;
      talk.received(marshal({ type: 'single', seqno, dst: ME, content }));
    },
    answerAll(seqno: number, ...contents: readonly Content[]) {
      talk.received(marshal({ type: 'answer', seqno, contents }));
      timers.pass(0);
    },
    greet(next: Hello) {
      greeting = next;
      talk.greeted();
    },
    reconnect(next = greeting) {
      talk.disconnected();
      greeting = next;
      talk.connected();
    },
  };
}

test('a host that sends answers again has one to the question that it acknowledges twice', () => {
  const { outcomes, ask, acknowledge, answer, reconnect } = talkToHost();
  ask(1n);
  acknowledge(1);
  answer(1, 1n);
  ask(2n);
  reconnect();
  acknowledge(2);
  answer(1, 1n);
  acknowledge(2);
  answer(2, 2n);
  expect(outcomes).toEqual(['reply', 'reply']);
});

test('an original host is sent something when it has acknowledged a question, for its answer to leave', () => {
  const { ask, acknowledge, answer, sent, outcomes } = talkToHost();
  ask(1n);
  expect(sent()).toEqual(['numbersRequest', '1: get']);
  acknowledge(1);
  expect(sent()).toEqual(['ack 0']);
  answer(1, 1n);
  ask(2n);
  acknowledge(2);
  expect(sent()).toEqual(['2: get', 'ack 1']);
  expect(outcomes).toEqual(['reply']);
});

test.each([
  ['lost if it may have been answered over an earlier connection', 'lost', true],
  ['unanswered otherwise', 'unanswered', false],
])('the answer to a question that is only acknowledged is %s', (_, outcome, isOld) => {
  const { outcomes, ask, acknowledge, reconnect } = talkToHost();
  ask(1n);
  if (isOld) reconnect();
  acknowledge(1);
  acknowledge(1);
  expect(outcomes).toEqual([outcome]);
});

test.each([
  ['in time', false],
  ['late', true],
])('an original host may be replaced by one that takes batches, and greets %s', (_, isLate) => {
  const { talk, ask, askAll, acknowledge, answer, reconnect, greet, sent } = talkToHost();
  ask(1n);
  acknowledge(1);
  answer(1, 1n);
  expect(talk.isOriginal).toBe(true);
  reconnect({ takesAsks: !isLate });
  if (isLate) greet({ takesAsks: true });
  expect(talk.isOriginal).toBe(false);
  sent();
  askAll(getRequest(2n), getRequest(3n));
  expect(sent()).toEqual(['2: get get (1)']);
});

describe('an order', () => {
  const order = shardOrder({ low: KEY_ZERO, high: KEY_INF }, HOST_NAMES[1] ?? '');

  test('is passed over by the next answer, if it was not refused', async () => {
    const { come, ask } = scene();
    const hosts = come();
    const ordered = ask(hosts, 0, order);
    expect(await ask(hosts, 0, statusRequest(KEY_ZERO, 0))).toMatchObject({ type: 'status' });
    expect(await ordered).toEqual({ type: 'unanswered' });
  });

  test('is refused to those who are no administrators', async () => {
    const { come, ask } = scene(['somebody']);
    expect(await ask(come(), 0, order)).toEqual({
      type: 'refusal',
      reason: 'only an administrator may move keys',
    });
  });
});

describe('a host that takes several requests in one message', () => {
  const DONE = { type: 'done' } as const;
  const replyTo = (key: bigint) => ({ type: 'reply', key, value: undefined }) as const;
  const [get, set] = [getRequest, (key: bigint) => setRequest(key, Buffer.from('x'))];
  const order = shardOrder({ low: KEY_ZERO, high: KEY_INF }, HOST_NAMES[1] ?? '');

  function scene() {
    const talk = talkToHost({ takesAsks: true });
    talk.askAll(get(1n), set(2n), get(3n));
    expect(talk.sent()).toEqual(['1: get set get (0)']);
    return talk;
  }

  test('gets in one what is asked at the same time, and orders by themselves', () => {
    const { sent, askAll, answerAll, acknowledge, outcomes } = scene();
    askAll(get(4n), order, set(5n), statusRequest(KEY_ZERO, 0));
    expect(sent()).toEqual(['4: get (0)', '5: shard', '6: set (0)', '7: statusRequest']);
    answerAll(1, replyTo(1n), DONE, replyTo(3n));
    answerAll(4, replyTo(4n));
    acknowledge(5);
    answerAll(5, DONE);
    expect(outcomes).toEqual(['reply', 'done', 'reply', 'reply', 'unanswered', 'done']);
  });

  test('gets as many bytes in one as any host accepts', () => {
    const { sent, askAll } = talkToHost({ takesAsks: true });
    const long = setRequest(1n, Buffer.alloc(900));
    askAll(long, long);
    expect(sent()).toEqual(['1: set (0)']); // No more may be in flight.
  });

  test('is told what has arrived with the next request, or later if there is none', () => {
    const { sent, ask, answerAll, timers, talk } = scene();
    answerAll(1, replyTo(1n), DONE, replyTo(3n));
    timers.pass(50);
    ask(4n);
    expect(sent()).toEqual(['4: get (3)']);
    answerAll(4, replyTo(4n));
    timers.pass(99);
    expect(sent()).toEqual([]);
    timers.pass(1);
    expect(sent()).toEqual(['ack 4']);
    ask(5n);
    answerAll(5, replyTo(5n));
    talk.close();
    expect(sent()).toEqual(['5: get (4)', 'ack 5']);
  });

  test('is asked again for what it had no room for, once all its answers have come', () => {
    const { sent, answerAll, timers, outcomes, talk } = scene();
    answerAll(1, replyTo(1n));
    expect(sent()).toEqual(['numbersRequest']);
    talk.received(marshal({ type: 'numbers', accepted: 1, acked: 0 }));
    timers.pass(0);
    expect(sent()).toEqual(['2: set get (1)']);
    answerAll(2, DONE, replyTo(3n));
    expect(outcomes).toEqual(['reply', 'done', 'reply']);
    timers.pass(99);
    expect(sent()).toEqual([]);
  });

  test('is not asked again while the other answers are on their way', () => {
    const { sent, answerAll, outcomes, talk, timers, ask } = scene();
    answerAll(1, replyTo(1n));
    ask(4n);
    answerAll(2, DONE);
    expect(sent()).toEqual(['numbersRequest', '4: get (1)']);
    timers.pass(90);
    answerAll(3, replyTo(3n));
    talk.received(marshal({ type: 'numbers', accepted: 3, acked: 0 }));
    expect(sent()).toEqual([]);
    expect(outcomes).toEqual(['reply', 'done', 'reply']);
  });

  test('may answer twice, and some of it again with what is new', () => {
    const { answerAll, outcomes, talk, sent, timers } = scene();
    answerAll(1, replyTo(1n), DONE);
    answerAll(1, replyTo(1n), DONE);
    // The acknowledgement was lost or is late.
    expect(sent()).toEqual(['numbersRequest', 'ack 2']);
    answerAll(2, DONE, replyTo(3n));
    expect(outcomes).toEqual(['reply', 'done', 'reply']);
    expect(talk.counters).toMatchObject({ answers: 3, repeatedAnswers: 2, strays: 0 });
    timers.pass(1000);
    expect(sent()).toEqual(['ack 3']);
  });

  test('is asked again soon if the first answers are missing, or cannot be read', () => {
    const { answerAll, answer, outcomes, talk, sent, timers } = scene();
    answerAll(3, replyTo(3n));
    expect(outcomes).toEqual([]);
    timers.pass(20);
    expect(sent()).toEqual(['1: get set get (0)']);
    const contents = [replyTo(1n), DONE, replyTo(3n)];
    const bytes = marshal({ type: 'answer', seqno: 1, contents });
    for (let end = 0; end < bytes.length; end++) talk.received(bytes.subarray(0, end));
    expect(outcomes).toEqual([]);
    answer(1, 1n);
    talk.received(bytes);
    expect(outcomes).toEqual(['reply', 'done', 'reply']);
  });

  test('cannot answer what it was not asked, nor in another way', () => {
    const { answerAll, outcomes, talk, ask } = talkToHost({ takesAsks: true });
    answerAll(1, DONE, replyTo(1n));
    ask(1n);
    answerAll(3, DONE, replyTo(2n), { type: 'refusal', reason: 'the store is full' });
    expect(outcomes).toEqual([]);
    answerAll(6, { type: 'redirect', key: 1n, owner: 'b0' }, replyTo(1n));
    expect(outcomes).toEqual(['redirect']);
    expect(talk.counters).toMatchObject({ answers: 7, strays: 6 });
  });

  test('may be replaced by an earlier release, and the other way round', () => {
    const { reconnect, sent, answer, answerAll, outcomes } = scene();
    answerAll(1, replyTo(1n));
    reconnect({});
    expect(sent()).toEqual(['numbersRequest', 'ack 1', '2: set', '3: get']);
    answer(2, 2n);
    reconnect({ takesAsks: true });
    expect(sent()).toEqual(['ack 2', '3: get (2)']);
    answerAll(3, replyTo(3n));
    expect(outcomes).toEqual(['reply', 'reply', 'reply']);
  });
});
