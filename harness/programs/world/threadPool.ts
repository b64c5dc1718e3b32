/**
 * # Chance, and work that Node gives to other threads
 *
 * Random bytes come from the seed. A job of `crypto` or `zlib` ends when the simulated pool says so. One of `crypto`
 * runs on a real thread then, while the world waits. WebAssembly is compiled at once.
 */
import { type Duration, EXPENSIVE } from './pool.ts';
import type { Program, RealJob } from './program.ts';
import { builtIn, internalBinding, NativePromise, outside, replace, running } from './seams.ts';

interface Job {
  ondone?(...results: unknown[]): void;
  run(): unknown;
}

type Jobs = Record<string, new (...args: unknown[]) => Job>;

/** What draws on the generator of OpenSSL, which has no seed. */
const SECRET_JOBS = /Gen|Sign|RandomPrime|RSACipher|KEMEncapsulate/;

const durationOf = (name: string): Duration =>
  /PBKDF2|Scrypt|Argon2|KeyPairGen|Prime/.test(name) ? EXPENSIVE : {};

/** For a job whose only effect is its result. */
const noWork = (): void => {};

export function simulateThreadPool(): void {
  const binding = internalBinding<Jobs>('crypto');
  for (const name of Object.keys(binding)) if (name.endsWith('Job')) simulateJob(binding, name);
  simulateChance(binding);
  simulateZlib();
  simulateWebAssembly();
}

function simulateJob(binding: Jobs, name: string): void {
  replace(binding, name, ({ program, real }, mode: unknown, ...args: unknown[]) => {
    const job = real(mode, ...args) as Job;
    const run = job.run.bind(job);
    if (SECRET_JOBS.test(name)) program.world.hasSecrets = true;
    if (mode === binding['kCryptoJobSync']) return job;
    const action = `crypto.${name.replace(/Job$/, '').toLowerCase()}`;
    const submit = (start: RealJob): void =>
      program.pool.submit(action, noWork, () => program.jobs.push(start), durationOf(name));
    job.run = () => {
      const { ondone } = job;
      if (ondone === undefined) {
        return new NativePromise((resolve, reject) =>
          submit((done) => {
            (run() as Promise<unknown>).then(
              (result) => done(() => resolve(result)),
              (error) => done(() => reject(error)),
            );
          }),
        );
      }
      submit((done) => {
        job.ondone = (...results) => done(program.world.bind(() => ondone.apply(job, results)));
        run();
      });
      return undefined;
    };
    return job;
  });
}

type Filled = [into: ArrayBufferView | ArrayBuffer, offset: number, size: number];

function fill({ random }: Program, ...[into, offset, size]: Filled): void {
  const bytes = ArrayBuffer.isView(into)
    ? new Uint8Array(into.buffer, into.byteOffset + offset, size)
    : new Uint8Array(into, offset, size);
  for (let at = 0; at < size; at++) bytes[at] = random.below(256);
}

function simulateChance(binding: Jobs): void {
  const { random } = Math;
  Math.random = () => running.program?.random.fraction() ?? random();
  replace(binding, 'randomFillSync', ({ program }, ...args: Filled) => fill(program, ...args));
  replace(binding, 'RandomBytesJob', ({ program }, _: unknown, ...args: Filled): Job => {
    fill(program, ...args);
    return {
      run() {
        if (this.ondone !== undefined)
          program.pool.submit('crypto.randomBytes', noWork, () => this.ondone?.());
        return [];
      },
    };
  });
  // These keep random bytes for later calls, which may be those of another program.
  const cached = builtIn<object>('internal/crypto/random');
  for (const name of ['randomUUID', 'randomUUIDv7']) {
    replace(cached, name, ({ real }) => real({ disableEntropyCache: true }));
  }
  replace(cached, 'randomInt', ({ program, real }, ...args: unknown[]) => {
    const done = args.find((arg) => typeof arg === 'function');
    const limits = args.filter((arg) => arg !== done && arg !== undefined) as number[];
    // For its check of the arguments.
    outside(() => real(...limits));
    const [min = 0, max = 0] = limits.length > 1 ? limits : [0, ...limits];
    const drawn = min + program.random.below(max - min);
    return done === undefined ? drawn : process.nextTick(done, undefined, drawn);
  });
  const crypto = builtIn<typeof import('node:crypto')>('node:crypto');
  for (const [owner, name] of [
    [crypto.Sign.prototype, 'sign'],
    [crypto.ECDH.prototype, 'generateKeys'],
    [crypto.DiffieHellman.prototype, 'generateKeys'],
    [crypto, 'publicEncrypt'],
  ] as const) {
    replace(owner, name, ({ program, real }, ...args: unknown[]) => {
      program.world.hasSecrets = true;
      return real(...args);
    });
  }
}

interface Compressor {
  writeSync(...args: unknown[]): void;
  /** What Node calls when a write is done. */
  written?: () => void;
  onerror(...args: unknown[]): void;
}

function simulateZlib(): void {
  for (const { prototype } of Object.values(internalBinding<Jobs>('zlib'))) {
    if (prototype?.writeSync === undefined) continue;
    replace<unknown[], Compressor>(prototype, 'init', ({ self, real }, ...args) => {
      self.written = args.find((arg) => typeof arg === 'function') as () => void;
      return real(...args);
    });
    replace<unknown[], Compressor>(prototype, 'write', ({ program, self }, ...args) => {
      const { onerror } = self;
      let done = (): void => self.written?.();
      self.onerror = (...error) => {
        done = () => onerror.apply(self, error);
      };
      // At once, since native code aborts if the stream was closed meanwhile.
      self.writeSync(...args);
      self.onerror = onerror;
      program.pool.submit('zlib', noWork, done);
    });
  }
}

declare const WebAssembly: Record<'Module' | 'Instance', new (...args: unknown[]) => object>;

/** Modules are kept, so that a program which starts again finds its code compiled. */
function simulateWebAssembly(): void {
  const known: { readonly bytes: Buffer; readonly module: object }[] = [];
  const { Module, Instance } = WebAssembly;
  const compile = (source: ArrayBufferView | ArrayBuffer): object => {
    const bytes = ArrayBuffer.isView(source)
      ? Buffer.from(source.buffer, source.byteOffset, source.byteLength)
      : Buffer.from(source);
    const found = known.find((each) => each.bytes.equals(bytes));
    if (found !== undefined) return found.module;
    const module = new Module(bytes);
    known.push({ bytes: Buffer.from(bytes), module });
    return module;
  };
  const instantiate = async (source: ArrayBuffer, imports: unknown): Promise<object> => {
    if (source instanceof Module) return new Instance(source, imports);
    const module = compile(source);
    return { module, instance: new Instance(module, imports) };
  };
  type Download = Promise<{ arrayBuffer(): Promise<ArrayBuffer> }>;
  Object.assign(WebAssembly, {
    compile: async (source: ArrayBuffer) => compile(source),
    compileStreaming: async (from: Download) => compile(await (await from).arrayBuffer()),
    instantiate,
    instantiateStreaming: async (from: Download, imports: unknown) =>
      instantiate(await (await from).arrayBuffer(), imports),
  });
}
