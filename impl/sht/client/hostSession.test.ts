import { describe, expect, test } from 'vitest';
import { HOST_NAMES, RunningShtHosts } from '../../../harness/dev/testing/sht/runningShtHosts.ts';
import { VirtualTimers } from '../../../harness/simulator/clients/virtualTimers.ts';
import type { NetworkListener } from '../../client/network.ts';
import { SignalExchange } from '../../client/signalExchange.ts';
import type { Hello } from '../../network/wire/hello.ts';
import { decodeSignal, encodeSignal } from '../../network/wire/signals.ts';
import { type Content, KEY_INF, KEY_ZERO, type Message, marshal, parse } from '../messages.ts';
import { REPORT_MISSING } from '../parameters.ts';
import { HostSession } from './hostSession.ts';
import { type HostResponse, requestFromHost, ShtHosts } from './hosts.ts';
import { getRequest, keyOf, setRequest, shardCommand, statusRequest } from './messages.ts';

const ME = 'ad';
const SETTINGS = { inFlight: 9, inFlightBytes: 1000, retry: 100 };

function setUp(administrators?: readonly string[]) {
  const timers = new VirtualTimers();
  const running = new RunningShtHosts(timers, { ...(administrators && { administrators }) });
  /** Connects a client. A nonce marks its identity as used before. */
  const connect = (nonce?: bigint): ShtHosts => {
    const hosts = new ShtHosts(HOST_NAMES, running.network(ME), timers, { ...SETTINGS, nonce });
    timers.pass(30);
    return hosts;
  };
  const request = async (
    hosts: ShtHosts,
    host: number,
    content: Uint8Array,
  ): Promise<HostResponse> => {
    const answer = requestFromHost(hosts, host, content, 60_000);
    for (let round = 0; round < 200; round++) {
      timers.pass(20);
      await Promise.resolve();
    }
    timers.pass(60_000);
    return answer;
  };
  return { timers, running, connect, request };
}

describe('a client whose identity was used before', () => {
  test('continues from the previous sequence numbers', async () => {
    const { connect, request, running } = setUp();
    for (let round = 0n; round < 5n; round++) {
      const hosts = connect(1000n + round);
      const answer = await request(hosts, 0, getRequest(round));
      expect(answer.type === 'reply' && keyOf(answer.content)).toBe(round);
      hosts.close();
    }
    expect(running.hosts[0]?.peers.get(ME)?.accepted).toBe(10);
    expect(running.hosts[0]?.peers.get(ME)?.unacked.length).toBe(0);
  });

  test('does not mistake an old answer for the answer to a new request', async () => {
    const { timers, connect, request, running } = setUp();
    const previous = connect();
    for (const key of [1n, 2n])
      void requestFromHost(previous, 0, setRequest(key, Buffer.from('x')), 1e9);
    void requestFromHost(previous, 0, statusRequest(KEY_ZERO, 0), 1e9);
    timers.pass(11);
    running.connectionsOf(ME).disconnect(0); // The answers are lost, but the host keeps them.
    previous.close();
    timers.pass(1000);
    expect(running.hosts[0]?.peers.get(ME)?.unacked.length).toBe(3);
    expect(running.hosts[0]?.table.size).toBe(2);
    const hosts = connect(99n);
    await request(hosts, 0, setRequest(3n, Buffer.from('y')));
    const status = await request(hosts, 0, statusRequest(KEY_ZERO, 0));
    expect(status).toMatchObject({ type: 'status', keys: 3 });
    expect(hosts.counters.strays).toBe(3);
  });

  test('acknowledges nothing before it knows the sequence numbers', async () => {
    const { timers, connect, request, running } = setUp();
    const previous = connect();
    for (const key of [1n, 2n]) void requestFromHost(previous, 0, getRequest(key), 1e9);
    timers.pass(11);
    running.connectionsOf(ME).disconnect(0);
    previous.close();
    timers.pass(1000);
    const hosts = connect(99n);
    // Deliver an old answer twice. A duplicate is normally acknowledged immediately.
    const [old] = running.hosts[0]?.peers.get(ME)?.unacked ?? [];
    for (let round = 0; round < 2; round++) {
      if (old) running.connectionsOf(ME).inject(0, marshal(old));
      timers.pass(1);
    }
    expect(await request(hosts, 0, getRequest(3n))).toMatchObject({ type: 'reply' });
  });

  test('gets no answer if it starts again at sequence number 1', async () => {
    const { connect, request } = setUp();
    const previous = connect();
    await request(previous, 0, getRequest(1n));
    previous.close();
    expect(await request(connect(), 0, getRequest(2n))).toEqual({ type: 'silence' });
  });
});

