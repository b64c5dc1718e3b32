/**
 * # Waivers
 *
 * A *waiver* is a named reason to skip a check, because its guarantee does not hold in every behaviour. An *occasion*
 * is one opportunity to run the check: the check is then either *applied* or *waived*. Both are counted, because a
 * check that is always waived would hide every violation. Each service lists its waivers in a `waivers.ts`, and the
 * manual has a table of all.
 */

export interface Waiver {
  /** What is not checked, such as `linearizability`. */
  readonly check: string;
  /** In which behaviours, such as `a replica may forget a client`. */
  readonly when: string;
  /** Why the guarantee does not hold then, and what is checked instead. Whole sentences. */
  readonly reason: string;
  /** Campaign options that can waive the check in every behaviour. With one of them, it need never be applied. */
  readonly options?: readonly string[];
  /** The check must be applied on at least this share of its occasions. By default, once is enough. */
  readonly minShare?: number;
}

/** The occasions of one check. Waivers with the same `check` share them, so they must count the same unit. */
export interface Occasions {
  applied: number;
  readonly waived: Map<Waiver, number>;
  /** The first waiver with which the check was counted. It identifies the check in `takeFrom`. */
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
  /** The waivers whose checks had an occasion. Each counts as applied, unless it is also in `waived`. */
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
