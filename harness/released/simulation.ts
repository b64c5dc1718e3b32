/** # Released names of the simulator, for import paths whose module was moved or renamed. */

export {
  EventQueue as Happenings,
  type QueuedEvent as Happening,
} from '../simulation/simulation.ts';
export * from '../simulation/strangers.ts';
export { malformedBytes as rubbish } from '../simulation/strangers.ts';
