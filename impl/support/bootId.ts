import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { hostname, uptime } from 'node:os';

/**
 * Identifies this boot of the system, if possible. Containers share their machine's id.
 *
 * Windows has no such id, so the machine's name and the minute of the boot take its place. Two machines may agree in
 * both, and two processes of one machine may round the minute differently.
 */
export function bootId(): string | undefined {
  try {
    switch (process.platform) {
      case 'win32':
        return `${hostname()} ${Math.round((Date.now() / 1000 - uptime()) / 60)}`;
      case 'darwin':
        return `${execFileSync('/usr/sbin/sysctl', ['-n', 'kern.bootsessionuuid'])}`.trim();
      default:
        return readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim();
    }
  } catch {
    return undefined;
  }
}
