/** # Compiles an LD_PRELOAD library on first use */
import { createHash } from 'node:crypto';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { cachedFile, storeInCache } from '../../hosting/cache.ts';
import { prepareError, run } from './child.ts';
import { isOnPath } from './installation.ts';

export const FLAGS = ['-shared', '-fPIC', '-O2', '-U_FORTIFY_SOURCE', '-fno-builtin'];
export const LIBRARIES = ['-ldl', '-lpthread'];

/** The build does not copy C files to dist. */
const SOURCES = fileURLToPath(new URL('..', import.meta.url)).replace(
  /dist\/(harness\/programs\/databases\/)$/,
  '$1',
);

const INSTALL_COMPILER = [
  'Debian, Ubuntu:  sudo apt-get install gcc libc6-dev',
  'Fedora, RHEL:    sudo dnf install gcc',
  'without root:    micromamba create -p ~/gcc -c conda-forge gcc, and set CC=~/gcc/bin/gcc',
];

type Sources = readonly (readonly [name: string, text: string])[];

function sourcesOf(library: string): Sources {
  const folder = join(SOURCES, library);
  return fs
    .readdirSync(folder)
    .filter((name) => /\.[ch]$/.test(name))
    .sort()
    .map((name) => [name, fs.readFileSync(join(folder, name), 'utf8')]);
}

async function compile(sources: Sources, output: string): Promise<void> {
  const customCompiler = process.env['CC']?.trim();
  const [file, ...options] = customCompiler
    ? customCompiler.split(/\s+/)
    : ['cc', 'gcc', 'clang'].filter(isOnPath).slice(0, 1);
  if (file === undefined || !(isOnPath(file) || fs.existsSync(file))) {
    throw prepareError(
      `real servers need a C compiler once, and ${customCompiler ? `CC=${customCompiler}` : 'cc'} was not found. Install one:`,
      INSTALL_COMPILER,
    );
  }
  // The compiler reads copies, because the package may be inside an archive.
  const cwd = fs.mkdtempSync(`${output}-`);
  for (const [name, text] of sources) fs.writeFileSync(join(cwd, name), text);
  const files = sources.map(([name]) => name).filter((name) => name.endsWith('.c'));
  const args = [...options, ...FLAGS, '-o', output, ...files, ...LIBRARIES];
  await run(`the C compiler (${file}; it needs the headers of libc, and CC chooses another)`, {
    file,
    args,
    cwd,
    env: { ...process.env, TMPDIR: cwd },
  });
  fs.rmSync(cwd, { recursive: true });
}

/**
 * Compiles the C files in `databases/<library>/`, or uses the cache. Returns the path of a copy in `workFolder`,
 * because a server that runs as another account cannot read the cache.
 */
export async function compiledLibrary(library: string, workFolder: string): Promise<string> {
  const sources = sourcesOf(library);
  // A home folder may be shared by systems with different processors or versions of glibc.
  const libcPath =
    fs.readFileSync('/proc/self/maps', 'utf8').match(/\/\S+\/libc[.-]\S+/)?.[0] ?? '';
  const libcSize = fs.statSync(libcPath, { throwIfNoEntry: false })?.size;
  const inputs = JSON.stringify([
    sources,
    FLAGS,
    LIBRARIES,
    process.env['CC'],
    process.arch,
    libcSize,
  ]);
  const hash = createHash('sha256').update(inputs).digest('hex').slice(0, 24);
  const name = `${library}-${hash}.so`;
  const cached = cachedFile(name);
  const output = join(workFolder, `${library}.so`);
  if (cached) fs.copyFileSync(cached, output);
  else {
    await compile(sources, output);
    storeInCache(name, fs.readFileSync(output));
  }
  fs.chmodSync(output, 0o755);
  return output;
}
