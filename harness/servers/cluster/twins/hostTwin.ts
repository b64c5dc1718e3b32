/**
 * # A copy of a whole host, rebuilt from its snapshot
 *
 * A round takes a snapshot, and records the host's next steps. Then it restores the snapshot into a new host, as a
 * restart does, and replays the steps that depend only on durable state. The copy must send the same packets, and have
 * the same durable state before and after. The chunks are read last, so those steps must not change them.
 */
import type { DurableHost, SnapshotChunk } from '../../../../impl/framework/durable.ts';
import type { Io, ReceivedPacket, WakeReason } from '../../../../impl/framework/io.ts';
import type { StepOutput } from '../../../programs/worldMessages.ts';

/** Values by their descriptions, such as "the promised ballot". */
export type Facts = Readonly<Record<string, unknown>>;

type Sent = (readonly [dst: string, bytes: Uint8Array])[];

/** Repeats a step on the copy. Its packets are compared if it returns the name of its action. */
export type Replay<Host> = (copy: Host, io: Io) => string | undefined;

/** Defines the durable part of one host. No method may change that host. */
export interface DurablePart<Host> {
  createEmpty(): Host;
  /** Returns `undefined` if the host could not save a snapshot now. */
  snapshot(): Iterator<SnapshotChunk> | undefined;
  /** The durable state of the original or the copy, and what is derived from it. */
  factsOf(host: Host): Facts;
  /** Called before a step. The result is called after it, and returns no replay if the step was volatile. */
  beginStep(wake: WakeReason): (action: string) => Replay<Host> | undefined;
  parse(bytes: Uint8Array): unknown;
}

export interface TwinContext {
  report(output: StepOutput): void;
  /** Runs code whose events must not count as those of the server. */
  unobserved<Result>(run: () => Result): Result;
}

interface Step<Host> {
  readonly action: string;
  readonly packet: ReceivedPacket | undefined;
  readonly sent: Sent;
  readonly replay: Replay<Host>;
}

interface Round<Host> {
  readonly chunks: Iterator<SnapshotChunk>;
  readonly facts: Facts;
  readonly steps: Step<Host>[];
}

const STEPS_PER_ROUND = 16;
/** Each pause between rounds is this many steps longer than the previous one, because the state grows. */
const PAUSE_GROWTH = 4;
const SHOWN_CHARACTERS = 160;

const CLAUSE = 'a host that is rebuilt from its snapshot behaves like the original';

/** Wraps the `step` method of a host. */
export function attachTwin<Host extends DurableHost>(
  host: Host,
  part: DurablePart<Host>,
  { report, unobserved }: TwinContext,
): void {
  const step = host.step.bind(host);
  let round: Round<Host> | undefined;
  let rounds = 0;
  let pause = PAUSE_GROWTH;

  const begin = (): Round<Host> | undefined => {
    const chunks = part.snapshot();
    return chunks && { chunks, facts: asTexts(part.factsOf(host)), steps: [] };
  };

  const end = (ended: Round<Host>): void => {
    round = undefined;
    pause = PAUSE_GROWTH * ++rounds;
    const detail = unobserved(() => checkRound(host, part, ended));
    if (detail) report({ type: 'violation', clause: CLAUSE, detail });
    else if (rounds === 1) report({ type: 'note', text: 'sends the same as its rebuilt host' });
  };

  host.step = (io, wake) => {
    if (pause <= 0) round ??= unobserved(begin);
    const replayOf = part.beginStep(wake);
    const recorder = round && new RecordingIo(io);
    const action = step(recorder ?? io, wake);
    const replay = replayOf(action);
    if (replay === undefined) return action;
    pause--;
    if (round && recorder) {
      const { packet, sent } = recorder;
      if (round.steps.push({ action, packet, sent, replay }) === STEPS_PER_ROUND) end(round);
    }
    return action;
  };
}

/** Copies the packets, because hosts reuse the memory around them. */
class RecordingIo implements Io {
  packet: ReceivedPacket | undefined;
  readonly sent: Sent = [];
  readonly sendChunked?: NonNullable<Io['sendChunked']>;
  readonly #io: Io;

