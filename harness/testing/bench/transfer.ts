/** # Memory of exports and imports */
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { showCount } from '../../../impl/commandLine/counts.ts';
import { CLI, ServerProcess } from '../serverProcess.ts';
import type { Benchmark, Row } from './benchmark.ts';
import { newFolder } from './machine.ts';
import { startService } from './services.ts';

const KEYS = 2_000_000;
const LIMIT_MIB = 200;
const LINES_PER_WRITE = 10_000;
const FIRST_NUMBER = 10_000_000;

/** A preloaded module that prints the process's peak resident size, in KiB. */
const REPORTER =
  'data:text/javascript,process.on("exit",()=>console.error("peak",process.resourceUsage().maxRSS))';

function writeKeys(file: string, keys: number): void {
  for (let start = 0; start < keys; start += LINES_PER_WRITE) {
    const lines = Array.from({ length: Math.min(LINES_PER_WRITE, keys - start) }, (_, index) => {
      const number = FIRST_NUMBER + start + index;
      return `${JSON.stringify({ key: `k/${number}`, value: `value number ${number}` })}\n`;
    });
    appendFileSync(file, lines.join(''));
  }
}

async function measureCommand(verb: string, keys: number, args: readonly string[]): Promise<Row> {
  const command = ['--import', REPORTER, CLI, 'kv', verb, ...args, '--timeout', '60'];
  const { code, stdout, stderr } = await new ServerProcess(command).ended;
  const peakKib = /^peak (\d+)$/m.exec(stderr)?.[1];
  if (code !== 0 || !`${stdout}${stderr}`.includes(`ported ${showCount(keys)} key`) || !peakKib)
    throw new Error(`kv ${verb} exited with ${code}: ${stdout}${stderr}`);
  const peak = Number(peakKib) / 1024;
  return [`kv ${verb}`, keys, peak, LIMIT_MIB, { ratio: peak / LIMIT_MIB }];
}

export const TRANSFER: Benchmark = {
  name: 'transfer',
  parameters: 'KEYS',
  title: 'Memory of exports and imports',
  method: `
    One server in memory imports a file, and exports it again. A key and its value have 31 bytes. The figure is the peak
    resident size of the command, with Node's default heap, from a single run. The limit is a fixed budget. The export
    of the empty store shows what Node and the program's code take.`,
  async measure({ quick, numbers: [keys = quick ? LINES_PER_WRITE : KEYS] }) {
    const { service, stop } = await startService('IronRSLStore', {
      count: 1,
      optionsOf: () => ['storebytes=512MiB'],
    });
    const folder = newFolder();
    const argsFor = (file: string) => [service.serviceFile, join(folder, file)];
    writeKeys(join(folder, 'input.jsonl'), keys);
    const rows = [
      await measureCommand('export', 0, argsFor('empty.jsonl')),
      await measureCommand('import', keys, argsFor('input.jsonl')),
      await measureCommand('export', keys, argsFor('export.jsonl')),
    ];
    await stop('SIGKILL');
    const columns = ['command', 'keys', 'peak', 'limit', 'ratio'];
    return [{ caption: 'Peak memory in MiB (lower is better)', columns, rows }];
  },
};
