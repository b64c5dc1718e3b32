/**
 * # Hosts that run in memory and record what they do
 *
 * Three hosts of a service, each with a trace of its own; others may join later. Nothing is left to
 * chance, so the traces are always the same.
 */
import { join } from 'node:path';
import type { ServiceClass } from '../../impl/apps/service.ts';
import { type Host, NO_FLOW_CONTROL } from '../../impl/framework/io.ts';
import { LockHost } from '../../impl/lock/host.ts';
import type { MembershipOptions } from '../../impl/rsl/membership.ts';
import { marshal } from '../../impl/rsl/messages.ts';
import type { Parameters } from '../../impl/rsl/parameters.ts';
import { Replica } from '../../impl/rsl/replica.ts';
import { serviceTypeOf } from '../../impl/rsl/server.ts';
import type { TracedMembers } from '../../impl/trace/traceFormat.ts';
import { TraceWriter } from '../../impl/trace/traceWriter.ts';
import type { EndPoint } from '../../spec/framework/environment.ts';
import { HostsInMemory } from './hostsInMemory.ts';

/** An end point as a key has one: 64 times the same digit. */
export const endPoint = (digit: string): EndPoint => digit.repeat(64);

export const RECORDED: readonly EndPoint[] = ['a', 'b', 'c'].map(endPoint);

interface RecordedService<Recorded extends Host> {
  readonly serviceType: string;
  readonly parameters: unknown;
  readonly members?: TracedMembers | undefined;
  /** `known` are the hosts of the service when this one starts. */
  createHost(me: EndPoint, known: readonly EndPoint[]): Recorded;
}

export class RecordedHosts<Recorded extends Host = Host> extends HostsInMemory<Recorded> {
  readonly writers: TraceWriter[] = [];
  readonly paths: string[] = [];
  readonly #directory: string;
  readonly #service: RecordedService<Recorded>;

  /** Durable hosts have written `write` records when they begin. */
  constructor(directory: string, service: RecordedService<Recorded>, write?: number) {
    super(RECORDED, (me) => service.createHost(me, RECORDED));
    this.#directory = directory;
    this.#service = service;
    for (const place of RECORDED.keys()) this.#record(place, RECORDED, write);
  }

  /** One more host starts. */
  join(me: EndPoint): void {
    const known = [...this.ids, me];
    this.add(me, this.#service.createHost(me, known));
    this.#record(this.hosts.length - 1, known);
  }

  #record(place: number, known: readonly EndPoint[], write?: number): void {
    const path = join(this.#directory, `${place + 1}.trace`);
    this.paths.push(path);
    this.writers.push(TraceWriter.create(path, true));
    this.begin(place, known, write);
  }

  /** Writes the header of a trace, or of a part of it that begins with a restart. */
  protected begin(host: number, known: readonly EndPoint[], write?: number): void {
    const { createHost: _, ...about } = this.#service;
    const hosts = known.map((id, place) => ({ name: `server${place + 1}`, endPoint: id }));
    const start = this.hosts[host]?.snapshot();
    this.writers[host]?.begin({ service: 'Test', ...about, hosts, host, start }, write);
  }

  override step(place: number): string {
    const writer = this.writers[place] as TraceWriter;
    const action = super.step(place, undefined, (io) => writer.watch(io));
    writer.endStep(action, this.hosts[place]?.snapshot());
    return action;
  }

  close(ended = true): void {
    for (const writer of this.writers) writer.close(ended);
  }
}

const LOCK = { maxEpoch: Number.MAX_SAFE_INTEGER, retryPeriod: 5, compatible: false };
const newLockHost = (me: EndPoint): LockHost => new LockHost(me, RECORDED, { ...LOCK, hold: 0 });

/** Lock hosts. A millisecond passes with every step. */
export class RecordedLock extends RecordedHosts<LockHost> {
  /** `write` is given where the hosts are durable. */
  constructor(directory: string, write?: number) {
    super(directory, { serviceType: 'IronLock', parameters: LOCK, createHost: newLockHost }, write);
  }

  /**
   * A host is killed, or has `ended` in good order, and starts again with the state that it has
   * recovered, up to this write.
   */
  startAgain(
    place: number,
    write: number,
    { held, epoch }: Pick<LockHost, 'held' | 'epoch'>,
    ended = false,
  ): void {
    this.writers[place]?.close(ended);
    const host = newLockHost(RECORDED[place] ?? '');
    Object.assign(host, { held, epoch, offeredAt: held || epoch === 0 ? undefined : 0 });
    this.hosts[place] = host;
    this.writers[place] = TraceWriter.resume(this.paths[place] ?? '');
    this.begin(place, RECORDED, write);
  }

  /** All hosts in turn take a step for which there is a reason, for a number of rounds. */
  run(rounds: number): void {
    for (let round = 0; round < rounds; round++) {
      for (const place of this.hosts.keys()) this.runHost(place);
    }
  }

  /** One host takes a step, if there is a reason. */
  runHost(place: number): void {
    this.now++;
    if (this.isAwake(place)) this.step(place);
  }
}

export class RecordedReplicas extends RecordedHosts<Replica> {
  constructor(
    directory: string,
    service: ServiceClass,
    parameters: Parameters,
    members?: MembershipOptions,
  ) {
    // A service file lists the servers by one digit of each.
    const meet = (file: Uint8Array) =>
      new Map([...Buffer.from(file).toString()].map((digit, place) => [place, endPoint(digit)]));
    const flow = members && { ...NO_FLOW_CONTROL, meet };
    super(directory, {
      serviceType: serviceTypeOf(service),
      parameters,
      members,
      createHost: (me, known) =>
        new Replica(me, known, parameters, service, { members, ...(flow && { flow }) }),
    });
  }

  /** A client puts a request to a replica, by default the first. */
  ask(client: EndPoint, seqno: number, request: Uint8Array, replica = RECORDED[0] ?? ''): void {
    this.post(client, replica, marshal({ type: 'request', seqno, request }));
  }
}
