/** # The process of one benchmark; see `isolated.ts` */
import type { Benchmark, Outcome } from './benchmark.ts';

const report = (outcome: Outcome) => process.send?.(outcome);

// If the runner is killed, nothing else would end the servers in this process group.
process.once('disconnect', () => process.kill(-process.pid, 'SIGKILL'));
process.on('uncaughtException', (error) => {
  console.error(error);
  report({ failure: `${error}`.split('\n', 1).join('') });
});

const [module = '', name, options = ''] = process.argv.slice(2);
const benchmark = Object.values<Benchmark>(await import(module)).find((each) => each.name === name);
if (benchmark === undefined) throw new Error(`there is no benchmark ${name}`);
report({ tables: await benchmark.measure(JSON.parse(options)) });
