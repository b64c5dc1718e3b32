import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { expect, test } from 'vitest';
import { framed, onFrames } from '../../../harness/dev/testing/original/originalSockets.ts';
import { replyMessage } from '../../../harness/dev/testing/rsl/fakeReplicas.ts';
import { endPointOf } from '../../identity/identity.ts';
import { isHello } from '../../network/wire/hello.ts';
import { RslClient } from './client.ts';

test('the client sends a hello after a partial reply, so that an original server need not wait for a TCP ACK', async () => {
  const followUps: string[] = [];
  const server = createServer((socket) => {
    let rest: Buffer | undefined;
    onFrames(socket, (frames) => {
      for (const frame of frames) {
        const isRequest = frame.length === 32 && frame.readBigUInt64BE() === 0n;
        if (rest !== undefined) {
          followUps.push(isHello(frame) ? 'a hello' : 'something else');
          socket.write(rest);
          rest = undefined;
        } else if (isRequest) {
          const message = framed(replyMessage(Number(frame.readBigUInt64BE(8)), 'answered'));
          socket.write(message.subarray(0, 8));
          rest = message.subarray(8);
        }
      }
    });
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const publicKey = Buffer.from('key');
  const { port } = server.address() as AddressInfo;
  const identity = { friendlyName: 'S', publicKey, endPoint: endPointOf(publicKey) };
  const client = await RslClient.connect({
    friendlyName: 'Original',
    serviceType: 'IronRSLCounter',
    servers: [{ ...identity, host: '127.0.0.1', port }],
    useSsl: false,
  });
  try {
    const reply = await client.submit(Buffer.alloc(8));
    expect(Buffer.from(reply).toString()).toBe('answered');
    expect(followUps).toEqual(['a hello']);
  } finally {
    client.close();
    server.close();
  }
});
