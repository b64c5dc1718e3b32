/** # Pauses in the user's debugger, at the first line of user code that an event runs */

import inspector, { type Debugger } from 'node:inspector';
import { pathToFileURL } from 'node:url';
import { INSPECTED } from '../../hosting/protocol.ts';
import type { InspectConfig, ProgramStep } from '../../worldMessages.ts';
import { asSimulator } from '../core/caller.ts';
import { shared } from '../core/reply.ts';
import { debugging } from '../loading/sourceMaps.ts';

/** Captured before a program can replace them. */
const { open, close, url, waitForDebugger, Session } = inspector;

/** A session within the same thread replies synchronously. Returns `undefined` on error. */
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
  readonly #stop: InspectConfig['stop'];
  #hasWaited = false;

  /**
   * Opens the inspector, and reports a step whose output is its URL. The output is empty if the port cannot be used.
   */
  constructor({ port, stop }: InspectConfig, report: (step: ProgramStep) => void) {
    this.#stop = stop;
    debugging.isOn = true;
    Atomics.store(shared, INSPECTED, 1);
    open(port, '127.0.0.1');
    const text = url();
    const output = text === undefined ? [] : [{ type: 'line', text } as const];
    report({ program: '', time: 0, action: 'inspect', cause: undefined, sent: [], output });
  }

  /** Disconnects the debugger. Otherwise the thread would wait for it on exit. */
  close(): void {
    close();
  }

  beforeEvent(event: number): void {
    if (!this.#hasWaited) waitForDebugger();
    this.#hasWaited = true;
    if (event === this.#stop.event) this.#setBreakpoints();
  }

  /**
   * Sets a breakpoint on each statement from the resumed function on, and removes all at the first pause. A `debugger`
   * statement here would stop in the simulator.
   */
  #setBreakpoints(): void {
    const { file, line } = this.#stop;
    const session = new Session();
    const scripts: string[] = [];
    const breakpoints: string[] = [];
    // This call is rejected when a program makes it.
    asSimulator(() => session.connect());
    session.on('Debugger.scriptParsed', ({ params }) => {
      if ([file, pathToFileURL(file).href].includes(params.url)) scripts.push(params.scriptId);
    });
    session.post('Debugger.enable');
    const setInScript = (scriptId: string): void => {
      const start = { scriptId, lineNumber: line };
      const candidates = call<Debugger.GetPossibleBreakpointsReturnType>(
        session,
        'Debugger.getPossibleBreakpoints',
        { start },
      );
      for (const location of candidates?.locations ?? []) {
        const breakpoint = call<Debugger.SetBreakpointReturnType>(
          session,
          'Debugger.setBreakpoint',
          {
            location,
          },
        );
        if (breakpoint) breakpoints.push(breakpoint.breakpointId);
      }
    };
    for (const scriptId of scripts) setInScript(scriptId);
    // The first step of a program has yet to compile the file.
    session.on('Debugger.scriptParsed', ({ params }) => {
      if (scripts.includes(params.scriptId)) setInScript(params.scriptId);
    });
    session.once('Debugger.paused', () => {
      session.removeAllListeners();
      for (const breakpointId of breakpoints)
        session.post('Debugger.removeBreakpoint', { breakpointId });
      session.post('Debugger.setSkipAllPauses', { skip: true });
    });
  }
}
