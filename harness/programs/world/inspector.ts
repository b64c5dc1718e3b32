/** # Stops in the user's debugger, at the first line of the user's code that an event runs */
import inspector, { type Debugger } from 'node:inspector';
import { pathToFileURL } from 'node:url';
import { INSPECTED } from '../hosting/protocol.ts';
import { shared } from './answer.ts';
import type { InspectOrder, Step } from './messages.ts';
import { outside } from './seams.ts';
import { debugging } from './sourceMaps.ts';

/** Taken before a program can replace them. */
const { open, close, url, waitForDebugger, Session } = inspector;

/** A session within the thread gets its replies at once. Returns undefined for an error. */
function call<Reply>(
  session: inspector.Session,
  method: string,
  params: object,
): Reply | undefined {
  let reply: object | undefined;
  session.post(method, params, (_, result) => {
    reply = result;
  });
  return reply as Reply | undefined;
}

export class Breakpoint {
  readonly #stop: InspectOrder['stop'];
  #hasWaited = false;

  /** Opens the inspector, and reports its URL as the line of a step. The step has none if the port cannot be used. */
  constructor({ port, stop }: InspectOrder, report: (step: Step) => void) {
    this.#stop = stop;
    debugging.isOn = true;
    Atomics.store(shared, INSPECTED, 1);
    open(port, '127.0.0.1');
    const text = url();
    const output = text === undefined ? [] : [{ type: 'line', text } as const];
    report({ program: '', time: 0, action: 'inspect', cause: undefined, sent: [], output });
  }

  /** Disconnects the debugger, for which the thread would otherwise wait at its end. */
  close(): void {
    close();
  }

  beforeEvent(event: number): void {
    if (!this.#hasWaited) waitForDebugger();
    this.#hasWaited = true;
    if (event === this.#stop.event) this.#set();
  }

  /**
   * Sets a breakpoint on each statement from the resumed function on, and removes all at the first pause. A `debugger`
   * statement here would stop in the simulator.
   */
  #set(): void {
    const { file, line } = this.#stop;
    const session = new Session();
    const scripts: string[] = [];
    const breakpoints: string[] = [];
    // Programs are refused this call.
    outside(() => session.connect());
    session.on('Debugger.scriptParsed', ({ params }) => {
      if ([file, pathToFileURL(file).href].includes(params.url)) scripts.push(params.scriptId);
    });
    session.post('Debugger.enable');
    const setIn = (scriptId: string): void => {
      const start = { scriptId, lineNumber: line };
      const found = call<Debugger.GetPossibleBreakpointsReturnType>(
        session,
        'Debugger.getPossibleBreakpoints',
        { start },
      );
      for (const location of found?.locations ?? []) {
        const set = call<Debugger.SetBreakpointReturnType>(session, 'Debugger.setBreakpoint', {
          location,
        });
        if (set) breakpoints.push(set.breakpointId);
      }
    };
    for (const scriptId of scripts) setIn(scriptId);
    // The first step of a program has yet to compile the file.
    session.on('Debugger.scriptParsed', ({ params }) => {
      if (scripts.includes(params.scriptId)) setIn(params.scriptId);
    });
    session.once('Debugger.paused', () => {
      session.removeAllListeners();
      for (const breakpointId of breakpoints)
        session.post('Debugger.removeBreakpoint', { breakpointId });
      session.post('Debugger.setSkipAllPauses', { skip: true });
    });
  }
}