test('resends a long request that the host has dropped after a sign of life', () => {
  const timers = new VirtualTimers();
  const [sent, pings] = [[], []];
  let listener: NetworkListener;
  const signals = new SignalExchange(timers, {
    write: (ping) => pings.push(decodeSignal(ping).value),
    isWaiting: () => listener.isWaitingFor?.(0) === true,
    onSilent() {},
  });
  const receive = (signal) => {
    signals.onReceived();
    signals.onSignal(signal);
  };
  const network = {
    send(_, message) {
      signals.onSent(message.length);
      return sent.push(message) > 0;
    },
    holdsData: () => signals.holdsData,
    helloOf: () => ({ takesAsks: true }),
    renew() {},
  };
  const connect = (each) => {
    listener = each;
    return network;
  };
  const hosts = new ShtHosts(HOST_NAMES, connect, timers, SETTINGS);
  listener.connected(0);
  expect(listener.isWaitingFor(0)).toBe(false);
  void requestFromHost(hosts, 0, setRequest(1n, new Uint8Array(20_000)), 60_000);
  timers.pass(1);
  receive(encodeSignal('busy'));
  timers.pass(600);
  expect([sent.length, pings.length]).toEqual([1, 1]);
  receive(encodeSignal('pong', pings[0]));
  timers.pass(800);
  expect(sent).toEqual([sent[0], sent[0]]);
});

/** Returns a session whose host is played by the test. By default the host looks like an original one. */
function mockHostSession(initialHello: Hello = {}) {
  let hello = initialHello;
  let sent: (Message | undefined)[] = [];
  const network = {
    send: (_: number, message: Uint8Array) => sent.push(parse(message, false)) > 0,
    helloOf: () => hello,
    renew() {},
    names: [],
    connectionError: () => undefined,
    close() {},
  };
  const dst = Buffer.from(HOST_NAMES[0] ?? '', 'hex');
  const timers = new VirtualTimers();
  const session = new HostSession(network, 0, dst, SETTINGS, timers);
  const outcomes: string[] = [];
  session.connected();
  const submit = (content: Uint8Array): void =>
    session.ask({ content, ended: ({ type }) => outcomes.push(type) });
  return {
    outcomes,
    timers,
    session,
    /** Returns a summary of the messages sent since the last call. */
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
    submitGet(key: bigint) {
      submit(getRequest(key));
      timers.pass(0);
    },
    submitAll(...contents: readonly Uint8Array[]) {
      for (const content of contents) submit(content);
      timers.pass(0);
    },
    acknowledge: (seqno: number) => session.received(marshal({ type: 'ack', seqno })),
    answer(seqno: number, key: bigint) {
      const content = { type: 'reply', key, value: undefined } as const;
      session.received(marshal({ type: 'single', seqno, dst: ME, content }));
    },
    answerAll(seqno: number, ...contents: readonly Content[]) {
      session.received(marshal({ type: 'answer', seqno, contents }));
      timers.pass(0);
    },
    sendHello(next: Hello) {
      hello = next;
      session.onHello();
    },
    reconnect(next = hello) {
      session.disconnected();
      hello = next;
      session.connected();
    },
  };
}

test('a request that is acknowledged twice still gets its answer if the host resends answers', () => {
  const { outcomes, submitGet, acknowledge, answer, reconnect } = mockHostSession();
  submitGet(1n);
  acknowledge(1);
  answer(1, 1n);
  submitGet(2n);
  reconnect();
  acknowledge(2);
  answer(1, 1n);
  acknowledge(2);
  answer(2, 2n);
  expect(outcomes).toEqual(['reply', 'reply']);
});

test('replies to an original host’s acknowledgement, so that the host flushes its answer', () => {
  const { submitGet, acknowledge, answer, sent, outcomes } = mockHostSession();
  submitGet(1n);
  expect(sent()).toEqual(['1: get']);
  acknowledge(1);
  expect(sent()).toEqual(['ack 0']);
  answer(1, 1n);
  submitGet(2n);
  acknowledge(2);
  expect(sent()).toEqual(['2: get', 'ack 1']);
  expect(outcomes).toEqual(['reply']);
});

