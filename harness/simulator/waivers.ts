/**
 * # Waivers
 *
 * Some guarantees do not hold in every behaviour. A check that is skipped for that reason names its waiver. It also
 * counts how often it applies, because a waiver that always holds would hide every violation. Each service has its rows
 * in a `waivers.ts`, and the manual has the table of all.
 */

export interface Waiver {
  /** What is not checked, such as `linearizability`. */
  readonly check: string;
  /** In which behaviours, such as `a replica may forget a client`. */
  readonly when: string;
  /** Why the guarantee does not hold then, and what is checked instead. Whole sentences. */
  readonly reason: string;
  /** The campaign options that can make it hold in every behaviour. With one of them, its check need not apply. */
  readonly options?: readonly string[];
  /** The check must apply on this share of its occasions. By default, once is enough. */
  readonly minShare?: number;
}

/** The occasions of one check. Waivers with the same `check` share them, so they must count the same unit. */
export interface Occasions {
  applied: number;
  readonly waived: Map<Waiver, number>;
  /** One of the check's waivers. */
  readonly waiver: Waiver;
}

/** The waivers that a behaviour has used, and how often their checks have applied. */
export class WaiverLog extends Set<Waiver> {
  /** By check. */
  readonly occasions = new Map<string, Occasions>();

  /** Counts occasions of the waiver's check. Returns `isWaived`. */
  count(waiver: Waiver, isWaived: boolean, times = 1): boolean {
    if (times === 0) return isWaived;
    let occasions = this.occasions.get(waiver.check);
    if (occasions === undefined) {
      occasions = { applied: 0, waived: new Map(), waiver };
      this.occasions.set(waiver.check, occasions);
    }
    if (isWaived) {
      this.add(waiver);
      occasions.waived.set(waiver, (occasions.waived.get(waiver) ?? 0) + times);
    } else occasions.applied += times;
    return isWaived;
  }

  /** Counts one occasion for each of the waivers. */
  countEach({ waivable = [], waived = [] }: WaiverUse): void {
    for (const waiver of waived) this.count(waiver, true);
    for (const waiver of waivable) if (!waived.includes(waiver)) this.count(waiver, false);
  }

  /** Moves the counts of another log to this one. */
  takeFrom({ occasions }: WaiverLog): void {
    for (const { applied, waived, waiver } of occasions.values()) {
      this.count(waiver, false, applied);
      for (const [each, times] of waived) this.count(each, true, times);
    }
    occasions.clear();
  }

  /** The fields of a behaviour's outcome. */
  summary() {
    return { waived: [...this], occasions: [...this.occasions.values()] };
  }
}

export interface WaiverUse {
  /** The checks of these waivers apply, unless they are `waived`. */
  readonly waivable?: readonly Waiver[] | undefined;
  readonly waived?: readonly Waiver[] | undefined;
}

/** The name of a waiver in reports. */
export const formatWaiver = ({ check, when }: Waiver): string => `${check}, if ${when}`;

export const SIMULATOR_WAIVERS = {
  cutShort: {
    check: 'progress',
    when: 'a guided search cuts the behaviour short',
    reason: 'The time goes to other behaviours.',
  },
  lastingFaults: {
    check: 'fairness and the duties of hosts',
    when: 'a check keeps a link cut or a disk slow',
    reason: 'Their bounds assume a healed network. They are checked before and after that.',
  },
  largeDisk: {
    check: 'a trial recovery',
    when: 'a disk is large',
    reason: 'They would take most of the time. Those after snapshots and at the end remain.',
  },
} as const satisfies Readonly<Record<string, Waiver>>;
