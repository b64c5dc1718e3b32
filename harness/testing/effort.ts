/** # The size of a test's search, which `.ci/run soak` raises */

export const gateOrSoak = <T>(inGate: T, inSoak: T): T =>
  process.env['TEST_SOAK'] === undefined ? inGate : inSoak;
