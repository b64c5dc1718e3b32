/**
 * # The hosts of a description's servers, in memory, with the servers' own trace writer
 *
 * A random scheduler delivers packets as the description's `network` allows, runs the clients, and restarts the hosts
 * that `ironfleet crash` would kill.
 */
import { join } from 'node:path';
import type { Io } from '../../../impl/framework/io.ts';
import { decode } from '../../../impl/framework/messageBytes.ts';
import { OrderedIo } from '../../../impl/framework/orderedIo.ts';
import type { HostAdapter, RunningHost } from '../../../impl/framework/runningHost.ts';
import { TraceWriter } from '../../../impl/trace/traceWriter.ts';
import type { ChannelGuarantees } from '../../../protocol/framework/described/network.ts';
import type { ServerDefinition } from '../../models/serve/serving.ts';
import { campaignAt } from '../../models/system.ts';
import type { Random } from '../../simulator/random.ts';
import { checkTracesOf, type TraceReport } from '../../traces/checkTraces.ts';
import type { InFlightPacket } from '../testing/hosts/hostsInMemory.ts';
import { MemoryStorage } from '../testing/hosts/memoryStorage.ts';
import { endPoint } from '../testing/hosts/recordedHosts.ts';
import { withDirectory } from '../testing/hosts/traces.ts';
import type { Untyped } from './naiveHost.ts';

const RATES = { loss: 0.05, duplication: 0.1, restart: 0.02, request: 0.15, delivery: 0.7 };
const MAX_PAUSE_MS = 10;

interface ServerSetup {
  readonly serving: ServerDefinition;
  readonly description: Untyped;
  readonly config: { readonly hosts: number; readonly settings: Untyped };
  readonly channels: ChannelGuarantees | undefined;
}

interface Server {
  readonly host: HostAdapter<RunningHost>;
  readonly writer: TraceWriter;
  readonly startedAt: number;
}

interface Client {
  id: number;
  request: Uint8Array | undefined;
}

/** Runs the servers of a system with an implementation for so many events, and checks their traces. */
export function checkRecordedServers(
  system: Untyped,
  config: ServerSetup['config'],
  random: Random,
  events: number,
): TraceReport {
  const { serving, description, traces } = system;
  const { channels } = campaignAt(system).behaviours(config);
  return withDirectory((directory) => {
    const servers = new RecordedServers(
      { serving, description, config, channels },
      directory,
      random,
    );
    servers.run(events);
    return checkTracesOf(traces, servers.paths);
  });
}

class RecordedServers {
  readonly paths: readonly string[];
  readonly #setup: ServerSetup;
  readonly #random: Random;
  readonly #names: readonly string[];
  readonly #disks: readonly MemoryStorage[];
  readonly #servers: Server[];
  readonly #clients: ReadonlyMap<string, Client>;
  readonly #packets: InFlightPacket[] = [];
  #time = 0;
  #restarts = 0;

