/**
 * # A copy of the built project, in which commands run with mutants
 *
 * The active mutants are constants in the compiled modules. So they take effect wherever that code runs: in tests, in
 * servers, in the simulated world, in the prover and in the package.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  chmodSync,
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { switchesFor } from '../mutants/generatedMutants.ts';
import { compiledPath, startFromFiles } from '../mutants/patchedBuild.ts';
import { ROOT } from '../testing/pages.ts';
import { type RunResult, TIMED_OUT } from './groupTesting.ts';
import type { Sample } from './sample.ts';

const LINKED = ['node_modules', '.git'];

/**
 * The callback for reached mutants. It is a property of `Array`, which simulated programs share, unlike the globals.
 */
const ON_REACHED = 'Array.onMutantReached';

/**
 * The source of a module that every process loads first. It appends the id of each reached mutant to a file. It leaves
 * the cache of modules, or a user's service would count it as changed code.
 */
const recorderFor = (file: string): string => `
  delete require.cache[__filename];
  const { openSync, writeSync } = require('node:fs');
  const descriptor = openSync(${JSON.stringify(file)}, 'a');
  const reached = new Set();
  ${ON_REACHED} = (id) => {
    if (!reached.has(id)) writeSync(descriptor, id + '\\n');
    reached.add(id);
  };`;

/** The prover rejects code with effects, so the protocols record nothing. */
const recordsReach = (file: string): boolean => file.startsWith('impl/');

const POLL_MS = 100;

const FAILURE_LINE = /^(?:REFUSED|NOT GREEN|ERROR|BROKEN| FAIL ).*/m;
const MAX_OUTPUT_LENGTH = 1_000_000;

export class MutatedClone {
  readonly #folder = mkdtempSync(join(tmpdir(), 'score-'));
  readonly #project = join(this.#folder, 'clone');
  readonly #temporary = join(this.#folder, 'tmp');
  readonly #reachedFile = join(this.#folder, 'reached.txt');
  readonly #recorder = join(this.#folder, 'recorder.cjs');
  readonly #sample: Sample;

  constructor(sample: Sample) {
    this.#sample = sample;
    process.once('exit', () => {
      this.#killProcesses();
      rmSync(this.#folder, { recursive: true, force: true, maxRetries: 5 });
    });
    // Tests run PostgreSQL as another user.
    chmodSync(this.#folder, 0o755);
    mkdirSync(this.#project);
    for (const name of readdirSync(ROOT)) {
      const from = join(ROOT, name);
      const to = join(this.#project, name);
      if (LINKED.includes(name)) symlinkSync(from, to);
      else cpSync(from, to, { recursive: true, preserveTimestamps: true });
    }
    startFromFiles(this.#project);
    // The released programs lie beside the project.
    symlinkSync(join(ROOT, '../shared'), join(this.#folder, 'shared'));
    writeFileSync(this.#recorder, recorderFor(this.#reachedFile));
  }

  /** Runs a shell command with these mutants active. */
  async run(
    command: string,
    active: readonly number[],
    timeoutSeconds: number,
  ): Promise<RunResult & { readonly output: string }> {
    this.#prepare(active);
    const startedAt = performance.now();
    const child = spawn('bash', ['-c', `exec ${command} 2>&1`], {
      cwd: this.#project,
      env: {
        ...process.env,
        NO_COLOR: '1',
        TEST_TIER: 'gate',
        // `PACKAGE` names an already packed tarball, which lacks the mutants.
        PACKAGE: undefined,
        TMPDIR: this.#temporary,
        NODE_OPTIONS: `--require ${JSON.stringify(this.#recorder)}`,
      },
      stdio: ['ignore', 'pipe', 'ignore'],
      // Ctrl-C must not fail a check, which would look like a kill.
      detached: true,
    });
    let output = '';
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      if (output.length < MAX_OUTPUT_LENGTH) output += text;
    });
    let stopReason: string | undefined;
    const timer = setInterval(() => {
      if (this.#failureFiles().length > 0) stopReason = 'found a counterexample';
      else if (performance.now() > startedAt + timeoutSeconds * 1_000) stopReason = TIMED_OUT;
      if (stopReason !== undefined) child.kill('SIGKILL');
    }, POLL_MS);
    const [code] = await once(child, 'exit');
    clearInterval(timer);
    this.#killProcesses();
    const reason = stopReason ?? FAILURE_LINE.exec(output)?.[0].trim() ?? 'failed';
    return {
      failure: code === 0 ? undefined : reason,
      reached: this.#reachedAmong(active),
      seconds: (performance.now() - startedAt) / 1_000,
      output,
    };
  }

  /** A campaign saves its counterexample long before it has shrunk it. */
  #failureFiles(): readonly string[] {
    return readdirSync(this.#project).filter((name) => name.endsWith('.failure.json'));
  }

  #prepare(active: readonly number[]): void {
    const { mutants, modules } = this.#sample;
    for (const [file, code] of modules) {
      const ids = mutants.filter((each) => each.file === file).map(({ id }) => id);
      const switches = switchesFor(
        ids.filter((id) => active.includes(id)),
        recordsReach(file) ? `${ON_REACHED}?.` : undefined,
      );
      writeFileSync(join(this.#project, 'dist', compiledPath(file)), code + switches);
    }
    for (const name of this.#failureFiles()) rmSync(join(this.#project, name));
    writeFileSync(this.#reachedFile, '');
    chmodSync(this.#reachedFile, 0o666);
    rmSync(this.#temporary, { recursive: true, force: true, maxRetries: 5 });
    // A process that has not died yet may have created it again.
    mkdirSync(this.#temporary, { recursive: true });
    chmodSync(this.#temporary, 0o1777);
  }

  #reachedAmong(active: readonly number[]): readonly number[] {
    const unknown = this.#sample.mutants.filter(({ file }) => !recordsReach(file));
    const recorded = readFileSync(this.#reachedFile, 'utf8').match(/\d+/g) ?? [];
    const ids = new Set([...unknown.map(({ id }) => id), ...recorded.map(Number)]);
    return [...ids].filter((id) => active.includes(id));
  }

  /** Kills what a command has left running. Servers may have left its process group, but still have its environment. */
  #killProcesses(): void {
    for (const pid of readdirSync('/proc').filter((name) => /^\d+$/.test(name))) {
      try {
        if (readFileSync(`/proc/${pid}/environ`, 'utf8').includes(this.#folder))
          process.kill(Number(pid), 'SIGKILL');
      } catch {
        // It has exited, or belongs to another user.
      }
    }
  }
}
