/** # What a step of a described server costs, by the size of its durable state */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { CLI } from '../testing/serverProcess.ts';
import { TestService } from '../testing/servers/testService.ts';
import { type Benchmark, beside, type Row } from './benchmark.ts';
import { newFolder } from './machine.ts';
import { alternate } from './stats.ts';
import { type StepPlan, WORKLOADS } from './steppingSystem.ts';

const FEW_KEYS = 10;

async function microsecondsPerStep(plan: StepPlan): Promise<number> {
  const folder = newFolder();
  const file = join(folder, 'system.mjs');
  const source = JSON.stringify(new URL('./steppingSystem.js', import.meta.url));
  writeFileSync(
    file,
    `import { steppingSystem } from ${source};\nexport default steppingSystem(${JSON.stringify(plan)});`,
  );
  const program = [CLI, 'serve', file];
  const service = await TestService.create('Stepping' as never, folder, { count: 1, program });
  const server = service.start(1, [`data=${join(folder, 'data')}`]);
  await server.printed('microseconds');
  const { stdout } = await server.stop();
  return Number(/(\d+) microseconds/.exec(stdout)?.[1]);
}

export const DESCRIBED_STEP: Benchmark = {
  name: 'described-step',
  parameters: 'KEYS,STEPS,RUNS',
  title: 'A step of a described server with a large durable state',
  method: `
    One server of \`ironfleet serve\` changes one entry of a durable field in place, whenever a timer of 1 ms fires. The
    figures are the processor time of the whole process, which includes writing the change but not waiting for the disk.`,
  async measure({ quick, numbers, runs: defaultRuns }) {
    const [keys = 10_000, steps = quick ? 10 : 150, runs = defaultRuns] = numbers;
    const rows: Row[] = [];
    for (const name of Object.keys(WORKLOADS).slice(0, quick ? 1 : undefined)) {
      const cost = (size: number) => () => microsecondsPerStep({ name, size, steps });
      const { many, few } = await alternate({ many: cost(keys), few: cost(FEW_KEYS) }, runs);
      rows.push([name, ...beside(many, few)]);
    }
    const columns = ['field', `${keys} keys`, `${FEW_KEYS} keys`, 'ratio'];
    return [{ caption: 'Microseconds of processor time per step', columns, rows }];
  },
};
