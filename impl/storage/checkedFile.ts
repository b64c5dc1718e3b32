/**
 * # Small files with a checksum
 *
 * The file has one line of JSON, and one line with the CRC-32 of that JSON in eight hexadecimal digits. After a crash
 * during its replacement, it has either the old or the new content.
 */
import { crc32 } from 'node:zlib';
import { type Disk, type DiskSteps, replaceFile } from './disk.ts';

/** Returns the content, `undefined` if the file does not exist, or 'damaged' if the checksum is wrong. */
export function readCheckedFile(
  disk: Disk,
  name: string,
): { readonly content: string } | 'damaged' | undefined {
  if (!disk.list().includes(name)) return undefined;
  const { buffer, byteOffset, length } = disk.read(name, 0, Number.MAX_SAFE_INTEGER);
  const text = Buffer.from(buffer, byteOffset, length).toString();
  const content = text.slice(0, text.indexOf('\n'));
  return text === withChecksum(content) ? { content } : 'damaged';
}

export const replaceCheckedFile = (disk: Disk, name: string, content: unknown): DiskSteps =>
  replaceFile(disk, name, withChecksum(JSON.stringify(content)));

const withChecksum = (content: string): string =>
  `${content}\n${crc32(content).toString(16).padStart(8, '0')}\n`;
