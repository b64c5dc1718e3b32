/** # The pages of "The life of a request" */

import { PAGES } from '../sources.ts';
import { NEW_LEADER, WRITE } from './rsl.ts';
import { MOVING_KEY } from './sht.ts';
import type { Walkthrough } from './walkthrough.ts';

export const FOLDER = `${PAGES}/life`;

export const WALKTHROUGHS: ReadonlyMap<string, Walkthrough> = new Map([
  [`${FOLDER}/rsl.md`, WRITE],
  [`${FOLDER}/new-leader.md`, NEW_LEADER],
  [`${FOLDER}/sht.md`, MOVING_KEY],
]);
