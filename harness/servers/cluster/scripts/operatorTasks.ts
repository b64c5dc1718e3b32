/** # The operator's tasks, as the manual describes them. A task does nothing in a setup that does not support it. */
import { setTimeout as sleep } from 'node:timers/promises';
import { HOME } from '../../../programs/worldMessages.ts';
import { type Claim, leads, moved, rebalanced, replaced } from '../audit/reports.ts';
import { viewsOf } from '../audit/serverView.ts';
import { ownersOf } from '../audit/states.ts';
import { failIfAny, waivesIf } from '../audit/verdicts.ts';
import {
  bulkKeys,
  CLIENTS,
  dataFolder,
  KEYS,
  LEADER,
  type OperatorTask,
  SERVICES,
  serverNames,
} from '../deployments.ts';
import { BackupFolder } from './durability.ts';
import {
  awaitAdmission,
  clone,
  copy,
  foreignFiles,
  omitData,
  redeploy,
  reinstall,
  revert,
  silence,
  silenceMachine,
} from './machineTasks.ts';
import { pick, randomBelow, shuffled } from './script.ts';
import { suspend } from './suspension.ts';
import type { TaskRunner } from './taskRunner.ts';

/** A scenario may name a `target`: the key to move, the server that shall lead, or `LEADER` to replace. */
type Task = (runner: TaskRunner, target?: string) => Promise<void>;

export const OPERATOR_TASKS: Readonly<Record<OperatorTask, Task>> = {
  upgrade,
  restart,
  certs: createCerts,
  backups: keepBackups,
  transfer: exportAndImport,
  move: moveKeys,
  lead: transferLeadership,
  replace: replaceMember,
  replaceSilent: (runner, target) => replaceMember(runner, target, true),
  restore,
  silence,
  copy,
  clone,
  reinstall,
  omitData,
  redeploy,
  foreignFiles,
  async revert(runner) {
    const reverted = await revert(runner);
    if (reverted && randomBelow(2) === 0) await replaceMember(runner, reverted);
  },
};

const BACKUP = 'main.backup';
const RESTORE_OPTION = `restore=${BACKUP}`;

/** How long a service keeps running after its backup, issuing revisions that the restored service must exceed. */
const AFTER_BACKUP_MS = 500;

/** In a rolling restart, the time that servers and clients get to reconnect to one server before the next stops. */
const RECONNECT_MS = 1_200;

/** A rolling upgrade, in random order. Some servers are downgraded for a while, if their data has no newer versions. */
async function upgrade(runner: TaskRunner): Promise<void> {
  const { script, shell, cluster } = runner;
  const { cli, setup } = script;
  const versionsOf = (machine: string) =>
    cluster
      .manifestOf(machine)
      .match(/"(?:format|requestsVersion)":\s*\d+/g)
      ?.sort()
      .join();
  const queue = shuffled(cluster.servers);
  for (const [machine, old] of queue) {
    const versions = versionsOf(machine);
    if (old.cli === cli) continue;
    await runner.restartServer('upgrade', machine, { ...old, cli });
    await sleep(setup.calm ? RECONNECT_MS : randomBelow(1_500));
    if (setup.calm || randomBelow(4) > 0) continue;
    // Stop it first: a running server may raise them at any time.
    await shell.stop(machine);
    if (versions === versionsOf(machine)) {
      await runner.restartServer('downgrade', machine, old);
      queue.push([machine, old]);
    } else await runner.restartServer('restart', machine, { ...old, cli });
  }
}

/** A rolling restart. A leader hands over to the next server, so in this order each one leads when it is stopped. */
async function restart(runner: TaskRunner): Promise<void> {
  if (!runner.script.setup.data) return;
  for (const [machine, server] of [...runner.cluster.servers]) {
    await runner.restartServer('restart', machine, server);
    await sleep(RECONNECT_MS);
  }
}

/** Creates the files of another service, in a new folder. */
async function createCerts(runner: TaskRunner): Promise<void> {
  const folder = `${HOME}/certs/new`;
  const args = ['name=New', `type=${runner.script.served.type}`, 'addr1=server1', 'port1=4003'];
  if (runner.script.setup.keys) args.push(`keys=${runner.script.setup.keys}`);
  await runner.task('create keys', async () => {
    await runner.run(['create-certs', ...args, `outputdir=${folder}`]);
    await runner.checkDurable('create-certs', undefined, folder);
  });
}

