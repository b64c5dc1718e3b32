import type { Socket } from 'node:net';
import { ProcessLocal } from '../../framework/probes.ts';

/** Connections whose handshake should be finished before this process ends; see pendingConnection.ts. */
export const UNFINISHED_HANDSHAKES = new ProcessLocal(() => new Set<Socket>());
