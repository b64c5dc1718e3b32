/** # The levels of simulation: implementation hosts, protocol hosts, or complete programs */
export const LEVELS = ['impl', 'protocol', 'program'] as const;

export type Level = (typeof LEVELS)[number];