  constructor(setup: ServerSetup, directory: string, random: Random) {
    const numbered = (count: number, first: number) =>
      Array.from({ length: count }, (_, index) => endPoint((first + index).toString(16)));
    this.#setup = setup;
    this.#random = random;
    this.#names = numbered(setup.config.hosts, 0);
    const clients = numbered(setup.serving.clients?.count ?? 0, setup.config.hosts);
    this.#clients = new Map(clients.map((name) => [name, { id: 0, request: undefined }]));
    this.paths = this.#names.map((_, index) => join(directory, `${index + 1}.trace`));
    this.#disks = this.#names.map(() => new MemoryStorage());
    this.#servers = this.paths.map((path, index) =>
      this.#start(index, TraceWriter.create(path, true)),
    );
  }

  /** Runs so many events, and then stops the servers. */
  run(events: number): void {
    const random = this.#random;
    for (let event = 0; event < events; event++) {
      const index = random.below(this.#names.length);
      if (random.happens(RATES.restart)) this.#restart(index);
      else if (random.happens(RATES.request)) this.#request(index);
      else if (this.#packets.length > 0 && random.happens(RATES.delivery)) this.#deliver();
      else this.#wake(index);
    }
    for (const { writer } of this.#servers) writer.close(true);
  }

  #start(index: number, writer: TraceWriter): Server {
    const { serving, config } = this.#setup;
    const disk = this.#disks[index] as MemoryStorage;
    const storage = {
      isQuiet: true,
      isLong: false,
      save() {},
      write(record: readonly Uint8Array[]) {
        writer.noteWrite(disk.records.length + 1);
        disk.write(record);
      },
    };
    const me = this.#names[index] as string;
    const host = serving.createHost(
      me,
      this.#names,
      config.settings,
      serving.isDurable ? storage : undefined,
    );
    disk.recover(host);
    const hosts = this.#names.map((id, number) => ({ name: `server${number + 1}`, endPoint: id }));
    const { serviceType } = serving;
    const header = { service: 'Test', serviceType, parameters: config.settings, hosts };
    writer.begin({ ...header, host: index, start: host.snapshot() }, disk.records.length);
    return { host, writer, startedAt: this.#time };
  }

  #restart(index: number): void {
    const { crashRules, isDurable } = this.#setup.serving;
    const mayRestart =
      isDurable
      && crashRules?.mayRestart(index, this.#names.length)
      && crashRules.conditions.length === 0
      && this.#restarts !== crashRules.maxRestarts;
    if (!mayRestart) return;
    this.#restarts++;
    this.#servers[index]?.writer.close(false);
    this.#servers[index] = this.#start(index, TraceWriter.resume(this.paths[index] ?? ''));
  }

  #request(index: number): void {
    if (this.#clients.size === 0) return;
    const [src, client] = this.#random.pick([...this.#clients]);
    client.request ??= this.#setup.serving.clients?.request(++client.id, this.#random);
    const dst = this.#names[index] as string;
    if (client.request) this.#packets.push({ src, dst, bytes: client.request });
  }

  #deliver(): void {
    const random = this.#random;
    const picked = random.pick(this.#packets);
    const isBetweenHosts = [picked.src, picked.dst].every((name) => this.#names.includes(name));
    const channels = isBetweenHosts ? this.#setup.channels : undefined;
    const position = this.#packets.findIndex((each) =>
      channels?.isInOrder ? each.src === picked.src && each.dst === picked.dst : each === picked,
    );
    const packet = this.#packets[position] as InFlightPacket;
    if (channels || !random.happens(RATES.duplication)) this.#packets.splice(position, 1);
    if (!channels?.isReliable && random.happens(RATES.loss)) return;
    const client = this.#clients.get(packet.dst);
    if (client === undefined) this.#step(this.#names.indexOf(packet.dst), packet);
    else if (client.request && this.#answers(packet.bytes, client.request))
      client.request = undefined;
  }

  #answers(reply: Uint8Array, request: Uint8Array): boolean {
    const { messages, clients, implementation } = this.#setup.description;
    const read = implementation.decode ?? ((bytes: Uint8Array) => decode(messages, bytes));
    return clients.answers(read(reply), read(request));
  }

  #wake(index: number): void {
    this.#time += this.#random.below(MAX_PAUSE_MS);
    const { host, startedAt } = this.#servers[index] as Server;
    if (host.nextDeadline() <= this.#time - startedAt) this.#step(index, undefined);
  }

  #step(index: number, packet: InFlightPacket | undefined): void {
    const { host, writer, startedAt } = this.#servers[index] as Server;
    const src = this.#names[index] as string;
    const io: Io = {
      receive: () => packet,
      readClock: () => this.#time - startedAt,
      send: (dst, bytes) => void this.#packets.push({ src, dst, bytes }),
    };
    const action = host.step(new OrderedIo(writer.watch(io)), packet ? 'packet' : 'deadline');
    writer.endStep(action, host.snapshot(), host.took);
    writer.flush();
  }
}