test.each([
  ['lost if it may have been answered over an earlier connection', 'lost', true],
  ['unanswered otherwise', 'unanswered', false],
])('a request that is acknowledged but not answered counts as %s', (_, outcome, reconnects) => {
  const { outcomes, submitGet, acknowledge, reconnect } = mockHostSession();
  submitGet(1n);
  if (reconnects) reconnect();
  acknowledge(1);
  acknowledge(1);
  expect(outcomes).toEqual([outcome]);
});

test.each([
  ['in time', false],
  ['late', true],
])(
  'switches to batches when an original host is upgraded and its hello arrives %s',
  (_, isLate) => {
    const { session, submitGet, submitAll, acknowledge, answer, reconnect, sendHello, sent } =
      mockHostSession();
    submitGet(1n);
    acknowledge(1);
    answer(1, 1n);
    expect(session.isOriginal).toBe(true);
    reconnect({ takesAsks: !isLate });
    if (isLate) sendHello({ takesAsks: true });
    expect(session.isOriginal).toBe(false);
    sent();
    submitAll(getRequest(2n), getRequest(3n));
    expect(sent()).toEqual(['2: get get (1)']);
  },
);

describe('a shard command', () => {
  const command = shardCommand({ low: KEY_ZERO, high: KEY_INF }, HOST_NAMES[1] ?? '');

  test('is settled by the next answer, unless it was rejected', async () => {
    const { connect, request } = setUp();
    const hosts = connect();
    const commandOutcome = request(hosts, 0, command);
    expect(await request(hosts, 0, statusRequest(KEY_ZERO, 0))).toMatchObject({ type: 'status' });
    expect(await commandOutcome).toEqual({ type: 'unanswered' });
  });

  test('is rejected unless it is from an administrator', async () => {
    const { connect, request } = setUp(['another']);
    expect(await request(connect(), 0, command)).toEqual({
      type: 'refusal',
      reason: 'only an administrator may move keys',
    });
  });
});

