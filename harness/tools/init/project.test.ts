import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { testFolder } from '../../dev/testing/testFolder.ts';
import { NodeProject } from './project.ts';

const folder = testFolder();
const save = (name: string, text: string, encoding: BufferEncoding) =>
  writeFileSync(join(folder, name), text, encoding);

test('reads files in UTF-16, and skips one in Windows-1252 with one warning', () => {
  const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  onTestFinished(() => write.mockRestore());
  save('package.json', '\ufeff{"name":"café"}', 'utf16le');
  save('.env.example', '\ufeffNAME=café', 'utf16le');
  save('app.js', '// café\n', 'latin1');
  const project = new NodeProject(folder);
  expect(project.manifest.name).toBe('café');
  expect(project.read('.env.example')).toBe('NAME=café');
  expect([project.read('app.js'), project.read('app.js')]).toEqual(['', '']);
  expect(write.mock.calls.map(([line]) => line)).toEqual([
    expect.stringContaining('app.js: it is not UTF-8 text (line 1 has invalid bytes)'),
  ]);
});

test('rejects a package.json in Windows-1252', () => {
  save('package.json', '{"name":"café"}', 'latin1');
  expect(() => new NodeProject(folder)).toThrow('package.json: it is not UTF-8 text');
});
