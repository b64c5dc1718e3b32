/** # How checkers recognise the servers, their leader and a state transfer */
import { LEADER_LINE } from '../../../impl/main/rsl/server.ts';
import type { ServerRoles } from '../../programs/causes.ts';
import { STATE_TRANSFER } from './deployments.ts';

export const SERVER_ROLES: ServerRoles = {
  isServer: (machine) => machine.startsWith('server'),
  leaderLine: LEADER_LINE,
  transferNote: STATE_TRANSFER,
};
