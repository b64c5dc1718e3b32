/**
 * # Backup requests to a running server
 *
 * A durable server listens on a socket in its data folder. Connecting requires write access there, so no key is needed.
 */
import { randomUUID } from 'node:crypto';
import type { Socket } from 'node:net';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import type { Host } from '../framework/host.ts';
import { type BackupHeader, encodeBackup } from '../storage/backup.ts';
import type { StateConfirmation } from './stateConfirmation.ts';
import { splitSnapshot } from './undoingService.ts';

/** The requests. The reply is either a backup or a one-line error message. */
export const BACKUP_REQUEST = 'backup\n';
export const UNCONFIRMED_REQUEST = 'backup unconfirmed\n';
const REQUESTS = [BACKUP_REQUEST, UNCONFIRMED_REQUEST];

export const NO_MAJORITY =
  'No majority has confirmed that this server has all acknowledged writes. Back up another server; if the majority '
  + 'is lost, --unconfirmed saves what this one has';

/** How long a client may take to send its request after connecting. */
const REQUEST_TIMEOUT_MS = 5_000;

type BackupNames = Pick<BackupHeader, 'service' | 'serviceType' | 'server'>;

/** Returns a connection handler that replies with a backup of the host's state. */
export function createBackupHandler(
  { administration }: Host,
  names: BackupNames,
  confirmation: Pick<StateConfirmation, 'confirm'> | undefined,
): (socket: Socket) => void {
  let isBusy = false;
  const findObstacle = async (): Promise<string | undefined> => {
    const isConfirmed =
      administration?.backupObstacle() === undefined && (await confirmation?.confirm());
    const reason = administration?.backupObstacle();
    if (reason !== undefined)
      return `${reason}. Back up another server; --unconfirmed saves what this one has`;
    return isConfirmed === false ? NO_MAJORITY : undefined;
  };
  const sendBackup = async (socket: Socket, needsMajority: boolean): Promise<void> => {
    const obstacle = needsMajority ? await findObstacle() : undefined;
    if (obstacle !== undefined) {
      socket.end(`${obstacle}\n`);
      return;
    }
    const state = administration?.backup();
    if (state === undefined) {
      socket.end(
        `Only replicated services can be backed up while they run, and ${names.service} is not one\n`,
      );
      return;
    }
    const { chunks, ...progress } = state;
    // A restored service has its own log, and thus its own switch.
    const { own } = splitSnapshot(chunks);
    const header: BackupHeader = {
      format: 'ironfleet-backup',
      version: 1,
      id: randomUUID(),
      ...names,
      ...progress,
      time: new Date().toISOString(),
    };
    try {
      await pipeline(Readable.from(encodeBackup(header, own)), socket);
    } catch {
      // The client has disconnected, and will detect that its file is truncated.
    }
  };
  const answer = async (socket: Socket, request: string): Promise<void> => {
    if (isBusy) {
      socket.end('The server is making another backup; try again later\n');
      return;
    }
    isBusy = true;
    try {
      await sendBackup(socket, request === BACKUP_REQUEST);
    } catch (error) {
      socket.end(`The service could not make a snapshot: ${error}\n`);
    } finally {
      isBusy = false;
    }
  };
  return (socket) => {
    socket.on('error', () => socket.destroy());
    socket.setTimeout(REQUEST_TIMEOUT_MS, () => socket.destroy());
    let request = '';
    const onData = (bytes: Buffer): void => {
      request += bytes.toString();
      const isComplete = REQUESTS.includes(request);
      if (!isComplete && REQUESTS.some((each) => each.startsWith(request))) return;
      socket.off('data', onData);
      socket.setTimeout(0);
      if (isComplete) void answer(socket, request);
      else socket.destroy();
    };
    socket.on('data', onData);
  };
}
