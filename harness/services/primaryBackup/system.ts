/**
 * # Registers primary-backup replication with the harness
 *
 * With `--failover`, a campaign finds the split brain that shows why two hosts are not enough.
 */
import { PrimaryBackupHost, parse } from '../../../impl/primaryBackup/host.ts';
import { APPLICATION, primaryBackup } from '../../../protocol/primaryBackup/host.ts';
import { replicatedService } from '../../../refinement/primaryBackup/service.ts';
import { INCREMENT } from '../../../spec/apps/counter.ts';
import { defineSystem } from '../../models/defineSystem.ts';
import type { System } from '../../models/system.ts';

const baseSystem = defineSystem({
  ...primaryBackup,
  name: 'primary-backup',
  about: 'a primary and its backup run one application',
  hosts: 2,
  onlyIfAsked: ['failover'],
  spec: replicatedService,
  invariants: {
    'the backup has what the primary has executed': ({ hosts: [primary, backup], settings }) =>
      settings.failover || (backup?.state.executed ?? 0) >= primary.state.executed,
  },
  impossible: ({ settings }) =>
    settings.failover ? [] : ['sendHeartbeat', 'heartbeat', 'goOnAlone'],
  sometimes: {
    'the backup is ahead of the primary': ({ hosts: [primary, backup] }) =>
      (backup?.state.executed ?? 0) > primary.state.executed,
  },
  clients: {
    sends: ['request'],
    request: ({ id, choose }) => ({ type: 'request', seqno: id, request: choose([INCREMENT, '']) }),
    answers: (message, { seqno }) => message.type === 'reply' && message.seqno === seqno,
    machine: {
      initial: APPLICATION.initial,
      handle(app, { seqno, request }) {
        const { state, reply } = APPLICATION.handle(app, request);
        return { state, reply: { type: 'reply', seqno, reply } };
      },
    },
  },
  implementation: {
    decode: parse,
    create: ({ me, hosts, settings }) =>
      new PrimaryBackupHost({ me, hosts, failover: settings.failover }),
    state: ({ app, isPrimary, isAlone, executed, last, latest, pending, heartbeats }) => ({
      app: new DataView(app.buffer, app.byteOffset).getBigUint64(0),
      isPrimary,
      isAlone,
      executed,
      last,
      latest,
      pending,
      heartbeats,
    }),
  },
  exploreWhile: ({ hosts }) => hosts.every(({ state }) => state.executed < 3),
});

export const system: System = {
  ...baseSystem,
  exploration: async () => {
    const { withMutations } = await import('../../explorer/withMutations.ts');
    const { MUTATIONS } = await import('./mistakes.ts');
    return withMutations(await baseSystem.exploration(), MUTATIONS);
  },
};
