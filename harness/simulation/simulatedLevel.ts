/** # At which level hosts are simulated: as they run, as the protocol has them, or as whole programs. */
export const LEVELS = ['impl', 'protocol', 'program'] as const;

export type Level = (typeof LEVELS)[number];
