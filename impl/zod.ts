/** # zod, which the build turns from 95 modules into one; see `harness/released/writeBundles.ts` */
export { z } from 'zod';