/** Makes a series of backups with `--keep`, and damages one. So one good backup must be deleted. */
async function keepBackups(runner: TaskRunner): Promise<void> {
  const { script, shell, cluster } = runner;
  const [machine] = shuffled(cluster.members);
  if (machine === undefined || !script.setup.data) return;
  await upgrade(runner); // A majority must be able to confirm a backup.
  const folder = new BackupFolder(shell, machine, `${HOME}/backups`);
  const keep = 1 + randomBelow(3);
  const args = ['backup', dataFolder(cluster.service), folder.path, '--keep', `${keep}`];
  const damagedAt = 1 + randomBelow(keep + 1);
  for (let count = 0; count < keep + 2; count++) {
    if (count === 1) folder.addOtherSeries();
    if (count > 0) await sleep(randomBelow(500));
    if (count === damagedAt) folder.damageLatest();
    const text = `keep ${keep} backups of ${machine}`;
    const backUp = () => folder.backUp(keep, () => runner.runBackup(machine, args));
    await (count === 0 ? runner.taskWithWrites(text, KEYS, backUp) : runner.task(text, backUp));
  }
  await runner.checkDurable('backup --keep', machine, folder.path);
}

async function exportAndImport(runner: TaskRunner): Promise<void> {
  const { script, shell, cluster } = runner;
  const { Transfer } = await import('./transfer.ts');
  await Transfer.run(script, shell, runner, cluster.service);
}

/** Moves `key` to the second server, or else a random range to any. A range of bulk data may move back. */
async function moveKeys(runner: TaskRunner, key?: string): Promise<void> {
  const { script, shell, cluster } = runner;
  const { setup } = script;
  if (key) return runShtAdmin(runner, ['move', key, `${Number(key) + 1}`, 'server2'], []);
  const bulk = setup.bulk && randomBelow(3) > 0 && bulkKeys(setup.bulk.keys);
  const [low = '', high = ''] = shuffled(bulk || [...KEYS, '200'])
    .slice(0, 2)
    .sort((a, b) => Number(a) - Number(b));
  const [owner = 'server1'] = ownersOf(viewsOf(shell, cluster.members), BigInt(low));
  const to = `server${1 + randomBelow(cluster.servers.size)}`;
  const keys = KEYS.filter((each) => Number(low) <= Number(each) && Number(each) < Number(high));
  await runShtAdmin(runner, randomBelow(8) === 0 ? ['rebalance'] : ['move', low, high, to], keys);
  if (bulk && randomBelow(2) === 0) await runShtAdmin(runner, ['move', low, high, owner], keys);
}

/** Runs `sht-admin`, and may write `keys` meanwhile. */
async function runShtAdmin(
  runner: TaskRunner,
  [verb = '', ...rest]: readonly string[],
  keys: readonly string[],
): Promise<void> {
  const { cluster } = runner;
  const args = ['sht-admin', verb, cluster.serviceFile, ...rest, cluster.adminKeyOption];
  const text = [verb, ...rest].join(' ');
  const move = async (): Promise<void> => {
    const claim = claimOfMove(runner, rest);
    // The move stays counted if the command throws.
    cluster.abandonedMoves++;
    await runner.runChecked(args, claim);
    cluster.abandonedMoves--;
  };
  if (keys.length === 0) await runner.task(text, move, { task: 'move' });
  else await runner.taskWithWrites(text, keys, move, { task: 'move' });
  await runner.maybeCutPower();
}

function claimOfMove(
  { shell, cluster }: TaskRunner,
  [low, high, to]: readonly string[],
): Claim | undefined {
  if (low && high && to) return moved(cluster.members, BigInt(low), BigInt(high), to);
  const isWaived = waivesIf(shell, 'abandonedMove', cluster.abandonedMoves > 0);
  return isWaived ? undefined : rebalanced(cluster.members);
}

/** Transfers the leadership, which needs TLS. */
async function transferLeadership(runner: TaskRunner, server?: string): Promise<void> {
  const { script, shell, cluster } = runner;
  const leader = server ?? pick(cluster.members) ?? '';
  if (!script.setup.tls) return;
  const args = ['rsl-admin', 'lead', cluster.serviceFile, leader, cluster.adminKeyOption];
  const transfer = () => runner.runChecked(args, leads(shell, cluster.members, leader));
  await runner.taskWithWrites(`let ${leader} lead`, KEYS, transfer, { task: 'lead' });
}

/**
 * Replaces a member. The old server keeps running meanwhile, or is stopped permanently beforehand. With `fallsSilent`,
 * its machine is silenced while the command waits for the new server.
 */
