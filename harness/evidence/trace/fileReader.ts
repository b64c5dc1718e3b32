/** # Reading the steps or calls that a file has */

import { UsageError } from '../../../impl/commandLine/usageError.ts';
import { describeFileKind } from '../../../impl/commandLine/userFile.ts';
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

  /** The size of the file in bytes, 0 if not known, and how many of them have been read. */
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

/** A reader of an open file. The file is closed if there is an error. */
export function readerOf<File extends InputFile, Reader>(
  file: File,
  begin: (file: File) => Reader,
): Reader {
  try {
    return begin(file);
  } catch (error) {
    file.close();
    throw error;
  }
}

// Recordings. Traces and histories are files of JSON lines, the first of which says what the file is. An error about
// another kind of file names that kind.

/** What the first line of a recording must say, and what people call such a file. */
export interface RecordingFormat {
  readonly called: string;
  readonly format: string;
  readonly versions: readonly number[];
}

/** Throws a {@link UsageError} if the first line of a file is not that of such a recording. */
export function requireFormat(path: string, first: unknown, wanted: RecordingFormat): void {
  const { called, format, versions } = wanted;
  const given = typeof first === 'object' && first !== null ? first : {};
  if (!('format' in given && given.format === format)) {
    const kind = describeFileKind(first);
    throw new UsageError(
      `${path} is no ${called}: ${kind ? `it is ${kind}` : 'its first line does not say so'}`,
    );
  }
  if ('version' in given && versions.some((version) => version === given.version)) return;
  const found = 'version' in given ? JSON.stringify(given.version) : 'none';
  throw new UsageError(
    `${path} is a ${called} of another version (${found}, not ${versions.join(' or ')}); check it with the `
      + 'version of ironfleet that recorded it',
  );
}