describe('with a host that supports batches, a session', () => {
  const DONE = { type: 'done' } as const;
  const replyTo = (key: bigint) => ({ type: 'reply', key, value: undefined }) as const;
  const [get, set] = [getRequest, (key: bigint) => setRequest(key, Buffer.from('x'))];
  const command = shardCommand({ low: KEY_ZERO, high: KEY_INF }, HOST_NAMES[1] ?? '');

  function setUp() {
    const mock = mockHostSession({ takesAsks: true });
    mock.submitAll(get(1n), set(2n), get(3n));
    expect(mock.sent()).toEqual(['1: get set get (0)']);
    return mock;
  }

  test('acknowledges answers separately if a batch requests reports of missing keys', () => {
    const { session, timers, sent, answerAll } = mockHostSession({ takesAsks: true });
    const submitDeletion = () => {
      session.ask({ content: setRequest(1n, undefined), reportsMissing: true, ended() {} });
      timers.pass(0);
    };
    submitDeletion();
    expect(sent()).toEqual([`1: set (${REPORT_MISSING})`]);
    answerAll(1, DONE);
    submitDeletion();
    expect(sent()).toEqual(['ack 1', `2: set (${REPORT_MISSING})`]);
  });

  test('batches concurrent gets and sets, and sends other requests singly', () => {
    const { sent, submitAll, answerAll, acknowledge, outcomes } = setUp();
    submitAll(get(4n), command, set(5n), statusRequest(KEY_ZERO, 0));
    expect(sent()).toEqual(['4: get (0)', '5: shard', '6: set (0)', '7: statusRequest']);
    answerAll(1, replyTo(1n), DONE, replyTo(3n));
    answerAll(4, replyTo(4n));
    acknowledge(5);
    answerAll(5, DONE);
    expect(outcomes).toEqual(['reply', 'done', 'reply', 'reply', 'unanswered', 'done']);
  });

  test('limits the bytes in a batch', () => {
    const { sent, submitAll } = mockHostSession({ takesAsks: true });
    const long = setRequest(1n, Buffer.alloc(900));
    submitAll(long, long);
    expect(sent()).toEqual(['1: set (0)']); // No more may be in flight.
  });

  test('piggybacks acknowledgements on the next request, or sends them after a delay', () => {
    const { sent, submitGet, answerAll, timers, session } = setUp();
    answerAll(1, replyTo(1n), DONE, replyTo(3n));
    timers.pass(50);
    submitGet(4n);
    expect(sent()).toEqual(['4: get (3)']);
    answerAll(4, replyTo(4n));
    timers.pass(99);
    expect(sent()).toEqual([]);
    timers.pass(1);
    expect(sent()).toEqual(['ack 4']);
    submitGet(5n);
    answerAll(5, replyTo(5n));
    session.close();
    expect(sent()).toEqual(['5: get (4)', 'ack 5']);
  });

  test('resends the unserved rest of a batch once all answers have arrived', () => {
    const { sent, answerAll, timers, outcomes, session } = setUp();
    answerAll(1, replyTo(1n));
    expect(sent()).toEqual(['numbersRequest']);
    session.received(marshal({ type: 'numbers', accepted: 1, acked: 0 }));
    timers.pass(0);
    expect(sent()).toEqual(['2: set get (1)']);
    answerAll(2, DONE, replyTo(3n));
    expect(outcomes).toEqual(['reply', 'done', 'reply']);
    timers.pass(99);
    expect(sent()).toEqual([]);
  });

  test('does not resend while the remaining answers are in flight', () => {
    const { sent, answerAll, outcomes, session, timers, submitGet } = setUp();
    answerAll(1, replyTo(1n));
    submitGet(4n);
    answerAll(2, DONE);
    expect(sent()).toEqual(['numbersRequest', '4: get (1)']);
    timers.pass(90);
    answerAll(3, replyTo(3n));
    session.received(marshal({ type: 'numbers', accepted: 3, acked: 0 }));
    expect(sent()).toEqual([]);
    expect(outcomes).toEqual(['reply', 'done', 'reply']);
  });

  test('tolerates duplicate and overlapping answers', () => {
    const { answerAll, outcomes, session, sent, timers } = setUp();
    answerAll(1, replyTo(1n), DONE);
    answerAll(1, replyTo(1n), DONE);
    // The acknowledgement was lost or is late.
    expect(sent()).toEqual(['numbersRequest', 'ack 2']);
    answerAll(2, DONE, replyTo(3n));
    expect(outcomes).toEqual(['reply', 'done', 'reply']);
    expect(session.counters).toMatchObject({ answers: 3, repeatedAnswers: 2, strays: 0 });
    timers.pass(1000);
    expect(sent()).toEqual(['ack 3']);
  });

  test('retries soon if the first answers are missing or malformed', () => {
    const { answerAll, answer, outcomes, session, sent, timers } = setUp();
    answerAll(3, replyTo(3n));
    expect(outcomes).toEqual([]);
    timers.pass(20);
    expect(sent()).toEqual(['1: get set get (0)']);
    const contents = [replyTo(1n), DONE, replyTo(3n)];
    const bytes = marshal({ type: 'answer', seqno: 1, contents });
    for (let end = 0; end < bytes.length; end++) session.received(bytes.subarray(0, end));
    expect(outcomes).toEqual([]);
    answer(1, 1n);
    session.received(bytes);
    expect(outcomes).toEqual(['reply', 'done', 'reply']);
  });

  test('ignores answers that match no request', () => {
    const { answerAll, outcomes, session, submitGet } = mockHostSession({ takesAsks: true });
    answerAll(1, DONE, replyTo(1n));
    submitGet(1n);
    answerAll(3, DONE, replyTo(2n), { type: 'refusal', reason: 'the store is full' });
    expect(outcomes).toEqual([]);
    answerAll(6, { type: 'redirect', key: 1n, owner: 'b0' }, replyTo(1n));
    expect(outcomes).toEqual(['redirect']);
    expect(session.counters).toMatchObject({ answers: 7, strays: 6 });
  });

  test('keeps batching while the hello of a new connection is late', () => {
    const { reconnect, sent, answerAll, outcomes } = setUp();
    answerAll(1, replyTo(1n));
    reconnect({});
    expect(sent()).toEqual(['numbersRequest', 'ack 1', '2: set get (1)']);
    answerAll(2, DONE, replyTo(3n));
    expect(outcomes).toEqual(['reply', 'done', 'reply']);
  });
});
