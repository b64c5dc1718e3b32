/**
 * # Running the build on Windows, under Wine
 *
 * `.ci/platforms.sh` prepares the prefix. Projects are on C:, because on Z: a program would find Linux's /proc and /dev.
 */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { ROOT } from './pages.ts';
import { ServerProcess } from './serverProcess.ts';

export const WINE_PREFIX = process.env['TEST_WINEPREFIX'] ?? '';

/**
 * Wine cannot inspect a descriptor that Linux has opened, so this parent gives the program pipes of Windows. It also
 * types the contents of the file `typed`. The program dies with its parent.
 */
const LAUNCHER = `const fs = require('node:fs');
  const [, , _linuxNode, ...args] = process.argv;
  Object.defineProperty(process, 'stderr', { value: undefined }); // Closing any socket would open it.
  process.env.TEMP = process.env.MACHINE_TEMP;
  const child = require('node:child_process').spawn(process.execPath, args);
  child.stdout.on('data', (bytes) => fs.writeFileSync(1, bytes));
  child.stderr.on('data', (bytes) => fs.writeFileSync(2, bytes));
  child.on('close', (code) => process.exit(code));
  setInterval(() => {
    if (!fs.statSync('typed', { throwIfNoEntry: false })?.size) return;
    child.stdin.write(fs.readFileSync('typed'));
    fs.rmSync('typed');
  }, 200);`;

/** Creates a project that has this package installed, and returns its path on Linux. */
export function windowsProject(): string {
  const project = mkdtempSync(join(WINE_PREFIX, 'drive_c', 'My Project #é '));
  mkdirSync(join(project, 'node_modules'));
  symlinkSync(ROOT, join(project, 'node_modules', 'ironfleet'));
  writeFileSync(join(project, 'package.json'), '{ "type": "module" }');
  writeFileSync(join(project, 'launcher.cjs'), LAUNCHER);
  return project;
}

/** All machines have the same name and share C:. Each has its own processes, pipes and temporary folder. */
export class WindowsMachine {
  readonly #env: NodeJS.ProcessEnv;
  readonly #project: string;

  constructor(project: string) {
    this.#project = project;
    const prefix = mkdtempSync(join(WINE_PREFIX, 'machine-'));
    for (const name of ['drive_c', 'dosdevices'])
      symlinkSync(join(WINE_PREFIX, name), join(prefix, name));
    for (const name of ['system.reg', 'user.reg', 'userdef.reg', '.update-timestamp'])
      cpSync(join(WINE_PREFIX, name), join(prefix, name));
    this.#env = {
      WINEPREFIX: prefix,
      WINEDEBUG: '-all',
      LC_ALL: 'C.UTF-8',
      MACHINE_TEMP: `C:\\${basename(mkdtempSync(join(WINE_PREFIX, 'drive_c', 'Temp')))}`,
    };
    // Otherwise the first program would start Wine's services, which would keep its output open.
    this.#run('wineserver', '--persistent=60');
    this.#run('wine', 'cmd', '/c', 'exit');
  }

  node(...args: readonly string[]): ServerProcess {
    const wine = ['env', '-C', this.#project, 'wine', 'C:\\node\\node.exe', 'launcher.cjs'];
    return new ServerProcess(args, this.#env, wine);
  }

  ironfleet(...args: readonly string[]): ServerProcess {
    return this.node('node_modules\\ironfleet\\dist\\harness\\cli.js', ...args);
  }

  /** Types a line into the one program that is running. */
  type(line: string): void {
    writeFileSync(join(this.#project, 'typed'), `${line}\r\n`);
  }

  shutDown(): void {
    this.#run('wineserver', '--kill');
  }

  #run(command: string, ...args: readonly string[]): void {
    spawnSync(command, args, { env: { ...process.env, ...this.#env }, stdio: 'ignore' });
  }
}
