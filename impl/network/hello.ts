/**
 * # Greetings
 *
 * What programs of this project tell each other when they connect, before any message. A server tells
 * the parameters that all servers of a service must share, and the longest request that it accepts.
 * A program that refuses the other tells the reason. When something has changed, a server greets again
 * those who understand it.
 *
 * A greeting is JSON in UTF-8 and ends with a newline. It travels in ordinary frames that begin with
 * {@link MARK}, in one if the receiver takes frames of that length. As a number, the mark is none of
 * the cases that messages begin with, so the original's programs ignore these frames as invalid
 * messages.
 *
 * Every field may be missing, and unknown ones are ignored, so that later releases can add some.
 * A parameter that a later release adds must be left out where it has the value that stands for the
 * earlier behaviour, as those are that say `since` in their table: {@link difference} objects to one
 * that only one side names.
 */
import { z } from 'zod';
import { oneLine } from '../commandLine/rateLimitedLog.ts';
import { RELEASE } from '../commandLine/release.ts';

/** The value of an option. */
export type ParameterValue = string | number | boolean;

/** Options by their names. */
export type NamedParameters = Readonly<Record<string, ParameterValue>>;

export interface Hello {
  /** The version of the program. */
  readonly version?: string | undefined;
  /** What all servers of the service must be given alike. */
  readonly parameters?: NamedParameters | undefined;
  /** The longest message that the server takes from a client, in bytes. */
  readonly longestRequest?: number | undefined;
  /** Whether the server takes messages in pieces; see `impl/framework/chunkedTransfer.ts`. */
  readonly takesPieces?: boolean | undefined;
  /** Whether it takes every long message so; see `impl/network/longMessage.ts`. */
  readonly takesLong?: boolean | undefined;
  /** Whether it answers other servers that ask whether it is still there; see `impl/network/silence.ts`. */
  readonly takesQuestions?: boolean | undefined;
  /** Whether a replica of the server takes requests as reads; see `impl/rsl/reads.ts`. */
  readonly takesReads?: boolean | undefined;
  /** Whether a host of the server takes several requests in one message; see `impl/sht/batchedRequests.ts`. */
  readonly takesAsks?: boolean | undefined;
  /** Whether a replica takes proposals that say what is chosen; see `impl/rsl/proposer.ts`. */
  readonly takesChosen?: boolean | undefined;
  /** Whether the server relays messages of clients, and takes those that others relay; see `relay.ts`. */
  readonly takesRelayed?: boolean | undefined;
  /** Whether the client wants the server to relay its requests to the leader. */
  readonly wantsRelay?: boolean | undefined;
  /** Whether the program may be greeted again over the same connection. */
  readonly takesNews?: boolean | undefined;
  /** The ids of the stores that the server knows, its own among them; see `impl/storage/peerStores.ts`. */
  readonly stores?: Readonly<Record<string, string>> | undefined;
  /** The newest service file, if the servers have changed; see `impl/identity/signedService.ts`. */
  readonly members?: string | undefined;
  /** How the server is doing, in numbers: what each is of, says its name. */
  readonly health?: Readonly<Record<string, number>> | undefined;
  /** The same for administrators, who decide by it. */
  readonly status?: Readonly<Record<string, unknown>> | undefined;
  /** The latest version of the store's requests that the server knows; see `impl/store/upgrade.ts`. */
  readonly knowsRequests?: number | undefined;
  /** The ids of the latest starts with the server's data; see `impl/rsl/client/rollbacks.ts`. */
  readonly starts?: readonly string[] | undefined;
  /** Which key the client has besides that of its connection; see `impl/identity/proof.ts`. */
  readonly proof?: string | undefined;
  /** Why the connection is refused, if it is: it closes next. */
  readonly refusal?: string | undefined;
}

/** The first eight bytes of each frame of a greeting. */
const MARK = new TextEncoder().encode('Greeting');

const FORMAT = 1;

/** The longest greeting that is read, in bytes, and the longest frame of one. */
const MAX_GREETING = 64 * 1024;
export const MAX_GREETING_FRAME = MARK.length + MAX_GREETING;

/**
 * How much is kept of one that has not come whole, in bytes. Only services whose messages are all
 * short need several frames for a greeting, and they have little to tell.
 */
const MAX_INCOMPLETE = 4096;

const NEWLINE = 0x0a;
const NOTHING: Uint8Array = new Uint8Array(0);

/** Whether a frame belongs to a greeting; messages do not begin like one. */
export function isGreeting(frame: Uint8Array): boolean {
  if (frame[0] !== MARK[0]) return false; // The answer for every message.
  return MARK.every((byte, index) => frame[index] === byte);
}

