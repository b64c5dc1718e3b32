/**
 * Termination in a ring (Dijkstra, Feijen and van Gasteren, EWD 840, 1983), as one host that has all variables.
 * For `ewd840/EWD840` of the TLA+ Examples, TLC counts 302 states.
 */
import { defineSystem } from 'ironfleet/harness';

const NODES = [0, 1, 2];

export default defineSystem({
  name: 'ewd840',
  hosts: 1,
  settings: {
    wrong: { none: 'the correct protocol', clean: 'a node that wakes another stays white' },
  },
  onlyIfAsked: ['wrong'],
  messages: {},
  initial({ choose }) {
    const flags = (): boolean[] => NODES.map(() => choose([false, true]));
    return { active: flags(), black: flags(), tokenAt: choose(NODES), isDirty: true };
  },
  actions: {
    pass({ state: { active, black, tokenAt, isDirty }, update }) {
      const isBlack = isDirty || black[tokenAt] === true;
      if (!isBlack && (tokenAt === 0 || active[tokenAt])) return;
      update({ tokenAt: (tokenAt || NODES.length) - 1, isDirty: tokenAt > 0 && isBlack });
      update({ black: black.with(tokenAt, false) });
    },
    // A node that chooses itself becomes passive.
    work({ state: { active, black }, settings, choose, update }) {
      const node = choose(NODES);
      const other = choose(NODES);
      if (!active[node]) return;
      update({ active: active.with(other, other !== node) });
      if (other > node && settings.wrong === 'none') update({ black: black.with(node, true) });
    },
  },
  invariants: {
    'the end is detected only when all are passive': ({ hosts: [{ state }] }) =>
      state.tokenAt > 0 || state.isDirty || state.black[0] || state.active.indexOf(true) <= 0,
  },
});
