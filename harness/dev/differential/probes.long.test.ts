import { expect, test } from 'vitest';
import { BASE_PROBE, PROBES, systemOfProbe } from './probes.ts';
import { PROBED_TOOLS, statementsOf } from './probeTools.ts';

const SEARCHES = PROBED_TOOLS.filter(({ finds }) => finds !== undefined);

test.each(SEARCHES)('$name finds no violation in the base description', async (tool) => {
  if (tool.name !== 'replay')
    expect(await tool.finds(systemOfProbe(BASE_PROBE, tool.needsServers))).toBe(false);
});

test.each(SEARCHES)('$name checks each part, or says that it does not', async (tool) => {
  const kinds = tool.needsServers ? ['property'] : ['property', 'fault'];
  const silent: string[] = [];
  for (const probe of PROBES.filter(({ kind }) => kinds.includes(kind))) {
    const names = probe.part.split(', ').map((part) => `\`${part.split('.')[0]}`);
    const statements = await statementsOf(tool, probe);
    // `check-trace` names `clocks`, and must still check the invariants that read the time.
    const mustFind = tool.needsServers && probe.part === 'clocks';
    if (!mustFind && statements.some((text) => names.some((name) => text.includes(name)))) continue;
    if (!(await tool.finds(systemOfProbe(probe, tool.needsServers)))) silent.push(probe.part);
  }
  expect(silent).toEqual([]);
});