/** The payloads that carry a greeting to a peer that takes none longer than `longest` bytes. */
export function encodeHello(greeting: Hello, longest = Number.POSITIVE_INFINITY): Uint8Array[] {
  const content = { format: FORMAT, version: RELEASE, ...greeting };
  const text = new TextEncoder().encode(`${JSON.stringify(content)}\n`);
  const room = Math.min(longest - MARK.length, MAX_GREETING);
  if (room < 1) throw new RangeError(`no greeting fits into frames of ${longest} bytes`);
  const frames: Uint8Array[] = [];
  for (let at = 0; at < text.length; at += room) {
    frames.push(Buffer.concat([MARK, text.subarray(at, at + room)]));
  }
  return frames;
}

/** Whether a reader takes a greeting in these frames. */
export const isReadable = (frames: readonly Uint8Array[]): boolean =>
  frames.length === 1 || frames.reduce((sum, { length }) => sum + length, 0) <= MAX_INCOMPLETE;

/** Puts greetings together from their frames. */
export class GreetingReader {
  /** What has come of the next one; a copy, which keeps no chunk of the stream in memory. */
  #text: Uint8Array = NOTHING;

  /** Takes a frame that {@link isGreeting}; gives the greeting when this completes it. */
  read(frame: Uint8Array): Hello | undefined {
    const piece = frame.subarray(MARK.length);
    const isWhole = piece.at(-1) === NEWLINE;
    const size = this.#text.length + piece.length;
    const isMalformed = piece.length === 0 || size > (isWhole ? MAX_GREETING : MAX_INCOMPLETE);
    const text = isMalformed ? NOTHING : Buffer.concat([this.#text, piece]);
    this.#text = isWhole ? NOTHING : text;
    return isWhole || isMalformed ? parseGreeting(text) : undefined;
  }
}

/** Text of a peer, which is shown to people. */
const text = z.string().transform(oneLine);

const greetingShape = z.object({
  version: text.optional().catch(undefined),
  parameters: z
    .record(text, z.union([text, z.number(), z.boolean()]))
    .optional()
    .catch(undefined),
  longestRequest: z.int().min(0).optional().catch(undefined),
  takesPieces: z.boolean().optional().catch(undefined),
  takesLong: z.boolean().optional().catch(undefined),
  takesQuestions: z.boolean().optional().catch(undefined),
  takesReads: z.boolean().optional().catch(undefined),
  takesAsks: z.boolean().optional().catch(undefined),
  takesChosen: z.boolean().optional().catch(undefined),
  takesRelayed: z.boolean().optional().catch(undefined),
  wantsRelay: z.boolean().optional().catch(undefined),
  takesNews: z.boolean().optional().catch(undefined),
  stores: z.record(z.string(), z.string()).optional().catch(undefined),
  members: z.string().optional().catch(undefined),
  health: z.record(text, z.number()).optional().catch(undefined),
  status: z.record(z.string(), z.unknown()).optional().catch(undefined),
  knowsRequests: z.int().optional().catch(undefined),
  starts: z.array(z.string()).optional().catch(undefined),
  proof: z.string().optional().catch(undefined),
  refusal: text.optional().catch(undefined),
});

/** What cannot be read says nothing. */
function parseGreeting(bytes: Uint8Array): Hello {
  try {
    return greetingShape.parse(JSON.parse(new TextDecoder().decode(bytes)));
  } catch {
    return {};
  }
}

/**
 * In what the parameters of another server differ from one's own, as the end of a sentence that
 * begins with its name; nothing if they agree.
 */
export function difference(own: NamedParameters, greeting: Hello): string | undefined {
  const { parameters, version } = greeting;
  if (parameters === undefined) return 'does not tell its parameters';
  const [here, there] = [new Map(Object.entries(own)), new Map(Object.entries(parameters))];
  const names = new Set([...here.keys(), ...there.keys()]);
  const different = [...names].filter((name) => here.get(name) !== there.get(name));
  if (different.length === 0) return undefined;
  // With compatible=true all others have other values, too.
  const told = different.includes('compatible') ? ['compatible'] : different;
  const list = (values: ReadonlyMap<string, ParameterValue>): string =>
    told
      .map((name) => (values.has(name) ? `${name}=${values.get(name)}` : `no ${name}=`))
      .join(' ');
  const releases =
    version === undefined || version === RELEASE
      ? ''
      : ` (it is of release ${version}, this one of ${RELEASE})`;
  return `runs with ${list(there)}, and this server with ${list(here)}${releases}`;
}