  constructor(io: Io) {
    this.#io = io;
    if (io.sendChunked) this.sendChunked = io.sendChunked.bind(io);
  }

  receive(): ReceivedPacket | undefined {
    const packet = this.#io.receive();
    this.packet = packet && { src: packet.src, bytes: new Uint8Array(packet.bytes) };
    return packet;
  }

  readClock(): number {
    return this.#io.readClock();
  }

  send(dst: string, bytes: Uint8Array): void {
    this.sent.push([dst, new Uint8Array(bytes)]);
    this.#io.send(dst, bytes);
  }
}

/** Delivers `packet`, and collects the packets that are sent. */
export const offlineIo = (packet: ReceivedPacket | undefined): Io & { readonly sent: Sent } =>
  new RecordingIo({ receive: () => packet, readClock: () => 0, send() {} });

/** Describes the first difference, if there is one. */
function checkRound<Host extends DurableHost>(
  host: Host,
  part: DurablePart<Host>,
  { chunks, facts, steps }: Round<Host>,
): readonly string[] | undefined {
  const outcome = (action: string, sent: Sent): Facts =>
    asTexts({
      'the action': action,
      'the packets sent': sent.map(([dst, bytes]) => [dst, part.parse(bytes)]),
    });
  try {
    const copy = part.createEmpty();
    const all = [...{ [Symbol.iterator]: () => chunks }];
    copy.restore(all.map((chunk) => Buffer.concat([chunk].flat())));
    copy.restarted();
    const lost = compare('At the snapshot', facts, asTexts(part.factsOf(copy)));
    if (lost) return lost;
    for (const { action, packet, sent, replay } of steps) {
      const io = offlineIo(packet);
      const taken = replay(copy, io);
      if (taken === undefined || (taken === action && isSame(sent, io.sent))) continue;
      const when = `In the step ${action}`;
      return (
        compare(when, outcome(action, sent), outcome(taken, io.sent)) ?? [
          `${when}, they encode a packet differently.`,
        ]
      );
    }
    const when = `${steps.length} steps after the snapshot`;
    return compare(when, asTexts(part.factsOf(host)), asTexts(part.factsOf(copy)));
  } catch (error) {
    return [`The copy fails with ${error}`];
  }
}

const isSame = (sent: Sent, other: Sent): boolean =>
  sent.length === other.length
  && sent.every(([dst, bytes], index) => {
    const [otherDst, otherBytes = Buffer.of()] = other[index] ?? [];
    return dst === otherDst && Buffer.compare(bytes, otherBytes) === 0;
  });

/** Equal values have equal texts, whatever their classes and the order of their fields. */
export function textOf(value: unknown): string {
  if (value instanceof Uint8Array) return `'${Buffer.from(value).toString('latin1')}'`;
  if (typeof value !== 'object' || value === null) return String(value);
  if (Symbol.iterator in value)
    return `[${Array.from(value as Iterable<unknown>, textOf).join(', ')}]`;
  const fields = Object.entries(value).map(([name, field]) => `${name}: ${textOf(field)}`);
  return `{${fields.sort().join(', ')}}`;
}

const asTexts = (facts: Facts): Facts =>
  Object.fromEntries(Object.entries(facts).map(([name, value]) => [name, textOf(value)]));

function compare(when: string, original: Facts, copy: Facts): readonly string[] | undefined {
  const name = Object.keys(original).find((each) => original[each] !== copy[each]);
  if (name === undefined) return undefined;
  const expected = `${original[name]}`;
  const actual = `${copy[name]}`;
  let offset = 0;
  while (expected[offset] === actual[offset]) offset++;
  const from = Math.max(0, offset - SHOWN_CHARACTERS / 2);
  const show = (text: string): string =>
    (from > 0 ? '…' : '') + printable(text.slice(from, from + SHOWN_CHARACTERS));
  return [
    `${when}, they differ in ${name}:`,
    `original  ${show(expected)}`,
    `copy      ${show(actual)}`,
  ];
}

export const printable = (text: string): string =>
  text.replace(/[^ -~]/g, (byte) => `<${byte.charCodeAt(0)}>`);
