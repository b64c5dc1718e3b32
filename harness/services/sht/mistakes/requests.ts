/** # Mutations in executing and answering clients' requests */
import { ownerOf } from '../../../../protocol/sht/delegationMap.ts';
import { clearPending, ownsKey, sendTo } from '../../../../protocol/sht/host.ts';
import {
  dropsClause,
  editsState,
  editsStep,
  misreadsState,
  skipsUpdate,
} from '../../../simulator/mutation/protocolChanges.ts';
import {
  EXECUTED,
  killedBy,
  mutationGroup,
  type ShtMutation,
  SPEC_STEP,
  WRONG_REPLY,
} from './builders.ts';
import {
  ANSWER_ACTIONS,
  altersContent,
  altersPeer,
  discards,
  PROCESSING_ACTIONS,
  pendingContent,
  usesConstants,
  usesParameters,
} from './shtChanges.ts';

// Each group pairs an expected violation with named mutations. `killedBy` lists invariants, which are explained in
// `harness/docs/invariants.md`. `edits…` alters the named actions' guards or results, and `misreads…` their inputs.
const writeMutations: readonly ShtMutation[] = [
  ...mutationGroup(killedBy(['S5', SPEC_STEP]), {
    'sets a key of others': dropsClause('set', 'this host owns the key'),
  }),
  ...mutationGroup(killedBy('S15', { settings: { valueBytes: 1 } }), {
    'stores values that are too long': usesParameters('set', ({ maxValueBytes }) => ({
      maxValueBytes: maxValueBytes + 1,
    })),
  }),
  ...mutationGroup(killedBy('S30', { settings: { storeBytes: 80 } }), {
    'stores what does not fit': dropsClause('set', 'there is room for the value'),
  }),
  ...mutationGroup(killedBy(['S14', SPEC_STEP]), {
    'stores the empty value for nothing': editsState('set', ({ table }, h) => {
      const { key = 0n, value } = pendingContent(h, 'set') ?? {};
      return { table: table.with(key, value ?? '') };
    }),
  }),
  ...mutationGroup(killedBy([SPEC_STEP]), {
    'stores nothing for the empty value': editsState('set', ({ table }, h) => {
      const { key = 0n, value } = pendingContent(h, 'set') ?? {};
      return value === '' ? { table: table.without(key) } : {};
    }),
    'answers without setting': skipsUpdate('set', 'table'),
    'does not set what has a value': editsState('set', (_, h) => {
      const { key = 0n } = pendingContent(h, 'set') ?? {};
      return h.table.has(key) ? { table: h.table } : {};
    }),
    'forgets a key when it is asked for it': editsState('get', ({ table }, h) => ({
      table: table.without(pendingContent(h, 'get')?.key ?? 0n),
    })),
  }),
];

const replyMutations: readonly ShtMutation[] = [
  ...mutationGroup(killedBy([SPEC_STEP]), {
    'answers for keys of others': dropsClause('get', 'this host owns the key'),
    'answers with nothing where a value is empty': altersContent('get', 'reply', ({ value }) => ({
      value: value || undefined,
    })),
    'answers a set with what was there before': altersContent(
      'set',
      'reply',
      ({ key }, { table }) => ({
        value: table.get(key),
      }),
    ),
  }),
  ...mutationGroup(killedBy(['S4', 'S5', 'S23', 'S28', SPEC_STEP]), {
    'takes the first key of a range for the last of the one before': misreadsState(
      `${ANSWER_ACTIONS} discard`,
      ({ delegationMap }) => ({
        delegationMap: delegationMap.map(({ low, owner }) => ({
          low: low > 0n ? low + 1n : low,
          owner,
        })),
      }),
    ),
  }),
  ...mutationGroup(WRONG_REPLY, {
    'answers for another key': altersContent('get', 'reply', ({ key }) => ({ key: key ^ 1n })),
  }),
  ...mutationGroup(killedBy([EXECUTED, SPEC_STEP]), {
    'answers what was never asked': editsStep('redirect', (_, h) =>
      sendTo(clearPending(h), h.received?.src ?? '', { type: 'reply', key: 0n, value: undefined }),
    ),
  }),
  ...mutationGroup(
    { ...WRONG_REPLY, options: { settings: { clients: 6, durable: false } } },
    {
      'answers another client, too': editsStep('get', (step, { peers, received }) => {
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
  ...mutationGroup(
    { caughtBy: 'B4', clauses: ['a host sends under its own name'] },
    {
      'answers under the name of the first host': editsStep(
        ANSWER_ACTIONS,
        ({ state, sends }, { constants: { hosts, me } }) => ({
          state,
          sends: sends.map((packet) => ({ ...packet, src: hosts[0] ?? me })),
        }),
      ),
    },
  ),
  ...mutationGroup(killedBy('S24'), {
    'has no number left for any answer': usesParameters(
      `${PROCESSING_ACTIONS} delegate discard`,
      () => ({
        maxSeqno: 0,
      }),
    ),
  }),
  ...mutationGroup(killedBy('S9'), {
    'does not count the bytes of answers': altersPeer('get set', (_, { unackedBytes }) => ({
      unackedBytes,
    })),
  }),
];

const otherAnswerMutations: readonly ShtMutation[] = [
  ...mutationGroup(killedBy('S21 S28'), {
    'redirects to itself': altersContent('redirect', 'redirect', (_, { constants }) => ({
      owner: constants.me,
    })),
  }),
  ...mutationGroup(killedBy('S28', { hosts: 3 }), {
    'redirects to a host that does not have the key': altersContent(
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
  ...mutationGroup(killedBy('S25', { compatible: false, settings: { administrators: true } }), {
    'tells every client which keys there are': usesConstants('sendStatus', () => ({
      administrators: undefined,
    })),
  }),
  ...mutationGroup(killedBy('S28', { compatible: false }), {
    'counts its keys wrongly': altersContent('sendStatus', 'status', ({ keys }) => ({
      keys: keys + 1,
    })),
    'refuses for another reason': altersContent('refuse', 'refusal', () => ({
      reason: 'there are too many orders',
    })),
  }),
  ...mutationGroup(killedBy('S24 S28', { compatible: false, settings: { storeBytes: 300 } }), {
    'says that the store is full where it is not': usesParameters(
      'refuse',
      ({ maxStoreBytes }) => ({
        maxStoreBytes: maxStoreBytes - 20,
      }),
    ),
  }),
  ...mutationGroup(
    killedBy('S30', { hosts: 3, compatible: false, settings: { storeBytes: 130, clients: 4 } }),
    {
      'is never beyond its budget': usesParameters('accept acceptAgain', () => ({
        maxStoreBytes: Number.POSITIVE_INFINITY,
      })),
    },
  ),
  ...mutationGroup(killedBy('S24'), {
    'discards requests for keys that it has': discards(
      (content, h) => content.type === 'get' && ownsKey(h, content.key),
    ),
    'discards requests for keys of others': discards(
      (content, h) => content.type === 'get' && !ownsKey(h, content.key),
    ),
  }),
  ...mutationGroup(killedBy('S24', { compatible: false }), {
    'discards what it must refuse': discards(({ type }) => type === 'shard'),
  }),
  ...mutationGroup(killedBy('S2'), {
    'changes its parameters': editsState('adopt set', ({ constants }) => ({
      constants: { ...constants, parameters: { ...constants.parameters, maxPeers: 9 } },
    })),
  }),
];

export const requests: readonly ShtMutation[] = [
  ...writeMutations,
  ...replyMutations,
  ...otherAnswerMutations,
];
