import { describe, expect, test } from 'vitest';
import { simulate } from '../../harness/dev/testing/checkers/simulate.ts';
import { receive } from '../../harness/dev/testing/checkers/singleSteps.ts';
import { SERVICES } from '../../harness/dev/testing/sht/services.ts';
import { HOSTS, host, PARAMETERS } from '../../harness/dev/testing/sht/shtHosts.ts';
import { MOVING, peerWith, singlePacket } from '../../harness/dev/testing/sht/shtScenes.ts';
import type { ShtConfig } from '../../harness/services/sht/configuration.ts';
import { shtProtocol } from '../../harness/services/sht/hosts.ts';
import type { Step } from '../../protocol/framework/action.ts';
import { serve } from '../../protocol/sht/batchedRequests.ts';
import { clearPending, type Host, sendTo } from '../../protocol/sht/host.ts';
import type { Content, Message, Request, SingleMessage } from '../../protocol/sht/messages.ts';
import { difference } from '../../spec/framework/difference.ts';
import type { Packet } from '../../spec/framework/environment.ts';
import type { State } from '../../spec/sht/service.ts';
import { Ghost } from './ghost.ts';
import { corresponds } from './service.ts';

const SETTING = { configuration: { hosts: HOSTS }, parameters: PARAMETERS };

const GET: Request = { type: 'get', key: 1n };
const SET: Request = { type: 'set', key: 1n, value: 'x' };
const reply = (value: string | undefined, key = 1n): Content => ({ type: 'reply', key, value });

/** Returns host a, which owns all keys, with a message from client x waiting. */
const hostWaitingWith = (content: Content): Host =>
  host(
    { received: singlePacket('x', 'a', 1, content), peers: new Map([['x', peerWith(1, 0)]]) },
    PARAMETERS,
    {},
    'a',
  );

/** Returns the ghost state after the `external` packets were sent and host a took `step`. */
function ghostAfter(
  before: Host,
  step: Step<Host, Message>,
  ...external: Packet<Message>[]
): Ghost {
  const others = HOSTS.slice(1).map((me) => host({}, PARAMETERS, {}, me));
  const ghost = new Ghost(SETTING, [before, ...others]);
  for (const packet of external) ghost.onExternalPacket(packet);
  const packet = external.find(({ msg }) => msg.type === 'ask');
  ghost.onStep({ host: 0, action: 'act', before, packet, step });
  return ghost;
}

/** The step in which host a processes its waiting message and sends `content` to `dst`. */
const answerStep = (before: Host, dst: string, content: Content) =>
  sendTo(clearPending(before), dst, content);

const sentIn = ({ sends }: Step<Host, Message>): Packet<SingleMessage> =>
  sends[0] as Packet<SingleMessage>;

describe('a request takes effect', () => {
  const row = { client: 'x', server: 'a', seqno: 1, replySeqno: 1 };

  test.each<[string, Content, Content, object]>([
    ['a get', GET, reply(undefined), { request: GET, reply: undefined }],
    ['a set', SET, reply('x'), { request: SET, reply: 'x' }],
  ])('in the step in which a host processes it and replies: %s', (_, request, response, rest) => {
    const before = hostWaitingWith(request);
    const ghost = ghostAfter(before, answerStep(before, 'x', response));
    expect([...ghost.history.state.executed]).toEqual([{ ...row, ...rest }]);
  });

  test.each<[string, Content, (before: Host) => Step<Host, Message>]>([
    ['leaves it waiting', GET, (h) => sendTo(h, 'x', reply(undefined))],
    ['redirects it', GET, (h) => answerStep(h, 'x', { type: 'redirect', key: 1n, owner: 'b' })],
    ['replies to another client', GET, (h) => answerStep(h, 'y', reply(undefined))],
    ['does not answer', SET, (h) => ({ state: clearPending(h), sends: [] })],
    ['answers a message that is not a request', reply('x'), (h) => answerStep(h, 'x', reply('x'))],
  ])('but not if the host %s', (_, request, step) => {
    const before = hostWaitingWith(request);
    expect(ghostAfter(before, step(before)).history.state.executed.length).toBe(0);
  });
});

describe('batched requests', () => {
  const MISSING: Request = { type: 'get', key: 2n };
  const batch: Packet<Message> = {
    src: 'x',
    dst: 'a',
    msg: { type: 'ask', seqno: 1, arrived: 0, requests: [SET, GET, MISSING] },
  };
  const row = { client: 'x', server: 'a' };

  /** Serves the batch at host a, which has already accepted its first `accepted` requests. */
  const serveBatch = (accepted: number) => {
    const peers = new Map([['x', peerWith(accepted, accepted)]]);
    const before = host({ peers }, PARAMETERS, {}, 'a');
    const step = receive(serve, before, batch.src, batch.msg);
    return { sends: step.sends, ghost: ghostAfter(before, step, batch) };
  };

  test('take effect one after the other, in the step in which they are answered', () => {
    const { sends, ghost } = serveBatch(0);
    expect([...ghost.history.state.executed]).toEqual([
      { ...row, seqno: 1, request: SET, reply: 'x', replySeqno: 1 },
      { ...row, seqno: 2, request: GET, reply: 'x', replySeqno: 2 },
      { ...row, seqno: 3, request: MISSING, reply: undefined, replySeqno: 3 },
    ]);
    expect(sends.map((packet) => corresponds(packet, ghost))).toEqual([undefined]);
  });

  test('take effect only if they were not accepted before', () => {
    expect([...serveBatch(2).ghost.history.state.executed]).toEqual([
      { ...row, seqno: 3, request: MISSING, reply: undefined, replySeqno: 3 },
    ]);
  });

  test('are answered only with what is in the log', () => {
    const { ghost } = serveBatch(0);
    const answer = (seqno: number, ...contents: readonly Content[]): Packet<Message> => ({
      src: 'a',
      dst: 'x',
      msg: { type: 'answer', seqno, contents },
    });
    const unexecuted = { failed: 'what a server replies was executed' };
    expect(corresponds(answer(1, { type: 'done' }, reply('x')), ghost)).toBeUndefined();
    expect(corresponds(answer(1, { type: 'done' }, reply('y')), ghost)).toEqual(unexecuted);
    expect(corresponds(answer(4, { type: 'done' }), ghost)).toEqual(unexecuted);
    expect(corresponds({ ...answer(1, { type: 'done' }), dst: 'y' }, ghost)).toEqual(unexecuted);
  });
});

