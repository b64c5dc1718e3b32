/** # Which packages a call comes from */

/** The package of a frame, also in the layouts of pnpm and Yarn. Only the simulator's own frames have URLs. */
const PACKAGE = /^(?!.*file:\/\/)\s+at .*\/node_modules\/((?:@[^/]+\/)?[^/]+)\//;

/** Returns the packages between the innermost call and the user's own code, innermost first. */
function packagesOf(error: Error): readonly string[] {
  const frames = String(error.stack)
    .split('\n')
    .filter((line) => /^\s+at .*\/.*:\d+:\d+/.test(line) && !/[( ](?:node:|file:\/\/)/.test(line));
  const names = frames.map((frame) => PACKAGE.exec(frame)?.[1]);
  const own = names.indexOf(undefined);
  return [...new Set(own < 0 ? names : names.slice(0, own))] as string[];
}

/** The refusal of something that cannot be simulated: what it is, in which package, and the way out. */
export function unsupportedMessage(what: string): string {
  const packages = packagesOf(new Error());
  const [inner, outer] = [packages[0], packages.at(-1)];
  if (outer === undefined)
    return `It uses ${what}. Turn that off in the test, or name a stand-in for the module under \`replace\`.`;
  const caller = outer === inner ? '' : `, which ${outer} uses`;
  const way = `Turn that off in the test, or name a stand-in: \`replace: { '${outer}': './fake.ts' }\`.`;
  return `It uses ${what}, in the package ${inner}${caller}. ${way}`;
}
