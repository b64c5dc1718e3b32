/** # The commands of all machines */
import { fileURLToPath } from 'node:url';
import type { ProgramCommand } from '../../../programs/worldMessages.ts';
import { commandOf } from '../../cluster/scripts/script.ts';

/** The simulated world runs the compiled code in `dist`, even if this module runs from source. */
const TLS = fileURLToPath(
  new URL(
    '../../cluster/scripts/cachedContexts.js',
    import.meta.url.replace(/harness\/servers\/[\w/]+\.ts$/, 'dist/$&'),
  ),
);

export const commandFor = (file: string, args: readonly string[] = []): ProgramCommand => ({
  ...commandOf(file, args),
  replace: { tls: TLS },
});
