/** # The table of all waivers: the conditions under which a campaign skips a check */

import { SERVER_WAIVERS } from '../../servers/cluster/waivers.ts';
import { LOCK_WAIVERS } from '../../services/lock/waivers.ts';
import { RSL_WAIVERS } from '../../services/rsl/waivers.ts';
import { SHT_WAIVERS } from '../../services/sht/waivers.ts';
import { SIMULATOR_WAIVERS, type Waiver } from '../../simulator/waivers.ts';
import { blocks, table } from './markdown.ts';

const BY_CAMPAIGN: Readonly<Record<string, Readonly<Record<string, Waiver>>>> = {
  'all hosts': SIMULATOR_WAIVERS,
  '`lock`': LOCK_WAIVERS,
  '`rsl`': RSL_WAIVERS,
  '`sht`': SHT_WAIVERS,
  servers: SERVER_WAIVERS,
};

const INTRODUCTION = `Some guarantees do not hold in every behaviour, so a campaign of a built-in service skips these checks. With
\`--verbose\` its report counts how often each check applied, and how often each waiver held. \`--json\` has these counts in
\`tally.waivable\`, and in \`tally.waived\` the behaviours that had each waiver.

A check that never applied is a missed coverage goal, unless an option such as \`--compatible\` rules it out. So is the
success of a call, unless it applied to over a third of the calls. A check that ran out of time is counted as undecided instead.`;

export async function waiverPages(): Promise<ReadonlyMap<string, string>> {
  const rows = Object.entries(BY_CAMPAIGN).flatMap(([campaign, waivers]) =>
    Object.values(waivers).map(({ check, when, reason }) => [campaign, check, when, reason]),
  );
  const header = ['Campaign', 'Not checked', 'If', 'Why, and what is checked instead'];
  const page = blocks('# Waived checks', INTRODUCTION, table(header, rows));
  return new Map([['harness/docs/reference/waivers.md', page]]);
}
