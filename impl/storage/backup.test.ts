import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { UsageError } from '../support/usageError.ts';
import { Backup, type BackupHeader, encodeBackup, verifyBackupStream } from './backup.ts';

const HEADER: BackupHeader = {
  format: 'ironfleet-backup',
  version: 1,
  id: '7c0ee3a1-5bfb-4d5c-8ab8-6ff4a7a1a0f5',
  service: 'My',
  serviceType: 'IronRSLStore',
  server: 'My.server1',
  leads: true,
  operation: 7,
  time: '2026-01-01T00:00:00.000Z',
};

const backupOf = (...chunks: readonly string[]): Buffer =>
  Buffer.concat([...encodeBackup(HEADER, chunks.map((chunk) => Buffer.from(chunk)).values())]);

/** Streams a response in parts of the given size. Returns the bytes passed through and the completion calls. */
async function receive(response: Buffer, partBytes: number) {
  const parts = async function* () {
    for (let offset = 0; offset < response.length; offset += partBytes)
      yield response.subarray(offset, offset + partBytes);
  };
  const ended: [BackupHeader, number][] = [];
  const bytes: Buffer[] = [];
  for await (const part of verifyBackupStream(parts(), (...args) => ended.push(args)))
    bytes.push(part);
  return { bytes: Buffer.concat(bytes), ended };
}

test('a backup from a server is passed through unchanged', async () => {
  const backup = backupOf('one', 'two');
  for (const partBytes of [1, 7, backup.length]) {
    const { bytes, ended } = await receive(backup, partBytes);
    expect(bytes).toEqual(backup);
    expect(ended).toEqual([[HEADER, backup.length]]);
  }
});

test('truncation is detected at any offset', async () => {
  const backup = backupOf('one', 'two');
  for (let length = 1; length < backup.length; length++) {
    await expect(receive(backup.subarray(0, length), 50)).rejects.toThrow('the server has stopped');
  }
});

test('an error response from the server is thrown', async () => {
  const response = receive(Buffer.from('The server is busy\n'), 5);
  await expect(response).rejects.toThrow(new UsageError('The server is busy'));
});

test('a file with trailing data is rejected', () => {
  const folder = mkdtempSync(join(tmpdir(), 'backup-'));
  const read = (...parts: readonly Buffer[]): readonly string[] => {
    writeFileSync(join(folder, 'file'), Buffer.concat(parts));
    return [...Backup.open(join(folder, 'file')).chunks()].map((chunk) => `${Buffer.from(chunk)}`);
  };
  try {
    const backup = backupOf('one', 'two');
    expect(read(backup)).toEqual(['one', 'two']);
    for (const trailing of [backup, backupOf('three'), Buffer.from('\n')]) {
      expect(() => read(backup, trailing)).toThrow('has trailing data');
    }
  } finally {
    rmSync(folder, { recursive: true });
  }
});
