/**
 * # What an absent server can have executed
 *
 * A server executes an operation only once it knows that a majority has voted for it. Any majority that is connected
 * now includes one of these voters. So an absent server has learned of the decision from a connected one: by receiving
 * its vote, or after that server had executed the operation. Each server therefore records how far it had voted when it
 * lost its connection to another. With these bounds, `codeChange.ts` need not wait for a server that was down before a
 * deployment.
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
  /** The absent server has received no vote of the recording one for this operation or a later one. */
  readonly voted: number;
}

interface AbsencesFile {
  /** The id of the server's start that has written the file. */
  readonly start: string;
  readonly absences: readonly Absence[];
}

export class Absences {
  readonly #network: Pick<Servers, 'others'>;
  readonly #data: Pick<DurableStore, 'disk' | 'starts'>;
  /**
   * `connections` counts those opened with the server before its absence. A new one, however brief, renews the entry.
   */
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
