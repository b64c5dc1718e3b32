/** # The base of the trace and history readers */

import { UsageError } from '../../impl/support/usageError.ts';
import { describeFileKind } from '../../impl/support/userFile.ts';
import type { InputFile } from './inputFile.ts';

interface FileWithLines extends InputFile {
  /** The number of the line that was read last, counted from 1. */
  readonly line: number;
}

export abstract class FileReader<File extends FileWithLines> {
  protected readonly file: File;

  protected constructor(file: File) {
    this.file = file;
  }

  get path(): string {
    return this.file.path;
  }

  /** The size of the file in bytes, or 0 if unknown. */
  get size(): number {
    return this.file.size;
  }

  get bytesRead(): number {
    return this.file.bytesRead;
  }

  get line(): number {
    return this.file.line;
  }

  close(): void {
    this.file.close();
  }
}

/** Creates a reader for an open file, and closes the file if that fails. */
export function readerOf<File extends InputFile, Reader>(
  file: File,
  create: (file: File) => Reader,
): Reader {
  try {
    return create(file);
  } catch (error) {
    file.close();
    throw error;
  }
}

// Traces and histories are JSON Lines files whose first line names the format. If the user passes a different kind of
// file, the error names that kind.

/** The expected header of a recording. `called` is the name of this kind of file in messages. */
export interface RecordingFormat {
  readonly called: string;
  readonly format: string;
  readonly versions: readonly number[];
}

/** Throws a {@link UsageError} unless the first line has the expected format and version. */
export function requireFormat(path: string, firstLine: unknown, expected: RecordingFormat): void {
  const { called, format, versions } = expected;
  const header = typeof firstLine === 'object' && firstLine !== null ? firstLine : {};
  if (!('format' in header && header.format === format)) {
    const kind = describeFileKind(firstLine);
    throw new UsageError(
      `${path} is not a ${called}: ${kind ? `it is ${kind}` : 'its first line is not a valid header'}`,
    );
  }
  if ('version' in header && versions.some((version) => version === header.version)) return;
  const actualVersion = 'version' in header ? JSON.stringify(header.version) : 'none';
  throw new UsageError(
    `${path} is a ${called} of another version (${actualVersion}, not ${versions.join(' or ')}); check it with the `
      + 'version of ironfleet that recorded it',
  );
}
