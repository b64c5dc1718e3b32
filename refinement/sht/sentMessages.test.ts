import { expect, test } from 'vitest';
import { SentMessages } from './sentMessages.ts';

const single = (src, dst, seqno, key) => ({
  src,
  dst,
  msg: { type: 'single', seqno, dst, content: { type: 'get', key } },
});

test('a copy has all earlier messages, and later additions to either set stay separate', () => {
  const packets = [
    single('a', 'b', 1, 0),
    single('a', 'b', 1, 1),
    single('a', 'b', 2, 0),
    single('a', 'c', 1, 0),
    single('b', 'a', 1, 0),
  ];
  const packetsIn = (sent) => packets.filter(({ src, dst, msg }) => sent.has(src, dst, msg));
  for (const one of packets.slice(1)) {
    for (const other of packets.slice(1)) {
      const first = new SentMessages();
      first.add(packets[0]);
      const second = first.copy();
      second.add(one);
      const third = second.copy();
      second.add(other);
      first.add(other);
      const only = (...added) => packets.filter((each) => [packets[0], ...added].includes(each));
      expect([first, second, third].map(packetsIn)).toEqual([
        only(other),
        only(one, other),
        only(one),
      ]);
    }
  }
});
