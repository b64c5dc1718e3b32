/** # The table of the parts of a description that a tool refuses or leaves out, found by asking each tool */
import { PROBES } from '../differential/probes.ts';
import { PROBED_TOOLS, statementsOf } from '../differential/probeTools.ts';
import { blocks, code, escapeText, table } from './markdown.ts';

const INTRODUCTION = `Every tool reads the same [description](define-system.md), and a campaign checks all of it. If another tool refuses a part,
or leaves some of it out, it says so. These are its words for a small description called \`system\` that has the part.

\`replay\` stands for [scenarios](../check/scenarios.md), and \`page\` for its stepper. \`serve\`, \`crash\` and \`check-trace\` need an
\`implementation\`, and \`crash\` also needs \`durable\`. \`induction\` is only about the protocol's safety. The prover also reads only
[a subset of the language](prover.md).`;

export async function toolGapsPage(): Promise<ReadonlyMap<string, string>> {
  const rows: string[][] = [];
  /** A tool's statement is listed only at the first part that causes it. */
  const listed = new Set<string>();
  for (const probe of PROBES) {
    const toolsByText = new Map<string, string[]>();
    for (const tool of PROBED_TOOLS) {
      const isNew = (each: string) => listed.size < listed.add(`${tool.name} ${each}`).size;
      const text = (await statementsOf(tool, probe)).filter(isNew).map(asSentence).join(' ');
      if (text !== '')
        toolsByText.getOrInsert(text, []).push(`[${code(tool.name)}](commands/${tool.name}.md)`);
    }
    const parts = probe.part.split(', ').map(code).join(' + ');
    for (const [text, tools] of toolsByText) rows.push([parts, tools.join(', '), escapeText(text)]);
  }
  const page = blocks(
    '# What each tool leaves out',
    INTRODUCTION,
    table(['Part', 'Tool', 'What it says'], rows),
  );
  return new Map([['harness/docs/reference/gaps.md', page]]);
}

const asSentence = (text: string): string => text.trim().replace(/\.?$/, '.');
