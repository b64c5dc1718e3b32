/**
 * # A client and three fake replicas
 *
 * A fixture for testing which requests a client sends to which replica.
 */
import type { RequestError } from '../../../../impl/client/errors.ts';
import {
  RslClient,
  type RslClientOptions,
  type SubmitOptions,
} from '../../../../impl/rsl/client/client.ts';
import { VirtualTimers } from '../../../simulator/clients/virtualTimers.ts';
import { FakeReplicas } from './fakeReplicas.ts';

/** The maximum message delay, in milliseconds. */
export const DELAY = 10;

/** Creates a client connected to three replicas. Replica 0 is the leader. */
export function clientFixture(options: RslClientOptions = {}, allReply = false) {
  const timers = new VirtualTimers();
  const replicas = new FakeReplicas({ servers: 3, allReply, delay: DELAY }, timers, 7);
  const client = RslClient.over(replicas.network, timers, options);
  for (const server of [0, 1, 2]) replicas.connect(server);
  let requests = 0;
  /** Submits `count` requests. Each promise resolves to the reply or the error. */
  const request = (
    count: number,
    submitOptions: SubmitOptions = {},
  ): Promise<string | RequestError>[] =>
    Array.from({ length: count }, () =>
      client.submit(Buffer.from(`${requests++}`), submitOptions).then(
        (reply) => Buffer.from(reply).toString(),
        (error: RequestError) => error,
      ),
    );
  /** Submits `count` requests and ignores the results. */
  const submit = (count: number): void => void request(count);
  /** Returns the requests sent since the last call. `0: 3 4` means requests 3 and 4 to server 0. */
  const sentNow = (): string[] => {
    const lines: string[] = [];
    for (const { server, number } of replicas.sent.splice(0)) {
      if (lines.at(-1)?.startsWith(`${server}:`)) lines.push(`${lines.pop()} ${number}`);
      else lines.push(`${server}: ${number}`);
    }
    return lines;
  };
  /** Completes `count` requests, so that the client learns which replica is the leader. */
  const warmUp = async (count = 1): Promise<void> => {
    for (const reply of request(count)) {
      timers.pass(5 * DELAY);
      await reply;
    }
    sentNow();
  };
  return { timers, replicas, client, request, submit, sentNow, warmUp };
}
