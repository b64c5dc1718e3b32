/** # Memory of exports and imports */
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { showCount } from '../../../impl/support/counts.ts';
import { CLI, ServerProcess } from '../testing/serverProcess.ts';
import type { Benchmark, Row } from './benchmark.ts';
import { newFolder } from './machine.ts';
import { startService } from './services.ts';

const KEYS = 2_000_000;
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
  return [`kv ${verb}`, keys, Number(peakKib) / 1024];
}

export const TRANSFER: Benchmark = {
  name: 'transfer',
  parameters: 'KEYS',
  title: 'Memory of exports and imports',
  method: `
    One server imports a file and exports it again, once. A key and its value have 31 bytes.`,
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
    const columns = ['command', 'keys', 'MiB'];
    return [{ caption: 'Peak memory of the command', columns, rows }];
  },
};
