/** # zod, which the build turns from 95 modules into one; see `harness/dev/build/writeBundles.ts` */
export { z } from 'zod';
