/**
 * # Waivers
 *
 * Some guarantees do not hold in every behaviour. A check that is skipped for that reason names its waiver, and the
 * report counts the behaviours that had each. Each service has its rows in a `waivers.ts`, and the manual has the table of all.
 */

export interface Waiver {
  /** What is not checked, such as `linearizability`. */
  readonly check: string;
  /** In which behaviours, such as `a replica may forget a client`. */
  readonly when: string;
  /** Why the guarantee does not hold then, and what is checked instead. Whole sentences. */
  readonly reason: string;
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
    check: 'some trial recoveries',
    when: 'a disk is large',
    reason: 'They would take most of the time. Those after snapshots and at the end remain.',
  },
} as const satisfies Readonly<Record<string, Waiver>>;
