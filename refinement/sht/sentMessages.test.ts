import { expect, test } from 'vitest';
import { SentMessages } from './sentMessages.ts';

const single = (src, dst, seqno, key) => ({
  ...{ src, dst },
  msg: { type: 'single', seqno, dst, content: { type: 'get', key } },
});

test('a copy has what was sent before, and neither learns what the other is told later', () => {
  const packets = [
    single('a', 'b', 1, 0),
    single('a', 'b', 1, 1),
    single('a', 'b', 2, 0),
    single('a', 'c', 1, 0),
    single('b', 'a', 1, 0),
  ];
  const known = (sent) => packets.filter(({ src, dst, msg }) => sent.has(src, dst, msg));
  for (const one of packets.slice(1)) {
    for (const other of packets.slice(1)) {
      const first = new SentMessages();
      first.add(packets[0]);
      const second = first.copy();
      second.add(one);
      const third = second.copy();
      second.add(other);
      first.add(other);
      const only = (...told) => packets.filter((each) => [packets[0], ...told].includes(each));
      expect([first, second, third].map(known)).toEqual([only(other), only(one, other), only(one)]);
    }
  }
});
