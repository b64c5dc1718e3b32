/**
 * # Backup requests to a running server
 *
 * A durable server listens on a socket in its data folder. Connecting requires write access there, so no key is needed.
 */
import { randomUUID } from 'node:crypto';
import type { Socket } from 'node:net';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import type { Host } from '../framework/io.ts';
import { type BackupHeader, encodeBackup } from '../storage/backup.ts';

/** The request. The reply is either a backup or a one-line error message. */
export const BACKUP_REQUEST = 'backup\n';

/** How long a client may take to send its request after connecting. */
const REQUEST_TIMEOUT_MS = 5_000;

type BackupNames = Pick<BackupHeader, 'service' | 'serviceType' | 'server'>;

/** Returns a connection handler that replies with a backup of the host's state. */
export function createBackupHandler(host: Host, names: BackupNames): (socket: Socket) => void {
  let isBusy = false;
  const sendBackup = async (socket: Socket): Promise<void> => {
    const state = isBusy ? undefined : host.backup?.();
    if (state === undefined) {
      const reason = isBusy
        ? 'The server is making another backup; try again later'
        : `Only replicated services can be backed up while they run, and ${names.service} is not one`;
      socket.end(`${reason}\n`);
      return;
    }
    isBusy = true;
    const { pieces, ...progress } = state;
    const header: BackupHeader = {
      format: 'ironfleet-backup',
      version: 1,
      id: randomUUID(),
      ...names,
      ...progress,
      time: new Date().toISOString(),
    };
    try {
      await pipeline(Readable.from(encodeBackup(header, pieces)), socket);
    } catch {
      // The client has disconnected, and will detect that its file is truncated.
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
      if (request !== BACKUP_REQUEST && BACKUP_REQUEST.startsWith(request)) return;
      socket.off('data', onData);
      socket.setTimeout(0);
      if (request === BACKUP_REQUEST) void sendBackup(socket);
      else socket.destroy();
    };
    socket.on('data', onData);
  };
}
