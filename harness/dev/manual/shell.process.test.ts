import { setTimeout as pause } from 'node:timers/promises';
import { expect, onTestFinished, test, vi } from 'vitest';
import { perTestFolder } from '../testing/testFolder.ts';
import { parseExamples } from './examples.ts';
import { Shell } from './shell.ts';

const folder = perTestFolder();

/** Runs a page that consists of these code blocks. */
async function run(...blocks: readonly string[]): Promise<void> {
  const shell = new Shell({ project: folder, clone: folder, env: process.env });
  onTestFinished(() => shell.close());
  await shell.run(parseExamples(blocks.map((block) => `\`\`\`${block}\n\`\`\`\n`).join('\n')));
}

test('accepts a page that is right', async () => {
  const page = run(
    'js file=a.txt\none\ntwo',
    'diff file=a.txt\n one\n-two\n+three',
    'sh\nexport NAME=a.txt',
    'console exit=0,1\n$ cat \\\n  $NAME\none\nth…\n$ seq 9; false\n2\n…\n8',
    'console varies\n$ echo took 1,200 ms\ntook 3.5 ms',
    'console retry\n$ echo >> count; wc -l < count\n2',
    'console background\n$ echo ready; cat\nready',
    'console input\n> hello\nhello\n> ^C',
    'json from=package.json\n"name": "ironfleet",',
  );
  await expect(page).resolves.toBeUndefined();
});

test.each([
  ['other output', 'console\n$ echo a\nb'],
  ['part of a line', 'console\n$ echo NOT GREEN\nGREEN'],
  ['a line left out', 'console\n$ seq 3\n1\n3'],
  ['lines out of order', 'console\n$ seq 3\n3\n…\n1'],
  ['another number', 'console\n$ echo 1\n2'],
  ['another boundary, although numbers vary', 'console varies\n$ echo B1\nB3'],
  ['a failing command', 'sh\ntrue\nfalse'],
  ['an expected failure that passes', 'sh exit=1\ntrue'],
  ['a server that exits early', 'console background\n$ echo no\nready'],
])('rejects %s', (_, block) => expect(run(block)).rejects.toThrow('The page is wrong'));

test.each([
  ['does not contain', ['json from=package.json\n"name": "other",']],
  ['matches 0 times', ['js file=a\none', 'diff file=a\n-two\n+three']],
  ['needs file=', ['ts\nconst unchecked = 1;']],
  ['needs a reason', ['sh skip\nfalse']],
  ['Unknown attribute', ['sh exti=1\ntrue']],
  ['has no command', ['console\nGREEN']],
])('reports a block with "%s"', (message, blocks) =>
  expect(run(...blocks)).rejects.toThrow(message),
);

test.each(['sleep 600', 'sleep 600 &'])('reports that "%s" hangs', async (command) => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => vi.useRealTimers());
  const page = run(`sh\n${command}`);
  // Lets the shell exit, if only its child remains.
  await pause(200);
  vi.runAllTimers();
  await expect(page).rejects.toThrow('killed after');
});
