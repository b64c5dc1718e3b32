/** # What this process and all its descendants use, database servers among them */
import { readdirSync, readFileSync } from 'node:fs';

const [TICKS_PER_SECOND, PAGE_BYTES] = [100, 4_096];

/** Returns nothing for a process that has ended meanwhile. */
function attempt<Item>(read: () => readonly Item[]): readonly Item[] {
  try {
    return read();
  } catch (error) {
    if (['ENOENT', 'ESRCH'].includes(Object(error).code)) return [];
    throw error;
  }
}

export function processTree(pid = String(process.pid)): readonly string[] {
  const children = attempt(() => readdirSync(`/proc/${pid}/task`)).flatMap((task) =>
    attempt(() => readFileSync(`/proc/${pid}/task/${task}/children`, 'utf8').match(/\d+/g) ?? []),
  );
  return [pid, ...children.flatMap((child) => processTree(child))];
}

/** The sum of these fields of proc_pid_stat(5), numbered as there. */
function sumOf(...numbers: readonly number[]): number {
  return processTree()
    .flatMap((pid) =>
      attempt(() => {
        const stat = readFileSync(`/proc/${pid}/stat`, 'latin1');
        const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
        return numbers.map((number) => Number(fields[number - 3]));
      }),
    )
    .reduce((sum, each) => sum + each, 0);
}

/** Also of the descendants that have ended. */
export const treeSeconds = (): number => sumOf(14, 15, 16, 17) / TICKS_PER_SECOND;

export const treeResidentBytes = (): number => sumOf(24) * PAGE_BYTES;
