import type { Socket } from 'node:net';

/** Connections whose handshake should be finished before this process ends; see pendingConnection.ts. */
export const unfinishedHandshakes = new Set<Socket>();
