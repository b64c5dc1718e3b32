/** # A client: a program that loads the description, and makes one call after another */
import type { AnyProgramsDescription } from '../description.ts';
import { type Sending, send } from '../serial/send.ts';
import type { MachineOrder } from './messages.ts';
import type { Program } from './program.ts';
import type { World } from './world.ts';

/** After this time without a reply a client makes its next call, in milliseconds. */
const CALL_MS = 3_000;

type ClientOrder = NonNullable<MachineOrder['client']>;

/** A barrier for the clients of one world: a round begins when all calls of earlier rounds have ended. */
class Rounds {
  /** The round of each call that has not ended. */
  readonly #open: number[];
  readonly #waiting = new Map<() => void, number>();

  constructor({ order }: World) {
    const calls = order.machines.flatMap(({ client }) => client?.calls ?? []);
    this.#open = calls.flatMap(({ round }) => round ?? []).sort((a, b) => a - b);
  }

  async enter(program: Program, round: number): Promise<void> {
    if (round === this.#open[0]) return;
    const handle = { hasRef: () => true };
    program.handles.add(handle);
    await new Promise<void>((resolve) => {
      const resume = program.world.bind(resolve);
      this.#waiting.set(() => program.world.schedule(program, 0, 'timer', resume), round);
    });
    program.handles.delete(handle);
  }

  leave(round: number): void {
    this.#open.splice(this.#open.indexOf(round), 1);
    for (const [wake, awaited] of this.#waiting)
      if (awaited === this.#open[0] && this.#waiting.delete(wake)) wake();
  }
}

const roundsOf = new WeakMap<World, Rounds>();

const sleep = (ms: number): Promise<void> => new Promise((done) => setTimeout(done, ms));

export async function runClient(program: Program, order: ClientOrder): Promise<void> {
  const { system, calls } = order;
  const { clients, requests } = program.modules.descriptions.get(system) ?? {};
  if (clients === undefined && requests === undefined)
    throw new Error(`a description with clients must be made when its module is loaded`);
  if (JSON.stringify(requests) !== order.requests)
    throw new Error('`requests` must not depend on process.env or chance: clients load them again');
  const rounds = roundsOf.get(program.world) ?? new Rounds(program.world);
  roundsOf.set(program.world, rounds);
  for (const [call, { wait, request, round }] of calls.entries()) {
    if (round !== undefined) await rounds.enter(program, round);
    await sleep(wait);
    // With `requests`, the calls are those of `planOf`.
    if (requests) await send(program, requests, call, request as Sending);
    if (clients) await Promise.race([makeCall(program, clients, call, request), sleep(CALL_MS)]);
    if (round !== undefined) rounds.leave(round);
  }
  program.exit(0);
}

async function makeCall(
  program: Program,
  clients: NonNullable<AnyProgramsDescription['clients']>,
  call: number,
  request: unknown,
): Promise<void> {
  program.tell({ type: 'call', call, value: request });
  try {
    const reply = await clients.call(structuredClone(request), {
      name: program.machine.order.name,
    });
    program.tell({ type: 'reply', call, value: structuredClone(reply) });
  } catch (error) {
    // `fetch` always fails with the same message, and has the reason in `cause`.
    const { cause } = Object(error) as { cause?: unknown };
    const errors = cause === undefined ? [error] : [error, cause];
    const text = errors.map((each) => String(each).split('\n')[0]).join(', caused by ');
    program.tell({ type: 'failure', call, text });
  }
}
