/**
 * # Records the effects of `requests` that no step shows
 *
 * These are files, embedded databases, and messages in other protocols than HTTP. It adds no event and no output, so a
 * behaviour has the same steps with and without it.
 */
import { sep } from 'node:path';
import { patternOf } from '../../databases/wire/contents.ts';
import {
  EMBEDDED_REASON,
  type Omission,
  type RecordedEffects,
  type SentMessage,
} from '../../worldMessages.ts';
import type { ProgramWorld, WorldMachine } from '../core/simProgram.ts';
import { embeddedIn } from '../native/embedded.ts';
import { type TimerRecorder, timerRecorderOf } from '../process/timerRecorder.ts';
import { ConnectionTap } from './connectionTap.ts';

/** If a program changes more patterns of paths, they are named as `*`. */
const MAX_FILE_NAMES = 10;

interface TappedConnection {
  readonly server: WorldMachine;
  /** Undefined for a Unix domain socket. */
  readonly port: number | undefined;
  readonly tap: ConnectionTap;
}

const isNodeProgram = ({ config }: WorldMachine): boolean => !config.client && !config.database;

/** Such as `mailer.port 25`. `ignore` matches dotted parts, so the program's name alone covers it. */
const addressOf = ({ config }: WorldMachine, port: number | undefined): string =>
  `${config.group}.${port === undefined ? 'Unix socket' : `port ${port}`}`;

class EffectRecorder {
  readonly timers: TimerRecorder;
  readonly #world: ProgramWorld;
  readonly #connections: TappedConnection[] = [];
  readonly #httpAddresses = new Set<string>();
  readonly #filesAtStart = new Map<WorldMachine, ReadonlyMap<string, string>>();
  readonly #requestSteps: number[] = [];

  constructor(world: ProgramWorld, timers: TimerRecorder) {
    this.#world = world;
    this.timers = timers;
  }

  /** Called in the step in which a client sends a request of `concurrent`. */
  onConcurrentRequest(): void {
    const { steps, machines } = this.#world;
    if (this.#requestSteps.push(steps) > 1) return;
    for (const machine of machines.filter(isNodeProgram))
      this.#filesAtStart.set(machine, machine.disk.fileVersions());
  }

  /** Called for each HTTP request that a step reports. */
  onHttpRequest(server: WorldMachine, port: number | undefined): void {
    this.#httpAddresses.add(addressOf(server, port));
  }

  tap(client: WorldMachine, server: WorldMachine, port?: number): ConnectionTap | undefined {
    if (!isNodeProgram(client) || !isNodeProgram(server)) return undefined;
    const tap = new ConnectionTap(() =>
      this.#requestSteps.length > 0 ? this.#world.steps : undefined,
    );
    this.#connections.push({ server, port, tap });
    return tap;
  }

  get effects(): RecordedEffects {
    const messages = this.#connections.flatMap((each) => this.#messagesOf(each));
    const omitted = [...this.#filesAtStart].flatMap(([machine, files]): Omission[] => {
      const named = (reason: string) => (name: string) => ({
        name: `${name} of ${machine.config.group}`,
        reason,
      });
      return [
        ...embeddedIn(machine).map(named(EMBEDDED_REASON)),
        ...this.#changedFiles(machine, files).map(named('files')),
      ];
    });
    return { requestSteps: this.#requestSteps, messages, omitted, timers: this.timers.recorded };
  }

  #messagesOf({ server, port, tap }: TappedConnection): readonly SentMessage[] {
    const { protocol, isUsed, omissionReason } = tap;
    const address = addressOf(server, port);
    const name = protocol === 'SMTP' ? `${server.config.group}.SMTP` : address;
    const mails = tap.mails.map((row) => ({ name, row }));
    const mayBeHttp = protocol === 'HTTP' || protocol === undefined;
    const isReportedBySteps = mayBeHttp && this.#httpAddresses.has(address);
    if (!isUsed || isReportedBySteps) return mails;
    // All programs report their HTTP requests, except the server under test.
    if (protocol === 'HTTP' && !server.config.reportsRequests)
      return [{ name, omissionReason: 'calls to the server itself' }];
    if (omissionReason !== undefined) return [{ name, omissionReason, writes: tap.clientWrites }];
    if (protocol === 'SMTP') return mails;
    return tap.messageSteps.map((step) => ({ name, step, isLossy: true }));
  }

  #changedFiles({ disk }: WorldMachine, before: ReadonlyMap<string, string>): readonly string[] {
    const after = disk.fileVersions();
    const patterns = new Set(
      [...before.keys(), ...after.keys()]
        .filter((path) => before.get(path) !== after.get(path))
        .map((path) => patternOf(path.replace(this.#world.config.folder + sep, ''))),
    );
    return patterns.size > MAX_FILE_NAMES ? ['*'] : [...patterns];
  }
}

const recorders = new WeakMap<ProgramWorld, EffectRecorder | undefined>();

/** Returns `undefined` for a world without `requests`. */
export function effectRecorderOf(world: ProgramWorld): EffectRecorder | undefined {
  if (!recorders.has(world)) {
    const timers = timerRecorderOf(world);
    recorders.set(world, timers && new EffectRecorder(world, timers));
  }
  return recorders.get(world);
}
