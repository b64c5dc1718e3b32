/** # A connection to the debugger of another thread */
import { Session } from 'node:inspector';
import { setTimeout as sleep } from 'node:timers/promises';
import { isMainThread } from 'node:worker_threads';

const CLOSE_TIMEOUT_MS = 1_000;

interface Reply {
  readonly result?: { readonly value?: unknown };
}

export class ThreadDebugger {
  readonly #session = new Session();
  readonly #sessionId: Promise<string>;
  /** The callbacks of the requests, by their ids. */
  readonly #callbacks: ((reply: Reply | undefined) => void)[] = [];
  #isClosed = false;

  constructor(threadId: number, onPause?: () => void) {
    const session = this.#session;
    if (isMainThread) session.connect();
    else session.connectToMainThread();
    this.#sessionId = new Promise((resolve) => {
      session.on('NodeWorker.attachedToWorker', ({ params: { sessionId, workerInfo } }) => {
        // Matches the title, because `workerId` is not the thread id.
        if (workerInfo.title.startsWith(`[worker ${threadId}]`)) resolve(sessionId);
      });
    });
    session.on('NodeWorker.receivedMessageFromWorker', ({ params: { message } }) => {
      const { id, method, result } = JSON.parse(message);
      if (method === 'Debugger.paused') onPause?.();
      else this.#callbacks[id]?.(result);
    });
    session.post('NodeWorker.enable', { waitForDebuggerOnStart: false });
  }

  /** Sends an inspector command. Never resolves if the thread is blocked in a system call, or after `close`. */
  async send(method: string, params = {}): Promise<Reply | undefined> {
    if (this.#isClosed) return new Promise(() => {});
    const sessionId = await this.#sessionId;
    return new Promise((resolve) => {
      const message = JSON.stringify({ id: this.#callbacks.push(resolve) - 1, method, params });
      this.#session.post('NodeWorker.sendMessageToWorker', { sessionId, message });
    });
  }

  /** Interrupts the thread, also in `Atomics.wait`, and evaluates an expression on top of its stack. */
  async evaluate(expression: string): Promise<string> {
    return String((await this.send('Runtime.evaluate', { expression }))?.result?.value);
  }

  /** Disconnects, and resumes the thread if it is paused. */
  async close(): Promise<void> {
    // Otherwise the thread would stay paused, and could not even be terminated.
    const disabled = this.send('Debugger.disable');
    this.#isClosed = true;
    await Promise.race([disabled, sleep(CLOSE_TIMEOUT_MS, undefined, { ref: false })]);
    this.#session.disconnect();
  }
}
