/** # Checks of the files that a command leaves behind when it has reported success */
import { basename } from 'node:path';
import type { ProgramResult } from '../../../programs/world/core/simProgram.ts';
import type { Shell } from '../../../programs/world/shell.ts';
import { BOOT_ID, HOME } from '../../../programs/worldMessages.ts';

export const POWER_CUT_MS = 100;

/** Cuts the power of the machine on which `command` has just succeeded. The files in `folder` must survive that. */
export async function checkDurable(
  shell: Shell,
  machine: string,
  command: string,
  folder = HOME,
): Promise<void> {
  const files = shell
    .list(machine, folder)
    .map((path) => [path, shell.read(machine, path)] as const);
  await shell.cutPower([machine], POWER_CUT_MS);
  const detail = files.flatMap(([path, before]) => {
    const after = shell.read(machine, path);
    if (after && before?.equals(after)) return [];
    const loss = after
      ? 'has lost its contents: it was not flushed, or its folder was not after a rename'
      : 'is gone: its folder was not flushed';
    return `After \`ironfleet ${command}\` and a power cut of ${machine}, ${path} ${loss}.`;
  });
  const clause = 'the files of a command that has succeeded survive a power cut';
  shell.addOutput(
    detail.length > 0
      ? { type: 'violation', clause, detail }
      : { type: 'note', text: `finds the files of ${command} after a power cut` },
  );
}

/** A model of a folder into which `backup --keep` writes. It knows the order of the files, and ignores their names. */
export class BackupFolder {
  readonly path: string;
  readonly #shell: Shell;
  readonly #machine: string;
  /** Oldest first. */
  #good: readonly string[] = [];
  readonly #damaged = new Set<string>();
  readonly #foreign = new Set<string>();

  constructor(shell: Shell, machine: string, path: string) {
    this.#shell = shell;
    this.#machine = machine;
    this.path = path;
    this.#addForeign('notes.txt', Buffer.from('not a backup'));
  }

  get #latest(): string {
    return this.#good.at(-1) ?? '';
  }

  /** Adds a file that the command must never delete. */
  #addForeign(name: string, bytes: Uint8Array): void {
    this.#foreign.add(`${this.path}/${name}`);
    this.#shell.write(this.#machine, `${this.path}/${name}`, bytes);
  }

  /** Adds a copy of the latest backup, under the name of another data folder. */
  addOtherSeries(): void {
    const latest = this.#latest;
    const bytes = this.#shell.read(this.#machine, latest);
    if (bytes) this.#addForeign(basename(latest).replace(/\w+(?=\.\d{6}\.)/, 'another'), bytes);
  }

  /** Cuts off the end of the latest backup. */
  damageLatest(): void {
    const latest = this.#latest;
    this.#shell.write(
      this.#machine,
      latest,
      this.#shell.read(this.#machine, latest)?.subarray(0, -1) ?? Buffer.of(),
    );
    this.#damaged.add(latest);
    this.#good = this.#good.slice(0, -1);
  }

  /** Runs the command, and checks what it has kept. A run that fails must keep the good backups too, and then throws. */
  async backUp(keep: number, run: () => Promise<ProgramResult>): Promise<void> {
    const list = () => this.#shell.list(this.#machine, this.path);
    const bootId = () => String(this.#shell.read(this.#machine, BOOT_ID));
    const before = list();
    const boot = bootId();
    const { code, stderr } = await run();
    const hasSucceeded = code === 0;
    // A power cut may undo deletions.
    const files = list();
    const isUndisturbed = boot === bootId();
    const own = files.filter((file) => !this.#foreign.has(file) && !this.#damaged.has(file));
    const added = own.filter((file) => file.endsWith('.backup') && !this.#good.includes(file));
    this.#good = [...this.#good, ...added];
    const kept = this.#good
      .filter((file) => before.includes(file) || files.includes(file))
      .slice(-keep);
    const isMissing = (file: string): boolean => !files.includes(file);
    const detail = [
      ...(hasSucceeded && added.length === 0 ? ['There is no new backup.'] : []),
      ...kept
        .filter(isMissing)
        .map((file) => `${file} is gone, although it is among the latest ${keep} good backups.`),
      ...[...this.#foreign]
        .filter(isMissing)
        .map((file) => `${file} is gone, although it is no backup of this server.`),
      ...(hasSucceeded && isUndisturbed ? own : [])
        .filter((file) => !kept.includes(file))
        .map((file) => `${file} is still there after --keep ${keep}.`),
    ];
    const clause = 'backup --keep deletes exactly the backups before the latest good ones';
    if (detail.length > 0) this.#shell.addOutput({ type: 'violation', clause, detail });
    if (!hasSucceeded) throw new Error(`exit code ${code}: ${stderr.join(' ')}`);
  }
}
