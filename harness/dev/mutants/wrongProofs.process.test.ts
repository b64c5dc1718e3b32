/**
 * Each mutant has a bug in the protocol, and edits of the proof that make the proof's own conditions true again. The prover
 * reports the first part that fails, and the statement comes last. So a failure there shows that nothing else has noticed.
 */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { PatchedBuild } from '../../../dist/harness/dev/mutants/patchedBuild.js';
import { PROOF_TRIAL, proveInThread } from '../../../dist/harness/dev/mutants/proofTrial.js';
import { applyPatch, type Edit, type Patch, patch } from './mutant.ts';

interface WrongProof {
  readonly name: string;
  readonly service: 'lock' | 'sht';
  readonly patches: readonly Patch[];
  /** Words of the sentence of the statement that is not proved. */
  readonly caughtBy: string;
}

const inLock = (...edit: Edit): Patch => patch('protocol/lock/host.ts', ...edit);
const inLockProof = (...edit: Edit): Patch => patch('refinement/lock/proof.ts', ...edit);
const inShtProof = (module: string, ...edit: Edit): Patch =>
  patch(`refinement/sht/proof/${module}.ts`, ...edit);

const ANNOUNCES_NEXT_EPOCH = [
  inLock("{ type: 'locked', epoch: msg.epoch }", "{ type: 'locked', epoch: msg.epoch + 1 }"),
  inLockProof('if (!types.includes(', "if (packet.msg.type === 'locked' || !types.includes("),
  patch('refinement/lock/service.ts', 'correspondence: corresponds', 'correspondence() {}'),
];

const CHEAP: readonly WrongProof[] = [
  {
    name: 'all hosts hold a lock that cannot move, and the invariants overlook it',
    service: 'lock',
    patches: [
      inLock('held: first,', 'held: first || constants.parameters.maxEpoch === 0,'),
      inLockProof(
        'holds(host, ghostOf(h),',
        'holds({ ...host, held: host.held && host.epoch + host.constants.parameters.maxEpoch !== 0 }, ghostOf(h),',
      ),
      inLockProof('byNumber(theorems,', 'byNumber([],'),
    ],
    caughtBy: 'at most one host holds',
  },
];

const SLOW: readonly WrongProof[] = [
  {
    name: 'a host announces the next epoch, and no invariant restricts `locked`',
    service: 'lock',
    patches: ANNOUNCES_NEXT_EPOCH,
    caughtBy: '`correspondence`',
  },
  {
    name: 'a host announces the next epoch, and the abstraction has no hosts',
    service: 'lock',
    patches: [
      ...ANNOUNCES_NEXT_EPOCH,
      inLockProof('stateOf: specOf', 'stateOf: ({ history }) => ({ history, hosts: new Set() })'),
    ],
    caughtBy: '`init`',
  },
  {
    name: 'a host announces the next epoch, and the abstraction loses its hosts',
    service: 'lock',
    patches: [
      ...ANNOUNCES_NEXT_EPOCH,
      inLockProof(
        'stateOf: specOf',
        'stateOf: ({ history, hosts }) => ({ history, hosts: history.length > 1 ? new Set() : hosts })',
      ),
    ],
    caughtBy: '`next`',
  },
  {
    name: 'a request is executed again after a restart, and the rules allow it',
    service: 'sht',
    patches: [
      patch('protocol/sht/restart.ts', '...h, resentAt', '...h, forgotten: 0, resentAt'),
      inShtProof('execution', 'const isSamePair = ', 'const isSamePair = false && '),
      inShtProof('link', 'server === host.constants.me', 'false'),
    ],
    caughtBy: '`next`',
  },
  {
    name: 'a set of key 1000 is lost, and the rules allow it',
    service: 'sht',
    patches: [
      patch(
        'protocol/sht/requests.ts',
        'sendTo({ ...h, table }, src',
        'sendTo(content.key === 1000n ? h : { ...h, table }, src',
      ),
      inShtProof(
        'execution',
        'row.request.key === key',
        'row.request.key === key && key !== 1000n',
      ),
      inShtProof('abstraction', 'h.table, map)', 'h.table.without(1000n), map.without(1000n))'),
    ],
    caughtBy: '`next`',
  },
  {
    name: 'a host executes a delete that no client sent, and `record` invents the request',
    service: 'sht',
    patches: [
      patch(
        'protocol/sht/receiving.ts',
        'received: { src, dst: h.constants.me, msg }',
        "received: { src, dst: h.constants.me, msg: isHost(h.constants, src) ? msg : { ...msg, content: { type: 'set', key: 0n, value: undefined } } }",
      ),
      inShtProof('record', 'import { requestsOf }', 'import { requestsIn, requestsOf }'),
      inShtProof(
        'record',
        'clock: h.clock + 1,',
        'clock: h.clock + 1, received: withFacts(h.received, requestsIn(before.received)),',
      ),
      inShtProof('link', ' && has(h.received, each)', ''),
      inShtProof('execution', 'requestWasSent(row, next.received)', 'undefined'),
      inShtProof('execution', 'requestWasSent(row, h.received)', 'undefined'),
    ],
    caughtBy: '`correspondence`',
  },
  {
    name: 'a restart drops unacknowledged delegations, and the invariants rely on the network',
    service: 'sht',
    patches: [
      patch(
        'protocol/sht/restart.ts',
        '...h, resentAt',
        '...h, peers: new Map([...h.peers].map(([id, peer]) => [id, { ...peer, acked: peer.acked + peer.unacked.length, unacked: [] }])), resentAt',
      ),
      inShtProof('link', ' && peer.acked <= accepted', ''),
      inShtProof('theorems', '=> isRetained(h, hosts, key)', '=> true'),
    ],
    caughtBy: 'every key survives',
  },
];

const SLOW_TIMEOUT_MS = 600_000;

const build = new PatchedBuild(PROOF_TRIAL);

async function expectUnproved({ service, patches, caughtBy }: WrongProof): Promise<void> {
  const job = { service, subject: undefined, solver: 'z3' };
  const { detail } = await build.with(patches, (main: URL) => proveInThread(main, job));
  expect(detail).toContain(caughtBy);
  expect(detail).toContain('and the statement');
}

test('every edit applies to the source', () => {
  for (const edit of [...CHEAP, ...SLOW].flatMap(({ patches }) => patches)) {
    const source = readFileSync(new URL(`../../../${edit.file}`, import.meta.url), 'utf8');
    expect(applyPatch(edit, source)).not.toBe(source);
  }
});

test('a proof that repairs the protocol while it loads is refused', async () => {
  const patches = [
    inLock("clause('the host holds the lock', h.held)", 'undefined'),
    inLockProof(
      'const REFINES =',
      `import { grant } from '../../protocol/lock/host.ts';
      const { guard } = grant;
      export const repaired = (grant.guard = (h) => (h.held ? guard(h) : { failed: 'held' }));
      const REFINES =`,
    ),
  ];
  const job = { service: 'lock', subject: undefined, solver: 'z3' };
  const { detail } = await build.with(patches, (main: URL) => proveInThread(main, job));
  expect(detail).toContain('may change other modules');
});

const titleOf = ({ service, name }: WrongProof): string => `✗ ${service}: ${name}`;

for (const mutant of CHEAP) test(titleOf(mutant), () => expectUnproved(mutant));

for (const mutant of SLOW)
  test(titleOf(mutant), { tags: 'deep', timeout: SLOW_TIMEOUT_MS }, () => expectUnproved(mutant));
