/**
 * # Faults that are aimed at probes
 *
 * A *probe* is a named point in a server's code, and any probe can trigger any fault. A busy program hits some probes
 * thousands of times and others once, so the nth hit of a probe is eligible with a probability proportional to 1/n. The
 * first eligible hit triggers the fault.
 */
import { FAULTS, type Fault } from '../scenario.ts';
import type { ProgramStep } from '../worldMessages.ts';
import { hashOf } from './core/hash.ts';

type AimedFault = Fault & { readonly aim: NonNullable<Fault['aim']> };

/** The probability that the first hit of a probe is eligible. */
const FIRST_HIT_SHARE = 0.5;

const isAimed = (fault: Fault): fault is AimedFault => fault.aim !== undefined;

export class Aims {
  /** The faults that wait for a probe, each with a map from a probe to how many of its first hits are eligible. */
  readonly #armed: Map<AimedFault, Map<string, number>>;
  /** Faults triggered in this step. Those with the timing `later` then wait in `#dueLater` for their target's step. */
  #dueNow: AimedFault[] = [];
  #dueLater: AimedFault[] = [];
  readonly #peers = new Map<string, string>();

  constructor(faults: readonly Fault[]) {
    this.#armed = new Map(faults.filter(isAimed).map((fault) => [fault, new Map()]));
  }

  get isArmed(): boolean {
    return this.#armed.size > 0;
  }

  /**
   * Takes the `count`th hit of a probe. Returns a fault that is due immediately, if `mayInterrupt` allows one. A hit
   * triggers at most one fault.
   */
  onHit(hit: ProbeHit, mayInterrupt: boolean): Fault | undefined {
    for (const [planned, maxCounts] of this.#armed) {
      const fault = this.#counts(planned.aim, maxCounts, hit) && this.#resolve(planned, hit);
      if (!fault) continue;
      this.#armed.delete(planned);
      if (fault.aim.timing === 'within' && mayInterrupt) return fault;
      this.#dueNow.push(fault);
      break;
    }
    return undefined;
  }

  /** Returns the faults that are due after this step. */
  afterStep({ program, sent, received }: ProgramStep): readonly Fault[] {
    if (this.#armed.size + this.#dueNow.length + this.#dueLater.length === 0) return [];
    for (const { to } of sent) this.#peers.set(program, to).set(to, program);
    if (this.#dueNow.length + this.#dueLater.length === 0) return [];
    const isVisible = sent.length > 0 || received !== undefined;
    const hasWaited = (fault: Fault): boolean => isVisible && fault.program === program;
    const waits = ({ aim }: AimedFault): boolean => aim.timing === 'later';
    const triggered = this.#dueNow;
    const waiting = this.#dueLater;
    this.#dueNow = [];
    this.#dueLater = [...waiting.filter((each) => !hasWaited(each)), ...triggered.filter(waits)];
    return [...waiting.filter(hasWaited), ...triggered.filter((each) => !waits(each))];
  }

  #counts(
    aim: AimedFault['aim'],
    maxCounts: Map<string, number>,
    { probe, count, time }: ProbeHit,
  ): boolean {
    if (time < aim.from) return false;
    if (aim.probe !== undefined) return aim.probe === probe;
    let maxCount = maxCounts.get(probe);
    if (maxCount === undefined) {
      const fraction = (hashOf(probe, aim.seed) + 1) / 2 ** 32;
      maxCount = (FIRST_HIT_SHARE * (aim.weights?.[probe] ?? 1)) / fraction;
      maxCounts.set(probe, maxCount);
    }
    return count <= maxCount;
  }

  /** Binds a fault to this hit's probe and machines, for replay. Undefined if the target is not among `victims`. */
  #resolve(planned: AimedFault, { probe, machine }: ProbeHit): AimedFault | undefined {
    const { seed: _, weights: __, ...aim } = planned.aim;
    const other = this.#peers.get(machine);
    const program = aim.target === 'machine' ? machine : other;
    const peer = aim.target === 'machine' ? other : machine;
    if (program === undefined || !aim.victims.includes(program)) return undefined;
    const hasLink = aim.isOnLink && FAULTS[planned.kind].hasPeer && peer !== undefined;
    return {
      ...planned,
      program,
      ...(hasLink && { peer }),
      aim: { ...aim, probe, source: machine },
    };
  }
}

export interface ProbeHit {
  readonly probe: string;
  readonly machine: string;
  /** How often the probe has been hit in this behaviour, including this hit. */
  readonly count: number;
  readonly time: number;
}
