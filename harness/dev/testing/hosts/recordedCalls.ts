/** # Traces of a described system under load, which are the same in every run */
import type { AnyMessage } from '../../../../spec/framework/support/messages.ts';
import type { CompiledSystem } from '../../../models/compile/compiledSystem.ts';
import { serverDefinitionOf } from '../../../models/serve/serving.ts';
import { Random } from '../../../simulator/random.ts';
import { RecordedHosts } from './recordedHosts.ts';

/** A client then resends its request to the next host. */
const RETRY_MS = 200;
const OUTAGE_MS = 1_500;

export interface Load {
  readonly clients: number;
  readonly calls: number;
  /** `call` counts the calls of all clients. */
  request(id: number, call: number, random: Random): AnyMessage;
  /** Before each of these calls, the next host is cut off for a while. */
  readonly outages?: readonly number[];
}

/** Half of the calls read one of 50 keys of the example of Viewstamped Replication, and the others write it. */
export const mapRequest: Load['request'] = (id, call, random) => ({
  type: 'request',
  id,
  key: `key${random.below(50)}`,
  value: random.pick([undefined, `${call}`]),
});

/** Runs three hosts in memory until all calls are answered. Returns the paths of their traces. */
export function recordCalls(system: CompiledSystem, folder: string, load: Load): readonly string[] {
  const { serviceType, settings, createHost } = serverDefinitionOf(system);
  const parameters = Object.fromEntries(
    Object.entries(settings).map(([name, [first]]) => [name, first]),
  );
  const hosts = new RecordedHosts(folder, {
    serviceType,
    parameters,
    createHost: (me, all) => createHost(me, all, parameters as never),
  });
  const random = new Random(1);
  const clients = new Map(
    Array.from({ length: load.clients }, (_, index) => [
      `${index}`.padStart(64, '0'),
      { id: 0, host: 0, retryAt: 0, request: undefined as AnyMessage | undefined },
    ]),
  );
  let outage = { host: '', until: 0 };
  hosts.isLost = ({ src, dst }) => hosts.now < outage.until && [src, dst].includes(outage.host);
  for (let calls = 0, answered = 0; answered < load.calls; hosts.now++) {
    for (const [name, client] of clients) {
      if (client.request === undefined && calls < load.calls && random.below(2) === 0) {
        const index = load.outages?.indexOf(calls) ?? -1;
        if (index >= 0) outage = { host: hosts.ids[index % 3] ?? '', until: hosts.now + OUTAGE_MS };
        client.request = load.request(++client.id, calls++, random);
      } else if (client.request !== undefined && client.retryAt <= hosts.now) client.host++;
      else continue;
      client.retryAt = hosts.now + RETRY_MS;
      hosts.post(name, hosts.ids[client.host % 3] ?? '', system.codec.encode(client.request));
    }
    for (const host of hosts.hosts.keys()) hosts.settle([host]);
    for (const { dst, bytes } of hosts.externalPackets.splice(0)) {
      const client = clients.get(dst);
      const reply = system.codec.decode(bytes);
      if (!client?.request || !reply || !system.clients?.answers(reply, client.request)) continue;
      client.request = undefined;
      answered++;
    }
  }
  hosts.close();
  return hosts.paths;
}
