/** # Resource usage of this process and its descendants, including database servers */
import { readdirSync, readFileSync } from 'node:fs';

const TICKS_PER_SECOND = 100;
/** Field numbers of proc_pid_stat(5). `state` is the first after the command's name, which may contain spaces. */
const STAT = { state: 3, utime: 14, stime: 15, cutime: 16, cstime: 17, rss: 24 };

/** Returns an empty list if the process has exited in the meantime. */
function unlessExited<Item>(read: () => readonly Item[]): readonly Item[] {
  try {
    return read();
  } catch (error) {
    if (['ENOENT', 'ESRCH'].includes(Object(error).code)) return [];
    throw error;
  }
}

export function processTree(pid = String(process.pid)): readonly string[] {
  const children = unlessExited(() => readdirSync(`/proc/${pid}/task`)).flatMap((task) =>
    unlessExited(
      () => readFileSync(`/proc/${pid}/task/${task}/children`, 'utf8').match(/\d+/g) ?? [],
    ),
  );
  return [pid, ...children.flatMap((child) => processTree(child))];
}

function sumStatFields(numbers: readonly number[], pids: readonly string[]): number {
  return pids
    .flatMap((pid) =>
      unlessExited(() => {
        const stat = readFileSync(`/proc/${pid}/stat`, 'latin1');
        const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
        return numbers.map((number) => Number(fields[number - STAT.state]));
      }),
    )
    .reduce((sum, each) => sum + each, 0);
}

/** Includes descendants that have exited. */
export const treeCpuSeconds = (root?: string): number =>
  sumStatFields([STAT.utime, STAT.stime, STAT.cutime, STAT.cstime], processTree(root))
  / TICKS_PER_SECOND;

/** Counts only the children of this process that have exited. */
export function exitedChildrenCpuSeconds(): number {
  return sumStatFields([STAT.cutime, STAT.cstime], [String(process.pid)]) / TICKS_PER_SECOND;
}

/** The sum of the peak resident sizes of a process and its live descendants. */
export const treePeakBytes = (root: string): number =>
  processTree(root)
    .flatMap((pid) =>
      unlessExited(() => {
        const status = readFileSync(`/proc/${pid}/status`, 'latin1');
        return [Number(/^VmHWM:\s*(\d+) kB/m.exec(status)?.[1] ?? 0) * 1_024];
      }),
    )
    .reduce((sum, each) => sum + each, 0);
