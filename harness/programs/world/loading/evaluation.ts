/**
 * # The order in which the bodies of ES modules run
 *
 * Follows "Cyclic Module Records" of ECMAScript. A body runs right after the module's imports, unless one of them waits
 * for a top-level `await`. Tarjan's algorithm finds the cycles of imports, since an importer waits for a whole cycle.
 */
import { NativePromise } from '../core/seams.ts';

export interface ModuleCode {
  readonly hasTopLevelAwait: boolean;
  /** Evaluates the imported modules in order, and calls `onImport` after each ES module among them. */
  runImports(onImport: (imported: ModuleRecord) => void): void;
  /** Returns a promise if the module has a top-level `await`. */
  runBody(): Promise<void> | undefined;
}

export class ModuleRecord {
  readonly code: ModuleCode;
  /** Its index in the stack of modules whose cycle is not complete, and the lowest index that it reaches. */
  index: number | undefined;
  lowLink: number;
  /** The first module of its cycle, which finishes last. */
  root: ModuleRecord = this;
  /** Set until its body has finished, if that had to wait. Bodies that become ready together run in this order. */
  waitOrder: number | undefined;
  pendingImports = 0;
  readonly waitingImporters: ModuleRecord[] = [];
  readonly onFinished: (() => void)[] = [];
  failure: { readonly error: unknown } | undefined;

  constructor(code: ModuleCode, index: number) {
    this.code = code;
    this.index = index;
    this.lowLink = index;
  }

  /** True if the module's cycle is still waiting, or has failed. */
  get isPending(): boolean {
    return this.root.waitOrder !== undefined || this.root.failure !== undefined;
  }

  /** Resolves when the module and its cycle have been evaluated. */
  async finished(): Promise<void> {
    const { root } = this;
    if (root.waitOrder !== undefined)
      await new NativePromise<void>((done) => root.onFinished.push(done));
    if (root.failure) throw root.failure.error;
  }
}

export class ModuleEvaluator {
  readonly #stack: ModuleRecord[] = [];
  #nextWaitOrder = 0;

  /** `onStart` gets the record before any code runs, since a cycle may lead back to it. */
  evaluate(code: ModuleCode, onStart: (module: ModuleRecord) => void): void {
    const index = this.#stack.length;
    const module = new ModuleRecord(code, index);
    this.#stack.push(module);
    onStart(module);
    try {
      code.runImports((imported) => addImport(module, imported));
      if (module.pendingImports > 0 || code.hasTopLevelAwait)
        module.waitOrder = this.#nextWaitOrder++;
      if (module.pendingImports === 0) runBody(module);
    } catch (error) {
      for (const each of this.#stack.splice(index)) {
        each.index = undefined;
        fail(each, error);
      }
      throw error;
    }
    if (module.lowLink < index) return;
    for (const each of this.#stack.splice(index)) {
      each.index = undefined;
      each.root = module;
    }
  }
}

function addImport(module: ModuleRecord, imported: ModuleRecord): void {
  const isInCycle = imported.index !== undefined;
  if (isInCycle) module.lowLink = Math.min(module.lowLink, imported.lowLink);
  const awaited = isInCycle ? imported : imported.root;
  if (awaited.failure) throw awaited.failure.error;
  if (awaited.waitOrder === undefined) return;
  module.pendingImports++;
  awaited.waitingImporters.push(module);
}

function runBody(module: ModuleRecord): void {
  module.code.runBody()?.then(
    () => resumeImporters(module),
    (error) => fail(module, error),
  );
}

function finish(module: ModuleRecord): void {
  module.waitOrder = undefined;
  for (const done of module.onFinished.splice(0)) done();
}

function fail(module: ModuleRecord, error: unknown): void {
  if (module.failure) return;
  module.failure = { error };
  finish(module);
  for (const importer of module.waitingImporters) fail(importer, error);
}

/** Runs the importers that waited only for this module, or for it and for each other. */
function resumeImporters(module: ModuleRecord): void {
  finish(module);
  const ready: ModuleRecord[] = [];
  const collect = ({ waitingImporters }: ModuleRecord): void => {
    for (const importer of waitingImporters) {
      if (importer.root.failure || --importer.pendingImports > 0) continue;
      ready.push(importer);
      if (!importer.code.hasTopLevelAwait) collect(importer);
    }
  };
  collect(module);
  for (const importer of ready.sort((a, b) => (a.waitOrder ?? 0) - (b.waitOrder ?? 0))) {
    if (importer.failure) continue;
    try {
      runBody(importer);
      if (!importer.code.hasTopLevelAwait) finish(importer);
    } catch (error) {
      fail(importer, error);
    }
  }
}
