/** # The probes of a session scenario: replicas also report their changes, for `../sessions/linearize.ts` */
import type { StoredValue } from '../../../../impl/apps/fields.ts';
import type { StoreStateMachine } from '../../../../impl/apps/store.ts';
import type { Shell } from '../../../programs/world/shell.ts';
import type { SmallLimits } from '../limits.ts';
import type { SessionEvent } from '../sessions/history.ts';
import { createProbes as createCommonProbes } from './probes.ts';

export function createProbes(
  limits: SmallLimits,
  shell: Shell,
): ReturnType<typeof createCommonProbes> & {
  onWrite(version: number, key: string, value: StoredValue | undefined): void;
} {
  const probes = createCommonProbes(limits, shell);
  return {
    ...probes,
    execute: (service, app, request) =>
      probes.execute(service, reportChanges(app as StoreStateMachine, shell), request),
    onWrite(version, key, value) {
      if (version === 1)
        report(shell, { type: 'unnumbered', key, value: value?.toString('latin1') });
    },
  };
}

const report = (shell: Shell, value: SessionEvent): void =>
  shell.addOutput({ type: 'observed', name: value.type, value });

/** No client could collect these changes, since a store with a small budget forgets some within one request. */
function reportChanges(store: StoreStateMachine, shell: Shell): StoreStateMachine {
  const { changes } = store;
  if (Object.hasOwn(changes, 'keep')) return store;
  const keep = changes.keep.bind(changes);
  changes.keep = (kept) => {
    const { revision, type, key } = kept;
    const change = { revision, type: type === 'setLong' ? 'set' : type, key } as const;
    report(shell, { type: 'executed', change });
    keep(kept);
  };
  return store;
}
