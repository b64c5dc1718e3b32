import { expect, test } from 'vitest';
import { fitHelp } from './fitHelp.ts';

const LONG = 'x'.repeat(45);

test.each([
  ['a paragraph', `${LONG} ${LONG}\nend\n\nnext\n`, `${LONG}\n${LONG} end\n\nnext\n`],
  [
    'a row',
    `  a=N  ${LONG} ${LONG}\n       end    (1)\n  b=N  next`,
    `  a=N  ${LONG}\n       ${LONG} end (1)\n  b=N  next`,
  ],
  [
    'an example',
    `  $ ${LONG} ${LONG} \\\n      end\n  $ next`,
    `  $ ${LONG} \\\n      ${LONG} end\n  $ next`,
  ],
  ['nothing that fits', 'one\ntwo\n', 'one\ntwo\n'],
])('wraps %s', (_, help, expected) => {
  expect(fitHelp(help)).toBe(expected);
});
