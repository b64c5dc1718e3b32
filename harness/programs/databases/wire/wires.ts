/** # The protocol of each kind of server */
import type { DatabaseKind } from '../definitions.ts';
import { MariadbDecoder } from './mariadbDecoder.ts';
import { MariadbMonitor } from './mariadbMonitor.ts';
import { COMMAND } from './mariadbPackets.ts';
import { PostgresDecoder } from './postgresDecoder.ts';
import { PostgresMonitor } from './postgresMonitor.ts';
import { RedisDecoder } from './redisDecoder.ts';
import { RedisMonitor } from './redisMonitor.ts';
import type { WireProtocol } from './wire.ts';

export const WIRES: Readonly<Record<DatabaseKind, WireProtocol>> = {
  postgres: {
    newDecoder: () => new PostgresDecoder(),
    newMonitor: () => new PostgresMonitor(),
    roleOf(bytes) {
      // The message types Query, Parse and Bind, each followed by a length.
      const start = bytes.toString('latin1', 0, 12);
      if (/^Q.{4}commit/is.test(start)) return 'commit';
      return /^[QPB]/.test(start) ? 'statement' : 'other';
    },
    isNotification: (bytes) => bytes.toString('latin1', 0, 1) === 'A',
  },
  redis: {
    newDecoder: () => new RedisDecoder(),
    newMonitor: () => new RedisMonitor(),
    roleOf: () => 'command',
    isNotification: () => false,
  },
  mariadb: {
    newDecoder: () => new MariadbDecoder(),
    newMonitor: () => new MariadbMonitor(),
    // A command has the sequence number 0.
    roleOf: ([, , , sequence, command]) =>
      sequence === 0 && command !== COMMAND.quit ? 'statement' : 'other',
    isNotification: () => false,
  },
};
