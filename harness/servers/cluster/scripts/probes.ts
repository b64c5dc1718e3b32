/**
 * # The listener that each process of a server campaign loads
 *
 * It serves the three kinds of hook in `impl/framework/probes.ts`. A *knob* is a limit, which `valueFor` may lower. A
 * *probe* marks a rare state, for coverage and aimed faults. A *tap* passes out internal values: for the audit's
 * `view`, the checker, and the *twins*, which are copies that are rebuilt from snapshots and compared with their
 * originals.
 */

import { LINK_CREATED } from '../../../../impl/client/serverLink.ts';
import { STEP_TAKEN } from '../../../../impl/framework/hostRunner.ts';
import {
  BACKLOGS,
  GAUGES,
  type Knob,
  type Probe,
  type ProbeListener,
  SERVER_EVENT,
  type Tap,
} from '../../../../impl/framework/probes.ts';
import { DIVERGENCE_FOUND } from '../../../../impl/main/rsl/divergence.ts';
import type { HostFlow } from '../../../../impl/network/hostFlow.ts';
import { OUTBOX_BYTES } from '../../../../impl/network/transportLimits.ts';
import { REQUEST_EXECUTED } from '../../../../impl/rsl/executor.ts';
import { REPLICA_CREATED, type Replica } from '../../../../impl/rsl/replica.ts';
import { SHT_HOST_CREATED } from '../../../../impl/sht/pacedHost.ts';
import { UNNUMBERED_WRITE } from '../../../../impl/store/machine/keyspace.ts';
import type { StoreStateMachine } from '../../../../impl/store/machine/store.ts';
import { CHANGE_KEPT, REVISIONS_SKIPPED } from '../../../../impl/store/machine/storeChanges.ts';
import { TICK_SUBMITTED } from '../../../../impl/store/timekeeper.ts';
import { REVISIONS_VERSION } from '../../../../spec/apps/storeRevisions.ts';
import type { Shell } from '../../../programs/world/shell.ts';
import type { SmallLimits } from '../../../simulator/smallLimits.ts';
import { ServerView } from '../audit/serverView.ts';
import { failIfAny } from '../audit/verdicts.ts';
import { NEW_FILE } from '../deployments.ts';
import { ROOT, withoutPadding } from '../locks/calls.ts';
import { observe } from '../observe.ts';
import { TICK } from '../tickCheck.ts';
import { reportStates } from '../twins/agreement.ts';
import { attachTwin, type TwinContext } from '../twins/hostTwin.ts';
import { replicaPart } from '../twins/replicaPart.ts';
import { Twin } from '../twins/serviceTwin.ts';
import { shtPart } from '../twins/shtPart.ts';
import { eventInReleasedLog } from './releasedLog.ts';
import { pick } from './script.ts';
import { transferListener } from './transferProbes.ts';

export interface ProbeConfig {
  readonly limits: SmallLimits;
  /** Which copies are rebuilt from snapshots and compared: none, services, or whole hosts too. */
  readonly twins: 'none' | 'services' | 'hosts';
  /** The main module of the last release. Its hosts get no twins, because those are built from this code. */
  readonly lastRelease?: string | undefined;
  /** Whether replicas report their changes, for `../sessions/linearize.ts` and `../storeLog.ts`. */
  readonly reportsChanges: boolean;
  /** True if the service is not deterministic. */
  readonly mayDiverge?: boolean;
}

export const createListener = (config: ProbeConfig, shell: Shell): ProbeListener =>
  new Listener(config, shell);

/** A new store serves no clients until its leader has raised its version. */
function isReady(replica: Replica): boolean {
  const { version } = replica.executor.app as Partial<StoreStateMachine>;
  return version !== 1 && replica.status.notReadyReason?.() === undefined;
}

class Listener implements ProbeListener {
  readonly view: ServerView;
  readonly #shell: Shell;
  readonly #limits: Map<string, number>;
  /** The small limits that this process has not reached yet. */
  readonly #unreached: Set<string>;
  /** By name, because a mutant has its own copies of the taps. */
  readonly #handlers = new Map<string, (...args: never) => void>();
  readonly #onTransfer: ((probe: Probe) => void) | undefined;
  #isObserved = true;
  #isReady: boolean | undefined;
  #hasKeyRevisions = false;
  #flow: Partial<HostFlow> | undefined;
  #fileNumber = 0;

