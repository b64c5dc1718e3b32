/**
 * # Lines that the site expands
 *
 * Each is plain markdown on a line of its own, so that a page also reads well in the repository and in the package.
 * `harness/docs/why/promise.md` has examples.
 */
import { posix } from 'node:path';

/** Names definitions and links to their module. The site shows their source code. */
export function parseRule(page: string, line: string) {
  const [, names, target] =
    /^Read (`\w+`(?: and `\w+`)*) in \[\S+\]\((\S+\.ts)\)\.$/.exec(line) ?? [];
  if (names === undefined || target === undefined) return undefined;
  return { path: posix.join(page, '..', target), names: names.replaceAll('`', '').split(' and ') };
}

export interface CounterexampleLink {
  /** The page that explains it. */
  readonly page: string;
  /** The generated page with its steps. */
  readonly path: string;
  readonly exploreArgs: string;
}

/** Links to a counterexample, and gives the command that finds it. The site shows an interactive diagram. */
export function parseCounterexample(page: string, line: string): CounterexampleLink | undefined {
  const [, target, exploreArgs] =
    /^\[See the counterexample\]\((\S+)\) of `npx ironfleet explore (.+)`\.$/.exec(line) ?? [];
  if (target === undefined || exploreArgs === undefined) return undefined;
  return { page, path: posix.join(page, '..', target), exploreArgs };
}

/** Names the invariants that a page explains. The site states them, and they link back to the page. */
export const parseInvariants = (text: string): readonly string[] | undefined =>
  /^\[Invariants\]\(\S+\) behind it: (.+)\.$/m.exec(text)?.[1]?.split(', ');

/** The site lets the reader choose the steps of the system that the page is named after. */
export const STEPPER =
  'This page is interactive on the site, which `npm run docs` serves in a clone.';
