/** # Reading a password from standard input */
import { createInterface } from 'node:readline';
import { Writable } from 'node:stream';
import { passwordWarning } from '../../../impl/support/typedPassword.ts';
import { printWarning, type Warn } from '../../../impl/support/typedPath.ts';
import { UsageError } from '../../../impl/support/usageError.ts';
import { EncodingError, UserTextDecoder } from '../../../impl/support/userText.ts';

const MAX_BYTES = 1024 * 1024;

/** Reads the first line of the input, without echo on a terminal. */
export async function readPassword(
  input: AsyncIterable<Buffer> & { readonly isTTY?: boolean } = process.stdin,
  warn: Warn = printWarning,
): Promise<string> {
  const text = input.isTTY ? await readFromTerminal() : await readFirstLine(input);
  const [password = '', ...rest] = text.split(/[\r\n]/);
  const hasMore = rest.join('').trim() !== '';
  if (password === '') {
    throw new UsageError(
      hasMore
        ? 'The first line of the input is empty; the password must be on that line'
        : 'The password is empty; --none removes a password',
    );
  }
  if (hasMore) warn('The input has several lines. Only the first is the password');
  const warning = passwordWarning(password);
  if (warning !== undefined) warn(warning);
  return password;
}

async function readFromTerminal(): Promise<string> {
  const { stdin: input, stderr } = process;
  stderr.write('Password: ');
  const output = new Writable({ write: (_chunk, _encoding, done) => done() });
  const lines = createInterface({ input, output, terminal: true });
  const { value = '' } = await lines[Symbol.asyncIterator]().next();
  lines.close();
  stderr.write('\n');
  return value;
}

/** Reads up to the first line break, plus the rest of that chunk. Does not wait for EOF: a pipe may stay open. */
async function readFirstLine(input: AsyncIterable<Buffer>): Promise<string> {
  const decoder = new UserTextDecoder();
  let text = '';
  try {
    for await (const chunk of input) {
      text += [...decoder.write(chunk)].join('');
      if (/[\r\n]/.test(text)) return text;
      if (Buffer.byteLength(text) > MAX_BYTES)
        throw new UsageError(
          `The input is too long for a password (the limit is ${MAX_BYTES} bytes)`,
        );
    }
    decoder.end();
    return text;
  } catch (error) {
    if (!(error instanceof EncodingError)) throw error;
    throw new UsageError(`Could not read the password from standard input: ${error.message}`);
  }
}
