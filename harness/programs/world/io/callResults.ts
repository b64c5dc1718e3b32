/** # Chooses the calls that return a rare result or an error; see `harness/programs/rareResults.ts` */
import { Random } from '../../../simulator/random.ts';
import { RARE_RESULTS, type RareResult } from '../../rareResults.ts';
import type { FailingCall } from '../../scenario.ts';
import { hashOf } from '../core/hash.ts';
import type { SimProgram } from '../core/simProgram.ts';

/** Errors that Linux may return even though the call's arguments are valid. */
const ERROR_CODES: Readonly<Record<FailingCall, readonly string[]>> = {
  open: ['EMFILE', 'ENFILE', 'ENOMEM', 'EIO'],
  close: ['EIO', 'ENOSPC'],
  read: ['EIO'],
  write: ['EIO', 'EROFS'],
  fsync: ['EIO', 'ENOSPC'],
  rename: ['EIO', 'ENOSPC', 'EROFS'],
  unlink: ['EIO', 'EROFS'],
  readdir: ['EIO', 'EMFILE'],
  stat: ['EIO', 'ENOMEM'],
  connect: ['ENETUNREACH', 'EHOSTUNREACH', 'ETIMEDOUT', 'ECONNRESET', 'EADDRNOTAVAIL', 'EMFILE'],
  accept: ['ENOBUFS', 'ENFILE', 'ECONNRESET'],
};

/** Headers and terminators are within this many bytes of either end of the data. */
const EDGE_BYTES = 12;

interface Source {
  readonly random: Random;
  /** The files or peers that a step has already named. */
  readonly noted: Set<string>;
}

const sources = new WeakMap<SimProgram, Map<string, Source>>();

/** Each kind has its own random numbers, so shrinking can remove the other kinds. */
function sourceOf(program: SimProgram, kind: RareResult | FailingCall): Source {
  const byKind = sources.get(program) ?? new Map<string, Source>();
  let source = byKind.get(kind);
  if (source === undefined) {
    const { machine, pid, world } = program;
    const seed = hashOf(`${kind} ${machine.config.name} ${pid}`, world.config.seed);
    source = { random: new Random(seed), noted: new Set() };
    sources.set(program, byKind.set(kind, source));
  }
  return source;
}

function count({ world }: SimProgram, counterName: string): void {
  const { callResults } = world.faults;
  callResults[counterName] = (callResults[counterName] ?? 0) + 1;
}

/** If this call on `subject` has the rare result, returns random numbers for its details. */
export function drawRareResult(
  program: SimProgram,
  kind: RareResult,
  subject: string,
): Random | undefined {
  const rate = program.world.config.rareResults?.[kind];
  if (rate === undefined) return undefined;
  const { random, noted } = sourceOf(program, kind);
  if (!random.happens(rate)) return undefined;
  const { counterName, note } = RARE_RESULTS[kind];
  count(program, counterName);
  if (!noted.has(subject)) program.addOutput({ type: 'note', text: `${note} ${subject}` });
  noted.add(subject);
  return random;
}

/**
 * Returns a length from 1 to `length` − 1, unless `length` is below 2. The lengths of TLS records vary between runs, so
 * only a cut near an end always falls into the same record.
 */
export function shorterLength(random: Random, length: number, isTls = false): number {
  const edge = 1 + random.below(EDGE_BYTES);
  const anywhere = isTls ? [] : [random.below(length)];
  const cut = random.pick([edge, length - edge, ...anywhere]);
  return length < 2 ? length : Math.min(Math.max(cut, 1), length - 1);
}

/** Returns an error code if a fault makes this call fail. Commands that run beside a machine's program are spared. */
export function drawError(
  program: SimProgram,
  call: FailingCall,
  subject: string,
): string | undefined {
  const fault = program.world.faults.findFailing(call, program.machine);
  if (fault === undefined || program !== program.machine.program) return undefined;
  const { random } = sourceOf(program, call);
  if (!random.happens(fault.by / 100)) return undefined;
  const code = random.pick(ERROR_CODES[call]);
  count(program, `${call} returned an error`);
  program.addOutput({ type: 'note', text: `gets ${code} from ${call} (${subject})` });
  return code;
}
