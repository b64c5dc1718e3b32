import { createPrivateKey, generateKeyPairSync, X509Certificate } from 'node:crypto';
import { appendFileSync, copyFileSync, readFileSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { selfSignedFile } from '../../harness/dev/testing/servers/selfSigned.ts';
import { testFolder } from '../../harness/dev/testing/testFolder.ts';
import { TransientUsageError } from '../support/usageError.ts';
import { readCertificate, watchCertificate } from './certificate.ts';

const folder = testFolder();
const original = await selfSignedFile(folder);
const expired = await selfSignedFile(testFolder(), -0.5);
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

const [CERT, KEY] = readFileSync(original, 'utf8').split(/(?=-----BEGIN)/);
const PEM = { type: 'pkcs8', format: 'pem' };
const EC_KEY = generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey.export(PEM);

const encrypted = (type) =>
  createPrivateKey(KEY).export({ ...PEM, type, cipher: 'aes-256-cbc', passphrase: 'secret' });

function read(cert, key) {
  writeFileSync(files.cert, cert);
  writeFileSync(files.key, key);
  return readCertificate(files);
}

test.each([
  ['an empty certificate', '', KEY, `${files.cert} has no certificate`],
  ['an empty key', CERT, '', `${files.key} has no private key`],
  ['a certificate in DER', new X509Certificate(CERT).raw, KEY, `${files.cert} is not in PEM`],
  ['an encrypted key', CERT, encrypted('pkcs8'), `${files.key} is encrypted with a passphrase`],
  ['an encrypted RSA key', CERT, encrypted('pkcs1'), `${files.key} is encrypted with a passphrase`],
  ['swapped files', KEY, CERT, `${files.cert} has no certificate`],
  ['another key', CERT, readFileSync(expired), `the key in ${files.key} does not match`],
  ['a key of another algorithm', CERT, EC_KEY, `the key in ${files.key} does not match`],
])('the error names the file: %s', (_, cert, key, message) => {
  expect(() => read(cert, key)).toThrow(message);
});

test('a file that is cut within a block is rejected, also in the rest of a chain', () => {
  const cutsOf = (pem) =>
    [1, 5, 8, 20, 30, 500, -30, -10, -2].map((length) => pem.slice(0, length));
  for (const cut of cutsOf(CERT)) {
    expect(() => read(cut, KEY)).toThrow(`${files.cert} is truncated`);
    expect(() => read(CERT + cut, KEY)).toThrow(`${files.cert} is truncated`);
  }
  for (const cut of cutsOf(KEY)) expect(() => read(CERT, cut)).toThrow(`${files.key} is truncated`);
});

test('chains, comments, Windows line endings and a key before its certificate are accepted', () => {
  for (const text of [CERT + CERT + KEY, KEY + CERT.trim(), `subject=a\n${CERT}${KEY}---\n`])
    for (const pem of [text, text.replaceAll('\n', '\r\n')]) expect(read(pem, pem).cert).toBe(pem);
});

test('only the key file must be free of encrypted keys', () => {
  for (const type of ['pkcs8', 'pkcs1'])
    expect(read(encrypted(type) + CERT, KEY)).toEqual({
      cert: expect.stringContaining(CERT),
      key: KEY,
    });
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
    [() => Object.values(files).map((file) => copyFileSync(expired, file)), 'WARNING'],
    [() => read(CERT, KEY), 'renewed New'],
    [() => writeFileSync(files.cert, ''), 'WARNING'],
  ]) {
    change();
    expect([await poll(), await poll(), await poll()]).toEqual(['', expected, '']);
  }
});
