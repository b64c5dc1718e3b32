/** # A solver that misbehaves */
import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** Writes an executable that claims to be Z3, and runs a shell command for each query. Returns its path. */
export function fakeZ3(folder: string, command: string): string {
  const path = join(mkdtempSync(join(folder, 'solver-')), 'z3');
  const script = `#!/bin/sh\n[ "$1" = --version ] && exec echo Z3 version 0.0\n${command}\n`;
  writeFileSync(path, script, { mode: 0o755 });
  return path;
}