async function replaceMember(
  runner: TaskRunner,
  target?: string,
  fallsSilent = false,
): Promise<void> {
  const { script, shell, cluster } = runner;
  const { setup } = script;
  const leader = viewsOf(shell, cluster.members).find(({ replica }) => replica?.leads)?.name;
  const old = (target === LEADER ? leader : target) ?? `server${1 + randomBelow(setup.servers)}`;
  const fresh = `server${setup.servers + 1}`;
  // The service file of clients must still name a member.
  if (shell.inspect(fresh).starts > 0 || !setup.tls || setup.servers < 2) return;
  const retire = async (): Promise<void> => {
    cluster.servers.delete(old);
    cluster.notifyClients();
    if (!cluster.lost.has(old)) await shell.stop(old);
  };
  await awaitAdmission(runner);
  const maySilence = fallsSilent && cluster.canLoseMember;
  if (!fallsSilent && cluster.canLoseMember && randomBelow(2) === 0) await retire();
  const mustSucceed = maySilence && (await runner.isUndisturbed());
  const started = startWhenPrinted(runner, fresh, maySilence ? old : undefined);
  const { port } = SERVICES[cluster.service];
  const options = [`addr=${fresh}`, `port=${port}`, cluster.adminKeyOption];
  const replace = async (): Promise<void> => {
    const members = serverNames(setup.servers + 1).filter((name) => name !== old);
    const args = ['rsl-admin', 'replace', cluster.serviceFile, old, ...options];
    await runner.runChecked(args, replaced(shell, members, old)).catch((error: Error) => {
      if (mustSucceed)
        failIfAny(shell, 'a replacement does not need the old machine', [error.message]);
      throw error;
    });
    await runner.checkDurable('rsl-admin replace');
    await Promise.all([started, retire()]);
  };
  await runner.task(`replace ${old} by ${fresh}`, replace, { task: 'replace' });
  cluster.lost.delete(old);
  await runner.maybeCutPower();
}

/**
 * `rsl-admin replace` prints the new server's command line, whose first arguments are its two files. The machine
 * `silenced` falls silent before that server starts.
 */
function startWhenPrinted(runner: TaskRunner, machine: string, silenced?: string): Promise<void> {
  const { script, shell, cluster } = runner;
  const commandLine = new RegExp(`^ +ironfleet ${script.served.server} `);
  return shell.waitForLine(shell.name, commandLine).then(async (line) => {
    if (silenced) await silenceMachine(runner, silenced, 'during its replacement');
    const words = line.trim().split(' ');
    const args = words.slice(2);
    for (const file of args.slice(0, 2)) cluster.copy(file, shell.name, machine);
    return cluster.start(machine, { cli: script.cli, args });
  });
}

/** Moves the data to a new service through a backup. Afterwards some servers keep `restore=`, and others drop it. */
async function restore(runner: TaskRunner): Promise<void> {
  const { script, shell, cluster } = runner;
  const { cli, setup } = script;
  if (cluster.service !== 'Main') return;
  await upgrade(runner); // A majority must be able to confirm a backup.
  cluster.suspended = script.clients.filter((name) =>
    /session|locks|bulk/.test(CLIENTS[name] ?? ''),
  );
  await suspend(shell, cluster.suspended, () => cluster.notifyClients());
  await runner.task('back up', () => backUpAllWrites(runner), { op: 'backup' });
  await sleep(AFTER_BACKUP_MS);
  await runner.task('restore the backup', async () => {
    await cluster.stopAll();
    cluster.servers.clear();
    cluster.service = 'Restored';
    for (const name of serverNames(setup.servers)) cluster.copy(BACKUP, shell.name, name);
    await cluster.startAll(cli, [RESTORE_OPTION]);
  });
  cluster.resumeClients();
  await runner.maybeCutPower();
  for (const [machine, { args }] of shuffled(cluster.servers).slice(0, randomBelow(3))) {
    const hasSnapshot = (): boolean => cluster.manifestOf(machine).includes('"state"');
    // With a flush for every few bytes, a snapshot has no deadline. The restart then interrupts it.
    await runner.task(`wait for the state of ${machine}`, async () => {
      if (!hasSnapshot() && setup.limits?.['flushBytes'] === undefined)
        throw new Error('the snapshot has not been written yet');
    });
    const newArgs = hasSnapshot() ? args.filter((arg) => arg !== RESTORE_OPTION) : args;
    await runner.restartServer('restart', machine, { cli, args: newArgs });
  }
}

/** The restored service must have all writes that were acknowledged before the backup of any server began. */
async function backUpAllWrites(runner: TaskRunner): Promise<void> {
  const { script, shell, cluster } = runner;
  const machine = pick(cluster.members) ?? '';
  const args = ['backup', dataFolder('Main'), BACKUP, '--overwrite'];
  const { code } = await runner.runBackup(machine, args);
  if (code !== 0) throw new Error(`${machine} has made no backup`);
  cluster.copy(BACKUP, machine, shell.name);
  if (script.setup.cutsPower && randomBelow(2) === 0) await runner.checkDurable('backup', machine);
}
