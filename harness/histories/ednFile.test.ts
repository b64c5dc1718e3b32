import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { testFolder } from '../dev/testing/testFolder.ts';
import { InputFile } from '../traces/inputFile.ts';
import { EdnFile, isJepsenHistory } from './ednFile.ts';

const folder = testFolder();

function formsIn(bytes: Buffer): readonly unknown[] {
  const path = join(folder, 'history');
  writeFileSync(path, bytes);
  const source = new InputFile(path, 'history');
  expect(isJepsenHistory(source)).toBe(true);
  const file = new EdnFile(source);
  try {
    const forms: unknown[] = [];
    for (let form = file.next(); form !== undefined; form = file.next()) forms.push(form.at(-1));
    return forms;
  } finally {
    file.close();
  }
}

const FORMS = ['{:f :write, :value "schön"}', '{"f":"write","value":"schön"}'];

test.each(FORMS)('reads %s in UTF-8 and in UTF-16, also across chunks', (form) => {
  const forms = Array<string>(40_000).fill(form);
  const text = `\ufeff${forms.join('\r\n')}`;
  for (const encoding of ['utf8', 'utf16le'] as const)
    expect(formsIn(Buffer.from(text, encoding))).toEqual(forms.map(() => '"schön"'));
});

test.each(FORMS)('rejects %s in Windows-1252, in which different values would be equal', (form) => {
  for (const count of [0, 1000]) {
    const text = `${form.replace('ö', 'o')}\n`.repeat(count) + form;
    expect(() => formsIn(Buffer.from(text, 'latin1'))).toThrow(
      `Could not read history ${join(folder, 'history')}: it is not UTF-8 text (line ${count + 1} has`,
    );
  }
});
