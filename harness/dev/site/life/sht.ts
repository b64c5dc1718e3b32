/** # The life of a get in SHT, while its key moves */
import { DEFAULT } from '../../../../protocol/sht/configuration.ts';
import type { Request } from '../../../../protocol/sht/messages.ts';
import { writeMessage } from '../../../../refinement/sht/wire.ts';
import type { EndPoint } from '../../../../spec/framework/environment.ts';
import type { State } from '../../../../spec/sht/service.ts';
import { shtHosts } from '../../../services/sht/hosts.ts';
import { runScript, type ScriptStep } from './script.ts';
import type { Walkthrough } from './walkthrough.ts';

const hosts = () => ({
  ...shtHosts({
    hosts: 2,
    clients: 1,
    keys: 1,
    administrators: true,
    durable: true,
    parameters: DEFAULT,
  }),
  showSpec: ({ executed }: State) => `${executed.length} executed`,
});

const KEY = 7n;
const GET: Request = { type: 'get', key: KEY };

const request = (dst: EndPoint, seqno: number, content: Request): ScriptStep => ({
  src: '01',
  dst,
  msg: writeMessage({ type: 'ask', seqno, arrived: seqno - 1, requests: [content] }, false),
});

const MOVE = writeMessage(
  {
    type: 'single',
    seqno: 1,
    dst: 'a0',
    content: { type: 'shard', range: { low: 5n, high: 10n }, recipient: 'b0' },
  },
  false,
);

export const MOVING_KEY: Walkthrough = {
  run: (steps) => runScript(hosts(), { steps, background: [] }),
  parts: [
    `# The life of a request: a get in SHT

The hosts \`A\` and \`B\` share a hash table. Only the *owner* of a key serves it, and at first \`A\` owns all keys. Then
\`client1\` reads key 7 twice. During the second get, the administrator \`admin1\` moves the key to \`B\`.

A script plays the clients and the network. The hosts are the real ones, with default parameters and simulated disks, checked at
[every boundary](../levels.md). Each row has the **action** of \`protocol/\`, and the **code** of \`impl/\` that took it.
[The **specification**](../../../spec/sht/service.ts) is one table without owners, and a log of the executed requests. It
takes its step \`next\`, or it *stutters*: its state stays the same.

## At the owner, a request is one step

The client sets the key, and reads it. An \`ask\` carries a batch of requests, here of one. The number before the colon is a
sequence number for this pair of sender and receiver. With it a host recognises duplicates.`,
    [
      request('a0', 1, { type: 'set', key: KEY, value: 'red' }),
      {
        host: 'a0',
        action: 'serve',
        receives: 'ask(1:set(7,"red"))',
        replies: 'answer(1:done)',
        spec: '1 executed',
      },
      request('a0', 2, GET),
      {
        host: 'a0',
        action: 'serve',
        receives: 'ask(2:get(7))',
        replies: 'answer(2:reply(7,"red"))',
        spec: '2 executed',
      },
    ],
    `## The key moves under a get

The client sends another get, but the command to move the keys 5 to 9 arrives first. \`A\` accepts the message, and then
checks and records the command. In one further step it deletes the keys, notes \`B\` as their owner, and sends their values
in a *delegation*.`,
    [
      request('a0', 3, GET),
      { src: 'ad', dst: 'a0', msg: MOVE },
      { host: 'a0', action: 'accept', receives: '1:shard([5,10),b0)', replies: 'ack(1)' },
      { host: 'a0', action: 'shard' },
      { host: 'a0', action: 'delegate' },
    ],
    `Now no host owns key 7, yet the specification's table is unchanged.
[The abstraction function](../../../refinement/sht/service.ts) finds the value in the delegation.

## Without an owner, the get waits

\`A\` redirects the client to \`B\`. The delegation has not arrived there, so \`B\` redirects it back. Neither host replies
that the key has no value, and a redirected request has no effect.`,
    [
      {
        host: 'a0',
        action: 'serve',
        receives: 'ask(3:get(7))',
        replies: 'answer(3:redirect(7,b0))',
      },
      request('b0', 1, GET),
      {
        host: 'b0',
        action: 'serve',
        receives: 'ask(1:get(7))',
        replies: 'answer(1:redirect(7,a0))',
      },
    ],
    `## The new owner replies

\`B\` writes the delegation to its disk, acknowledges it, and adopts the keys. Until that acknowledgement arrives, \`A\` keeps
the delegation and would resend it. The client's next try at \`B\` succeeds.`,
    [
      { host: 'b0', action: 'accept', receives: '1:delegate([5,10),1 keys)' },
      { host: 'b0', action: 'adopt' },
      { host: 'a0', action: 'onAck', receives: 'ack(1)' },
      request('b0', 2, GET),
      {
        host: 'b0',
        action: 'serve',
        receives: 'ask(2:get(7))',
        replies: 'answer(2:reply(7,"red"))',
        spec: '3 executed',
      },
    ],
    `**The specification saw one set, two gets, and no move.** At all times the key was at exactly one host or in exactly one
delegation. [A host that kept the keys that it delegates](../why/moving-keys.md) would break this.`,
  ],
  conclusion: `## What is proved

This page shows one behaviour. \`ironfleet prove sht\` covers all behaviours of \`protocol/sht\`, for any number of hosts: gets
and sets take effect on one table, no two hosts claim a key, and every key survives restarts and lost packets.
[The theorem](../reference/theorems.md#prove-sht) lists every claim and the trusted files, and
[ownership.ts](../../../refinement/sht/proof/ownership.ts) has the core of the proof.

That \`impl/\` takes only the protocol's steps is [tested, not proved](../trust.md).`,
};