describe('packet correspondence (B4)', () => {
  const request = singlePacket('x', 'a', 1, GET);
  const before = hostWaitingWith(GET);
  const step = answerStep(before, 'x', reply(undefined));
  const packet = sentIn(step);
  const unexecuted = { failed: 'what a server replies was executed' };

  test('requires a host’s reply to match a row of the log', () => {
    const ghost = ghostAfter(before, step, request);
    expect(corresponds(packet, ghost)).toBeUndefined();
    const wrong: readonly Packet<Message>[] = [
      { ...packet, dst: 'y' },
      { ...packet, src: 'b' },
      { ...packet, msg: { ...packet.msg, seqno: 2 } },
      { ...packet, msg: { ...packet.msg, content: reply('x') } },
      { ...packet, msg: { ...packet.msg, content: reply(undefined, 2n) } },
    ];
    for (const each of wrong) expect(corresponds(each, ghost)).toEqual(unexecuted);
    expect(corresponds({ ...packet, src: 'mallory' }, ghost)).toBeUndefined();
    expect(corresponds({ ...packet, msg: { type: 'ack', seqno: 9 } }, ghost)).toBeUndefined();
  });

  test.each<[string, ...Packet<Message>[]]>([
    ['nothing was sent'],
    ['another client sent it', singlePacket('y', 'a', 1, GET)],
    ['it was sent to another host', singlePacket('x', 'b', 1, GET)],
    ['it was sent with another sequence number', singlePacket('x', 'a', 2, GET)],
    ['it was sent with another key', singlePacket('x', 'a', 1, { ...GET, key: 2n })],
    [
      'another request was sent',
      singlePacket('x', 'a', 1, { type: 'set', key: 1n, value: undefined }),
    ],
  ])('fails for an executed request if %s', (_, ...external) => {
    const unsent = { failed: 'what was executed was sent by its client to that server' };
    expect(corresponds(packet, ghostAfter(before, step, ...external))).toEqual(unsent);
    expect(corresponds(packet, ghostAfter(before, step, ...external, request))).toBeUndefined();
  });

  test('finds old replies in the log', () => {
    const ghost = ghostAfter(before, step, request);
    for (let seqno = 2; seqno < 9; seqno++) {
      const next = { ...hostWaitingWith(GET), peers: new Map([['x', peerWith(seqno, seqno - 1)]]) };
      next.received = singlePacket('x', 'a', seqno, GET);
      ghost.onExternalPacket(next.received);
      const later = answerStep(next, 'x', reply(undefined));
      ghost.onStep({ host: 0, action: 'get', before: next, packet: undefined, step: later });
      expect(corresponds(sentIn(later), ghost)).toBeUndefined();
    }
    expect(ghost.history.state.executed.length).toBe(8);
    expect(corresponds(packet, ghost)).toBeUndefined();
  });
});

describe('the ghost state', () => {
  test('starts with the values at all locations', () => {
    const { map } = new Ghost(SETTING, MOVING.hosts).history.state;
    expect([...map]).toEqual([
      [1n, 'one'],
      [12n, 'k'],
      [31n, 'z'],
    ]);
  });

  test('is independent of its copies', () => {
    const service = shtProtocol(SERVICES[2] as ShtConfig);
    const copies: { readonly copy: Ghost; readonly spec: State; readonly wasSent: boolean }[] = [];
    const last = singlePacket('client1', 'a', 1, GET);
    let events = 0;
    const { monitor } = simulate(
      {
        ...service,
        watch: () => ({
          step: (_, ghost) => {
            if (++events % 50 !== 0) return;
            const copy = ghost.copy();
            const wasSent = copy.sent.has('client1', 'a', last.msg);
            copies.push({ copy, spec: copy.history.state, wasSent });
          },
          sometimes: () => ({}),
        }),
      },
      3,
      900,
    );
    monitor.observeExternalPacket(last);
    expect(copies.length).toBeGreaterThan(5);
    for (const { copy, spec, wasSent } of copies) {
      expect(difference(spec, copy.history.state)).toBeUndefined();
      expect(copy.sent.has('client1', 'a', last.msg)).toBe(wasSent);
      // Changing the copy must not affect the monitor.
      const before = copy.hosts[0] as Host;
      const state = { ...before, table: before.table.with(0n, 'diverged') };
      copy.onStep({
        host: 0,
        action: 'set',
        before,
        packet: undefined,
        step: { state, sends: [] },
      });
    }
    expect(monitor.spec.map.get(0n)).not.toBe('diverged');
    monitor.checkAll();
  });
});
