/**
 * # What an absent server can have executed
 *
 * A server executes an operation only once it knows that a majority has voted for it. Take any majority that is present.
 * One of its members has voted for the operation, and that news must have left the majority: as a vote, or from a member
 * that has executed the operation. So each server notes how far it had voted when it was last connected to each other one.
 * `codeChange.ts` then need not wait for a server that was down before a deployment.
 *
 * A clean stop saves these notes in the file `absences`. They are valid only for the next start.
 */
import type { EndPoint } from '../../../spec/framework/environment.ts';
import type { Servers } from '../../network/servers.ts';
import { readCheckedFile, replaceCheckedFile } from '../../storage/checkedFile.ts';
import { runStepsSync } from '../../storage/disk.ts';
import type { DurableStore } from '../../storage/durableStore.ts';

const FILE = 'absences';

export interface Absence {
  readonly server: EndPoint;
  /** It has received no vote for this operation or a later one. */
  readonly voted: number;
}

interface AbsencesFile {
  readonly start: string;
  readonly absences: readonly Absence[];
}

export class Absences {
  readonly #network: Pick<Servers, 'others'>;
  readonly #data: Pick<DurableStore, 'disk' | 'starts'>;
  /** `connections` is the number that had been opened when the absence began. */
  readonly #absent = new Map<EndPoint, Absence & { readonly connections: number }>();

  constructor(network: Pick<Servers, 'others'>, data: Pick<DurableStore, 'disk' | 'starts'>) {
    this.#network = network;
    this.#data = data;
    const file = readCheckedFile(data.disk, FILE);
    if (typeof file !== 'object') return;
    const { start, absences }: AbsencesFile = JSON.parse(file.content);
    if (start !== data.starts.at(-2)) return;
    for (const absence of absences)
      this.#absent.set(absence.server, { ...absence, connections: 0 });
  }

  /** Call after each batch of steps. This server has not voted for any operation from `voted` on. */
  update(voted: number): void {
    for (const { endPoint: server, isConnected, connectionsOpened } of this.#network.others) {
      if (isConnected) this.#absent.delete(server);
      else if (this.#absent.get(server)?.connections !== connectionsOpened)
        this.#absent.set(server, { server, voted, connections: connectionsOpened });
    }
  }

  /** As of the latest {@link update}. */
  get all(): readonly Absence[] {
    return Array.from(this.#absent.values(), ({ server, voted }) => ({ server, voted }));
  }

  save(): void {
    const content = { start: this.#data.starts.at(-1) ?? '', absences: this.all };
    try {
      if (this.#absent.size > 0)
        runStepsSync(replaceCheckedFile(this.#data.disk, FILE, content satisfies AbsencesFile));
    } catch {
      // The next start waits for the absent servers.
    }
  }
}
