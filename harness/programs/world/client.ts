/** # A client: a program that loads the description, and makes one call after another */
import type { MachineOrder } from './messages.ts';
import type { Program } from './program.ts';

/** After this time without a reply a client makes its next call, in milliseconds. */
const CALL_MS = 3_000;

export async function runClient(
  program: Program,
  { system, calls }: NonNullable<MachineOrder['client']>,
): Promise<void> {
  const clients = program.modules.descriptions.get(system)?.clients;
  if (clients === undefined)
    throw new Error(`a description with clients must be made when its module is loaded`);
  for (const [call, { wait, request }] of calls.entries()) {
    await new Promise((done) => setTimeout(done, wait));
    program.tell({ type: 'call', call, value: request });
    const make = async (): Promise<void> => {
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
    };
    await Promise.race([make(), new Promise((done) => setTimeout(done, CALL_MS))]);
  }
  program.exit(0);
}
