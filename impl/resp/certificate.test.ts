import { appendFileSync, copyFileSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { selfSignedFile } from '../../harness/testing/servers/selfSigned.ts';
import { testFolder } from '../../harness/testing/testFolder.ts';
import { TransientUsageError } from '../commandLine/usageError.ts';
import { readCertificate, watchCertificate } from './certificate.ts';

const folder = testFolder();
const original = await selfSignedFile(folder);
const files = { cert: join(folder, 'cert'), key: join(folder, 'key') };

test('only a missing file is a transient error', async () => {
  writeFileSync(files.cert, 'not PEM');
  const errors = [join(folder, 'missing'), files.cert].map(async (cert) =>
    readCertificate({ cert, key: original }),
  );
  expect(
    (await Promise.allSettled(errors)).map(
      ({ reason }) => reason.constructor === TransientUsageError,
    ),
  ).toEqual([true, false]);
});

test('changed files are used or reported once, after they were stable for an interval', async () => {
  for (const file of Object.values(files)) copyFileSync(original, file);
  const [events, timer] = [[], { unref: () => timer }];
  const setTimer = vi.spyOn(globalThis, 'setTimeout').mockReturnValueOnce(timer);
  onTestFinished(() => setTimer.mockRestore());
  watchCertificate(files, readCertificate(files), () => events.push('renewed'), {
    warn: (line) => events.push(line.split(' ')[0]),
    lookMs: 1,
  });
  const [onTimer] = setTimer.mock.lastCall;
  const poll = async () => {
    await new Promise((resolve) => {
      timer.refresh = resolve;
      onTimer();
    });
    return events.splice(0).join(' ');
  };
  for (const [change, expected] of [
    [() => appendFileSync(files.cert, '\n'), 'renewed New'],
    [() => appendFileSync(files.key, '\n'), 'renewed New'],
    [() => utimesSync(files.key, 1, 1), ''],
    [() => writeFileSync(files.key, 'not PEM'), 'WARNING'],
  ]) {
    change();
    expect([await poll(), await poll(), await poll()]).toEqual(['', expected, '']);
  }
});
