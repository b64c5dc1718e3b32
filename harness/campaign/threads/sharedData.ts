/**
 * # Data for the threads of a campaign
 *
 * Node copies environment data to a thread when it starts. A spare thread started earlier, so it gets the data with its
 * first batch.
 */
import { type Serializable, setEnvironmentData } from 'node:worker_threads';

export type SharedData = ReadonlyMap<string, Serializable>;

const shared = new Map<string, Serializable>();

/** Threads read the value with `getEnvironmentData`. */
export function shareWithThreads(key: string, value: Serializable): void {
  shared.set(key, value);
  setEnvironmentData(key, value);
}

export const sharedData = (): SharedData => shared;
