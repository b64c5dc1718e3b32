import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { NodeDisk } from '../storage/nodeDisk.ts';
import { UsageError } from '../support/usageError.ts';
import { deleteKeyFile } from './keyFile.ts';

let directory: string;

beforeAll(() => {
  directory = mkdtempSync(join(tmpdir(), 'ironfleet-'));
});

afterAll(() => {
  rmSync(directory, { recursive: true });
});

describe('a key file', () => {
  test('can be deleted only once; a second attempt reports the other process', () => {
    const path = join(directory, 'key');
    writeFileSync(path, 'secret');
    deleteKeyFile(path);
    expect(existsSync(path)).toBe(false);
    expect(() => deleteKeyFile(path)).toThrow(UsageError);
    expect(() => deleteKeyFile(path)).toThrow(/deleted meanwhile: another process has started/);
  });

  test('stays deleted after a power cut', () => {
    const names = vi.spyOn(NodeDisk.prototype, 'names', 'get');
    writeFileSync(join(directory, 'key'), 'secret');
    deleteKeyFile(join(directory, 'key'));
    expect(names).toHaveBeenCalledOnce();
    names.mockRestore();
  });

  test('that cannot be deleted causes an error with advice', () => {
    expect(() => deleteKeyFile(directory)).toThrow(UsageError);
    expect(() => deleteKeyFile(directory)).toThrow(/safeguard=false/);
  });
});
