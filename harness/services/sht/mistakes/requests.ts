/** # Mistakes in what clients of the hash table are answered, and when */
import { ownerOf } from '../../../../protocol/sht/delegationMap.ts';
import { clearPending, ownsKey, sendTo } from '../../../../protocol/sht/host.ts';
import { asIf, does, keeps, lacks, leaves } from '../../../simulation/protocolChanges.ts';
import {
  ANSWERING,
  believes,
  believesIn,
  discards,
  PROCESSING,
  remembers,
  says,
  waiting,
} from './shtChanges.ts';
import { by, type ShtMistake, SPECIFIED, WRONG_REPLY, wrong } from './terms.ts';

const storing: readonly ShtMistake[] = [
  ...wrong(by(['S5', SPECIFIED]), {
    'sets a key of others': lacks('set', 'this host owns the key'),
  }),
  ...wrong(by('S15', { settings: { valueBytes: 1 } }), {
    'stores values that are too long': believesIn('set', ({ maxValueBytes }) => ({
      maxValueBytes: maxValueBytes + 1,
    })),
  }),
  ...wrong(by('S30', { settings: { storeBytes: 80 } }), {
    'stores what does not fit': lacks('set', 'there is room for the value'),
  }),
  ...wrong(by(['S14', SPECIFIED]), {
    'stores the empty value for nothing': leaves('set', ({ table }, h) => {
      const { key = 0n, value } = waiting(h, 'set') ?? {};
      return { table: table.with(key, value ?? '') };
    }),
  }),
  ...wrong(by([SPECIFIED]), {
    'stores nothing for the empty value': leaves('set', ({ table }, h) => {
      const { key = 0n, value } = waiting(h, 'set') ?? {};
      return value === '' ? { table: table.without(key) } : {};
    }),
    'answers without setting': keeps('set', 'table'),
    'does not set what has a value': leaves('set', (_, h) => {
      const { key = 0n } = waiting(h, 'set') ?? {};
      return h.table.has(key) ? { table: h.table } : {};
    }),
    'forgets a key when it is asked for it': leaves('get', ({ table }, h) => ({
      table: table.without(waiting(h, 'get')?.key ?? 0n),
    })),
  }),
];

const answering: readonly ShtMistake[] = [
  ...wrong(by([SPECIFIED]), {
    'answers for keys of others': lacks('get', 'this host owns the key'),
    'answers with nothing where a value is empty': says('get', 'reply', ({ value }) => ({
      value: value || undefined,
    })),
    'answers a set with what was there before': says('set', 'reply', ({ key }, { table }) => ({
      value: table.get(key),
    })),
  }),
  ...wrong(by(['S4', 'S5', 'S23', 'S28', SPECIFIED]), {
    'takes the first key of a range for the last of the one before': asIf(
      `${ANSWERING} discard`,
      ({ delegationMap }) => ({
        delegationMap: delegationMap.map(({ low, owner }) => ({
          low: low > 0n ? low + 1n : low,
          owner,
        })),
      }),
    ),
  }),
  ...wrong(WRONG_REPLY, {
    'answers for another key': says('get', 'reply', ({ key }) => ({ key: key ^ 1n })),
    'answers what was never asked': does('redirect', (_, h) =>
      sendTo(clearPending(h), h.received?.src ?? '', { type: 'reply', key: 0n, value: undefined }),
    ),
  }),
  ...wrong(
    { ...WRONG_REPLY, options: { settings: { clients: 6, durable: false } } },
    {
      'answers another client, too': does('get', (step, { peers, received }) => {
        const [answer] = step.sends;
        const other = [...peers.keys()].at(-1);
        if (answer?.msg.type !== 'single' || other === undefined || other === received?.src) {
          return step;
        }
        const { state, sends } = sendTo(step.state, other, answer.msg.content);
        return { state, sends: [answer, ...sends] };
      }),
    },
  ),
  ...wrong(
    { refusedBy: 'B4', clauses: ['a host sends under its own name'] },
    {
      'answers under the name of the first host': does(
        ANSWERING,
        ({ state, sends }, { constants: { hosts, me } }) => ({
          state,
          sends: sends.map((packet) => ({ ...packet, src: hosts[0] ?? me })),
        }),
      ),
    },
  ),
  ...wrong(by('S24'), {
    'has no number left for any answer': believesIn(`${PROCESSING} delegate discard`, () => ({
      maxSeqno: 0,
    })),
  }),
  ...wrong(by('S9'), {
    'does not count the bytes of answers': remembers('get set', (_, { unackedBytes }) => ({
      unackedBytes,
    })),
  }),
];

const telling: readonly ShtMistake[] = [
  ...wrong(by('S21 S28'), {
    'redirects to itself': says('redirect', 'redirect', (_, { constants }) => ({
      owner: constants.me,
    })),
  }),
  ...wrong(by('S28', { hosts: 3 }), {
    'redirects to a host that does not have the key': says(
      'redirect',
      'redirect',
      ({ key, owner }, { constants, delegationMap }) => ({
        owner:
          constants.hosts.find(
            (host) => host !== constants.me && host !== ownerOf(delegationMap, key),
          ) ?? owner,
      }),
    ),
  }),
  ...wrong(by('S25', { compatible: false, settings: { administrators: true } }), {
    'tells every client which keys there are': believes('tellStatus', () => ({
      administrators: undefined,
    })),
  }),
  ...wrong(by('S28', { compatible: false }), {
    'counts its keys wrongly': says('tellStatus', 'status', ({ keys }) => ({ keys: keys + 1 })),
    'refuses for another reason': says('refuse', 'refusal', () => ({
      reason: 'there are too many orders',
    })),
  }),
  ...wrong(by('S24 S28', { compatible: false, settings: { storeBytes: 300 } }), {
    'says that the store is full where it is not': believesIn('refuse', ({ maxStoreBytes }) => ({
      maxStoreBytes: maxStoreBytes - 20,
    })),
  }),
  ...wrong(by('S30', { hosts: 3, compatible: false, settings: { storeBytes: 130, clients: 4 } }), {
    'is never beyond its budget': believesIn('accept acceptAgain', () => ({
      maxStoreBytes: Number.POSITIVE_INFINITY,
    })),
  }),
  ...wrong(by('S24'), {
    'discards requests for keys that it has': discards(
      (content, h) => content.type === 'get' && ownsKey(h, content.key),
    ),
    'discards requests for keys of others': discards(
      (content, h) => content.type === 'get' && !ownsKey(h, content.key),
    ),
  }),
  ...wrong(by('S24', { compatible: false }), {
    'discards what it must refuse': discards(({ type }) => type === 'shard'),
  }),
  ...wrong(by('S2'), {
    'changes its parameters': leaves('adopt set', ({ constants }) => ({
      constants: { ...constants, parameters: { ...constants.parameters, maxPeers: 9 } },
    })),
  }),
];

export const requests: readonly ShtMistake[] = [...storing, ...answering, ...telling];
