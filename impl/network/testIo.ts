/**
 * # A smoke test for the transport
 *
 * Run one instance for each server of a service. Every second it sends a message to a random server, possibly itself,
 * and it prints each received message with its sender. It interoperates with the original's program.
 *
 * Follows TestIoFramework/Program.cs of IronFleet; departs from it in that it can be stopped.
 */
import { randomInt } from 'node:crypto';
import { describe, describeEndPoint, ownServer } from '../identity/identity.ts';
import { terminalLine } from '../support/terminalText.ts';
import { type ServerTransportOptions, Transport } from './transport.ts';

export interface TestIoOptions extends Omit<ServerTransportOptions, 'acceptClients'> {
  readonly print: (line: string) => void;
  /** Interval between messages, in milliseconds. Default: 1000. */
  readonly pauseMs?: number;
}

/** Sends and prints messages until `stop` is aborted. Throws a {@link UsageError} if it cannot start. */
export async function testIo(options: TestIoOptions, stop: AbortSignal): Promise<void> {
  const { service, pauseMs = 1000 } = options;
  const print = (line: string): void => options.print(terminalLine(line));
  ownServer(service, options.me);
  const transport = await Transport.start({ ...options, warn: print });

  const sendTestMessage = (): void => {
    const server = service.servers[randomInt(service.servers.length)];
    if (server === undefined) return;
    const message = `Hello ${randomInt(10_000)}`;
    print(`Sending message ${message} to ${describe(server)}`);
    transport.send(server.endPoint, new TextEncoder().encode(message));
    transport.flush();
  };

  transport.onWaiting = () => {
    for (let packet = transport.receive(); packet; packet = transport.receive()) {
      const message = new TextDecoder().decode(packet.bytes);
      print(`Received message ${message} from ${describeEndPoint(service, packet.src)}`);
    }
  };
  sendTestMessage();
  const timer = setInterval(sendTestMessage, pauseMs);
  if (!stop.aborted) {
    await new Promise((resolve) => stop.addEventListener('abort', resolve, { once: true }));
  }
  clearInterval(timer);
  await transport.close();
}
