/** # Finds the packages that an unsupported call comes from */
import { withSlashes } from '../../../../impl/support/slashes.ts';

/**
 * Captures the package name in a stack frame, including pnpm and Yarn layouts. Only the simulator's frames have URLs.
 */
const PACKAGE = /^(?!.*file:\/\/)\s+at .*\/node_modules\/((?:@[^/]+\/)?[^/]+)\//;

/** Returns the packages between the innermost call and the user's own code, innermost first. */
function packagesOf(error: Error): readonly string[] {
  const frames = withSlashes(String(error.stack))
    .split('\n')
    .filter((line) => /^\s+at .*\/.*:\d+:\d+/.test(line) && !/[( ](?:node:|file:\/\/)/.test(line));
  const names = frames.map((frame) => PACKAGE.exec(frame)?.[1]);
  const userFrameIndex = names.indexOf(undefined);
  return [...new Set(userFrameIndex < 0 ? names : names.slice(0, userFrameIndex))] as string[];
}

/** A program without its framework would not be the same program. */
const FRAMEWORK =
  /^(?:next|nuxt|fastify|express|koa|hono|sails|egg|@(?:nestjs|adonisjs|hapi|feathersjs|loopback|strapi|sveltejs|remix-run)\/.*)$/;

/** Formats the message for a feature that cannot be simulated, with the package that uses it and a workaround. */
export function unsupportedMessage(feature: string): string {
  const packages = packagesOf(new Error());
  const inner = packages[0];
  const outer = packages.at(-1);
  if (inner === undefined)
    return `It uses ${feature}. Turn that off in the test, or name a stand-in for the module under \`replace\`.`;
  const caller = outer === inner ? '' : `, which ${outer} uses`;
  const advice = FRAMEWORK.test(inner)
    ? 'Turn that off in the test, for example with a variable in `env`.'
    : `Turn that off in the test, or name a stand-in: \`replace: { '${inner}': './fake.ts' }\`.`;
  return `It uses ${feature}, in the package ${inner}${caller}. ${advice}`;
}
