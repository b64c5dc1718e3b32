/** # Checking output files in advance */
import { accessSync, constants, existsSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { UsageError } from '../support/usageError.ts';
import { makeFolder } from './makeFolder.ts';

const { W_OK, X_OK } = constants;

/**
 * Creates the parent folder of an output file, and throws a {@link UsageError} if the file is not writable. Call it
 * before long work, to fail early. `description` names the contents, such as `the report`. An existing file is left
 * unchanged.
 */
export function prepareFile(path: string, description: string): void {
  try {
    if (!existsSync(path)) makeFolder(dirname(path), W_OK | X_OK);
    else if (statSync(path).isDirectory()) throw new Error('it is a folder');
    else accessSync(path, W_OK);
  } catch (error) {
    throw new UsageError(`could not write ${description} to ${path}: ${(error as Error).message}`);
  }
}