  constructor(
    { limits, twins, lastRelease, reportsChanges, mayDiverge }: ProbeConfig,
    shell: Shell,
  ) {
    this.view = new ServerView(shell.name, (run) => this.#unobserved(run));
    this.#shell = shell;
    this.#limits = new Map(Object.entries(limits));
    this.#unreached = new Set(this.#limits.keys());
    this.#onTransfer = transferListener(shell);
    this.#on(STEP_TAKEN, (action) => {
      this.view.onStep(action);
      this.#reportReadiness();
      if (reportsChanges) this.#reportKeyRevisions();
      this.#markNewFile();
      if (action === 'adoptState') {
        shell.addOutput({ type: 'note', text: 'takes over the state of another replica' });
        observe(shell, { type: 'adoptsState' });
      }
      shell.mark(`takes ${action}`);
      if (action === 'startPhase2') observe(shell, { type: 'leads' });
    });
    this.#on(SERVER_EVENT, (event) => observe(shell, event));
    this.#on(TICK_SUBMITTED, (from, to) =>
      shell.addOutput({ type: 'observed', name: TICK, value: { from, to } }),
    );
    this.#on(GAUGES, (read) => this.view.gauges.push(read));
    this.#on(BACKLOGS, (read) => this.view.backlogs.push(read));
    this.#on(LINK_CREATED, (host, isBroken) => this.view.links.push({ host, isBroken }));
    this.#on(DIVERGENCE_FOUND, (replicas, warning) => {
      const planted = this.view.plantedDivergence;
      if (planted?.replica === replicas.join()) planted.isReported = true;
      else if (!mayDiverge)
        failIfAny(shell, 'no server reports that replicas have diverged', [warning]);
    });
    const runsLastRelease =
      lastRelease !== undefined && shell.inspect(shell.name).program?.command.file === lastRelease;
    this.#observeHosts(runsLastRelease && twins === 'hosts' ? 'services' : twins);
    if (runsLastRelease) this.#readLog();
    if (reportsChanges) this.#reportChanges();
  }

  valueFor({ name, scope, small, standard }: Knob): number {
    if ((scope === 'cost' || scope === 'transfer') && !this.#limits.has(name))
      this.#limits.set(name, pick(small) ?? standard);
    return this.#limits.get(name) ?? standard;
  }

  onProbe(probe: Probe): void {
    if (!this.#isObserved) return;
    const { goal, limit, scope } = probe;
    if (limit !== undefined && this.#unreached.delete(limit)) {
      const text = `reaches the limit ${limit} of ${this.#limits.get(limit)}`;
      this.#shell.addOutput({ type: 'note', text });
      observe(this.#shell, { type: 'reachesLimit', limit });
    }
    if (limit === OUTBOX_BYTES.name) observe(this.#shell, { type: 'dropsMessage' });
    if (scope === 'transfer') this.#onTransfer?.(probe);
    this.#shell.mark(goal);
  }

  onTap(name: string, args: readonly unknown[]): void {
    if (this.#isObserved) this.#handlers.get(name)?.(...(args as never));
  }

  #on<Args extends readonly unknown[]>(
    { name }: Tap<Args>,
    handler: (...args: Args) => void,
  ): void {
    this.#handlers.set(name, handler);
  }

  /** Ignores probes and taps while the harness itself runs the implementation's code. */
  #unobserved<Result>(run: () => Result): Result {
    const wasObserved = this.#isObserved;
    this.#isObserved = false;
    try {
      return run();
    } finally {
      this.#isObserved = wasObserved;
    }
  }

  #reportReadiness(): void {
    const { replica } = this.view;
    const value = replica && this.#unobserved(() => isReady(replica));
    if (value === undefined || value === this.#isReady) return;
    this.#isReady = value;
    observe(this.#shell, { type: 'readiness', isReady: value });
  }

  #reportKeyRevisions(): void {
    const store = this.view.replica?.executor.app as Partial<StoreStateMachine> | undefined;
    if (this.#hasKeyRevisions || (store?.version ?? 1) < REVISIONS_VERSION) return;
    this.#hasKeyRevisions = true;
    observe(this.#shell, { type: 'keyRevisions' });
  }

  #readLog(): void {
    const { readers, program } = this.#shell.inspect(this.#shell.name);
    const read = (line: string): void => {
      const event = eventInReleasedLog(line);
      if (event) observe(this.#shell, event);
    };
    readers.add(read);
    program?.onEnd.push(() => readers.delete(read));
  }

  #markNewFile(): void {
    const number = this.#flow?.service?.change?.number ?? 0;
    if (number > this.#fileNumber) this.#shell.mark(NEW_FILE + number);
    this.#fileNumber = number;
  }

  #observeHosts(twins: ProbeConfig['twins']): void {
    const context: TwinContext = {
      report: (output) => this.#shell.addOutput(output),
      unobserved: this.view.unobserved,
    };
    const twin = new Twin(context.report);
    if (twins !== 'none')
      this.#on(REQUEST_EXECUTED, (...args) => context.unobserved(() => twin.onExecuted(...args)));
    this.#on(REPLICA_CREATED, (replica, args, service) => {
      this.view.attachReplica(replica);
      this.#flow = args[4]?.flow;
      if (twins !== 'hosts') return;
      // Only a durable host is ever rebuilt.
      if (replica.journal) attachTwin(replica, replicaPart(replica, args), context);
      reportStates(replica, service, context);
    });
    this.#on(SHT_HOST_CREATED, (host, args) => {
      this.view.table = host;
      if (twins === 'hosts' && host.storage) attachTwin(host, shtPart(host, args), context);
    });
  }

  /** No client could collect these changes, since a store with a small budget forgets some within one request. */
  #reportChanges(): void {
    this.#on(CHANGE_KEPT, (kept, isLater, longValue = kept.value) => {
      const { revision, type, key } = kept;
      const change = { revision, type: type === 'setLong' ? 'set' : type, key } as const;
      const text = key.startsWith(ROOT) ? longValue?.toString('latin1') : undefined;
      observe(this.#shell, {
        type: 'executed',
        change,
        value: text && withoutPadding(text),
        isLater,
      });
    });
    this.#on(REVISIONS_SKIPPED, (from, to) => observe(this.#shell, { type: 'skipped', from, to }));
    this.#on(UNNUMBERED_WRITE, (key, value) =>
      observe(this.#shell, { type: 'unnumbered', key, value: value?.toString('latin1') }),
    );
  }
}
