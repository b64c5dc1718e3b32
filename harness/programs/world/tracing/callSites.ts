/**
 * # Attributes a package's socket writes to lines of user code
 *
 * Each promise, tick or other asynchronous resource is tagged with the call site that created it: the user's frames on
 * the stack, or else the call site of the running callback. This follows an ORM through its lazy thenables and chains
 * of awaits.
 *
 * A write alone can mislead, because a pool or a queue sends one caller's statement from another caller's callback. So
 * the promises that a driver settles when it reads a reply are reported too. `../../statementSources.ts` combines both.
 */

import { createHook, executionAsyncResource } from 'node:async_hooks';
import { relative } from 'node:path';
import { types } from 'node:util';
import { promiseHooks } from 'node:v8';
import { withSlashes } from '../../../../impl/support/slashes.ts';
import type { MaybeSite, StepTrace } from '../../worldMessages.ts';
import { asSimulator } from '../core/caller.ts';
import { running } from '../core/seams.ts';
import type { BufferedSocket, ProgramWorld, SourcePosition } from '../core/simProgram.ts';
import { originalPositionOf } from '../loading/sourceMaps.ts';
import { captureFrames, fileOf, isInUserFile, positionOf } from './stackFrames.ts';

const MAX_FRAMES = 80;
const MAX_USER_FRAMES = 4;

/** Capturing a stack costs up to 100 microseconds. Statements beyond this limit get no source line. */
const MAX_STACKS = 200_000;

interface Site {
  readonly positions: readonly SourcePosition[];
  readonly trigger: number | undefined;
}

/** True for frames of the simulator and of Node's promise hooks. */
const isHook = (frame: NodeJS.CallSite): boolean =>
  /^(?:file:|node:internal\/promise_hooks)/.test(fileOf(frame));

/** Returns `file:line` for each position in the user's sources. A bundle also contains the code of packages. */
export const userLinesOf = (positions: readonly SourcePosition[], folder: string): string[] =>
  positions
    .map(originalPositionOf)
    .filter(({ file }) => !withSlashes(file).includes('/node_modules/'))
    .map(({ file, line }) => `${withSlashes(relative(folder, file))}:${line + 1}`);

const isRunningUserCode = (frames: readonly NodeJS.CallSite[]): boolean =>
  frames.some((frame) => isInUserFile(frame) && !frame.isAsync());

export class CallSites {
  readonly #world: ProgramWorld;
  /** For each asynchronous resource: its call site, and the number of the event that created it. */
  readonly #origins = new WeakMap<
    object,
    { readonly site: Site | undefined; readonly event: number }
  >();
  readonly #unflushed = new Map<BufferedSocket, (Site | undefined)[]>();
  #writes: { readonly packet: number; readonly sites: readonly (Site | undefined)[] }[] = [];
  #settled: (Site | undefined)[] = [];
  #stackCount = 0;
  readonly #resourceHook = createHook({
    init: (_id, type, _trigger, resource) => {
      if (type !== 'PROMISE') this.#onCreated(resource, false);
    },
  });
  readonly #stopPromiseHook = promiseHooks.createHook({
    init: (promise, parent: unknown) => this.#onCreated(promise, parent === undefined),
    settled: (promise) => this.#onSettled(promise),
  });

  constructor(world: ProgramWorld) {
    this.#world = world;
    this.#resourceHook.enable();
  }

  get #isInProgram(): boolean {
    const { program } = running;
    return program !== undefined && program.machine.config.database === undefined;
  }

  #captureStack(): readonly NodeJS.CallSite[] | undefined {
    return this.#stackCount++ < MAX_STACKS ? captureFrames(MAX_FRAMES) : undefined;
  }

  /** Only a promise keeps its call site for a later event: a socket or a timer may serve other callers by then. */
  #inheritedSite(): Site | undefined {
    const resource = executionAsyncResource();
    const { site, event } = this.#origins.get(resource) ?? {};
    return event === this.#world.events || types.isPromise(resource) ? site : undefined;
  }

  #currentSite(isNewPromise = false): Site | undefined {
    const frames = this.#captureStack();
    const inherited = this.#inheritedSite();
    if (frames === undefined) return undefined;
    if (!isRunningUserCode(frames)) return frames.length < MAX_FRAMES ? inherited : undefined;
    // An async function creates its promise on its first line, which sends nothing, so that frame is skipped.
    const creatorFrame = isNewPromise && frames.find((frame) => !isHook(frame));
    const userFrames = frames.filter((frame) => isInUserFile(frame) && frame !== creatorFrame);
    return {
      positions:
        userFrames.length > 0
          ? userFrames.slice(0, MAX_USER_FRAMES).map(positionOf)
          : (inherited?.positions ?? []),
      trigger: inherited ? inherited.trigger : this.#world.step?.received,
    };
  }

  #onCreated(resource: object, isNewPromise: boolean): void {
    if (this.#isInProgram)
      this.#origins.set(resource, {
        site: this.#currentSite(isNewPromise),
        event: this.#world.events,
      });
  }

  #onSettled(promise: object): void {
    const { step, events } = this.#world;
    const origin = this.#origins.get(promise);
    if (step?.received === undefined || origin === undefined || origin.event === events) return;
    // Skip promises settled by a promise reaction or by user code: they only follow from the reply, and may be
    // unrelated.
    if (types.isPromise(executionAsyncResource())) return;
    const frames = this.#captureStack();
    if (frames !== undefined && !isRunningUserCode(frames)) this.#settled.push(origin.site);
  }

  onWrite(socket: BufferedSocket): void {
    if (!this.#isInProgram || socket.peerMachine?.config.database === undefined) return;
    const sites = this.#unflushed.get(socket) ?? [];
    sites.push(this.#currentSite());
    this.#unflushed.set(socket, sites);
  }

  /** Called just before the socket's buffered writes are sent as packets. */
  onFlush(socket: BufferedSocket): void {
    const sites = this.#unflushed.get(socket);
    if (sites !== undefined) this.#writes.push({ packet: this.#world.packets, sites });
    this.#unflushed.delete(socket);
  }

  /** Returns the call sites collected since the last call. */
  take(): Pick<StepTrace, 'writes' | 'settled'> {
    const writes = this.#writes;
    const settled = this.#settled;
    this.#writes = [];
    this.#settled = [];
    return asSimulator(() => ({
      writes: writes.map(({ packet, sites }) => ({ packet, sites: sites.map(this.#resolve) })),
      settled: settled.map(this.#resolve),
    }));
  }

  readonly #resolve = (site: Site | undefined): MaybeSite =>
    site && {
      lines: userLinesOf(site.positions, this.#world.config.folder),
      trigger: site.trigger,
    };

  stop(): void {
    this.#resourceHook.disable();
    this.#stopPromiseHook();
  }
}
