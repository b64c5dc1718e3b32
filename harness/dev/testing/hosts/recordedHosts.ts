/**
 * # In-memory hosts that record traces
 *
 * Three hosts of a service, each with its own trace. More may join later. There is no randomness, so the traces are the
 * same in every run.
 */
import { join } from 'node:path';
import type { ServiceClass } from '../../../../impl/apps/service.ts';
import type { Host } from '../../../../impl/framework/host.ts';
import { NO_FLOW_CONTROL } from '../../../../impl/framework/io.ts';
import { LockHost } from '../../../../impl/lock/host.ts';
import { serviceTypeOf } from '../../../../impl/main/rsl/ownService.ts';
import type { MembershipOptions } from '../../../../impl/rsl/membership.ts';
import { marshal } from '../../../../impl/rsl/messages.ts';
import type { Parameters } from '../../../../impl/rsl/parameters.ts';
import { Replica } from '../../../../impl/rsl/replica.ts';
import type { TracedMembers } from '../../../../impl/trace/traceFormat.ts';
import { TraceWriter } from '../../../../impl/trace/traceWriter.ts';
import type { EndPoint } from '../../../../spec/framework/environment.ts';
import { HostsInMemory } from './hostsInMemory.ts';

/** Returns an end point in the format derived from a key: `digit` repeated 64 times. */
export const endPoint = (digit: string): EndPoint => digit.repeat(64);

export const RECORDED_HOSTS: readonly EndPoint[] = ['a', 'b', 'c'].map(endPoint);

interface RecordedService<H extends Host> {
  readonly serviceType: string;
  readonly parameters: unknown;
  readonly members?: TracedMembers | undefined;
  /** `known` are the hosts of the service when this one starts. */
  createHost(me: EndPoint, known: readonly EndPoint[]): H;
}

export class RecordedHosts<H extends Host = Host> extends HostsInMemory<H> {
  readonly writers: TraceWriter[] = [];
  readonly paths: string[] = [];
  readonly #directory: string;
  readonly #service: RecordedService<H>;

  /** For durable hosts, `write` is the number of records already written at the start. */
  constructor(directory: string, service: RecordedService<H>, write?: number) {
    super(RECORDED_HOSTS, (me) => service.createHost(me, RECORDED_HOSTS));
    this.#directory = directory;
    this.#service = service;
    for (const index of RECORDED_HOSTS.keys()) this.#startTrace(index, RECORDED_HOSTS, write);
  }

  /** Starts an additional host. */
  join(me: EndPoint): void {
    const known = [...this.ids, me];
    this.add(me, this.#service.createHost(me, known));
    this.#startTrace(this.hosts.length - 1, known);
  }

  #startTrace(index: number, known: readonly EndPoint[], write?: number): void {
    const path = join(this.#directory, `${index + 1}.trace`);
    this.paths.push(path);
    this.writers.push(TraceWriter.create(path, true));
    this.writeHeader(index, known, write);
  }

  /** Writes the header of a trace, or of the segment after a restart. */
  protected writeHeader(host: number, known: readonly EndPoint[], write?: number): void {
    const { createHost: _, ...metadata } = this.#service;
    const hosts = known.map((id, index) => ({ name: `server${index + 1}`, endPoint: id }));
    const start = this.hosts[host]?.snapshot();
    this.writers[host]?.begin({ service: 'Test', ...metadata, hosts, host, start }, write);
  }

  override step(index: number): string {
    const writer = this.writers[index] as TraceWriter;
    const action = super.step(index, undefined, (io) => writer.watch(io));
    writer.endStep(action, this.hosts[index]?.snapshot());
    return action;
  }

  close(isCleanStop = true): void {
    for (const writer of this.writers) writer.close(isCleanStop);
  }
}

const LOCK = { maxEpoch: Number.MAX_SAFE_INTEGER, retryPeriod: 5, compatible: false };
const newLockHost = (me: EndPoint): LockHost =>
  new LockHost(me, RECORDED_HOSTS, { ...LOCK, hold: 0 });

/** Lock hosts. A millisecond passes with every step. */
export class RecordedLock extends RecordedHosts<LockHost> {
  /** Pass `write` for durable hosts. */
  constructor(directory: string, write?: number) {
    super(directory, { serviceType: 'IronLock', parameters: LOCK, createHost: newLockHost }, write);
  }

  /** Kills a host, or stops it cleanly, and restarts it with the given state as recovered up to record `write`. */
  restartWith(
    index: number,
    write: number,
    { held, epoch }: Pick<LockHost, 'held' | 'epoch'>,
    isCleanStop = false,
  ): void {
    this.writers[index]?.close(isCleanStop);
    const host = newLockHost(RECORDED_HOSTS[index] ?? '');
    Object.assign(host, { held, epoch, offeredAt: held || epoch === 0 ? undefined : 0 });
    this.hosts[index] = host;
    this.writers[index] = TraceWriter.resume(this.paths[index] ?? '');
    this.writeHeader(index, RECORDED_HOSTS, write);
  }

  /** Steps the hosts round-robin, skipping idle ones. */
  run(rounds: number): void {
    for (let round = 0; round < rounds; round++) {
      for (const index of this.hosts.keys()) this.runHost(index);
    }
  }

  /** Advances the clock, and steps one host unless it is idle. */
  runHost(index: number): void {
    this.now++;
    if (this.isAwake(index)) this.step(index);
  }
}

export class RecordedReplicas extends RecordedHosts<Replica> {
  constructor(
    directory: string,
    service: ServiceClass,
    parameters: Parameters,
    members?: MembershipOptions,
  ) {
    // Here a service file is a string with one digit for each server.
    const meet = (file: Uint8Array) =>
      new Map([...Buffer.from(file).toString()].map((digit, index) => [index, endPoint(digit)]));
    const flow = members && { ...NO_FLOW_CONTROL, meet };
    super(directory, {
      serviceType: serviceTypeOf(service),
      parameters,
      members,
      createHost: (me, known) =>
        new Replica(me, known, parameters, service, { members, ...(flow && { flow }) }),
    });
  }

  /** Sends a client's request to a replica, by default the first. */
  request(
    client: EndPoint,
    seqno: number,
    request: Uint8Array,
    replica = RECORDED_HOSTS[0] ?? '',
  ): void {
    this.post(client, replica, marshal({ type: 'request', seqno, request }));
  }
}
