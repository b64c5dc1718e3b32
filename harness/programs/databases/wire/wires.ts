/** # The protocol of each kind of server */
import type { DatabaseKind } from '../definitions.ts';
import { MariadbDecoder } from './mariadbDecoder.ts';
import { MariadbMonitor } from './mariadbMonitor.ts';
import { PostgresDecoder } from './postgresDecoder.ts';
import { PostgresMonitor } from './postgresMonitor.ts';
import { RedisDecoder } from './redisDecoder.ts';
import { RedisMonitor } from './redisMonitor.ts';
import type { WireProtocol } from './wire.ts';

export const WIRES: Readonly<Record<DatabaseKind, WireProtocol>> = {
  postgres: { newDecoder: () => new PostgresDecoder(), newMonitor: () => new PostgresMonitor() },
  redis: { newDecoder: () => new RedisDecoder(), newMonitor: () => new RedisMonitor() },
  mariadb: { newDecoder: () => new MariadbDecoder(), newMonitor: () => new MariadbMonitor() },
};
