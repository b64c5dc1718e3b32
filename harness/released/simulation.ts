/** # Released names of the simulator, for import paths whose module was moved or renamed. */

export * from '../simulation/faults/strangers.ts';
export { malformedBytes as rubbish } from '../simulation/faults/strangers.ts';
export {
  EventQueue as Happenings,
  type QueuedEvent as Happening,
} from '../simulation/simulation.ts';
