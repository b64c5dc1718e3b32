/** # Browser shim for `ironfleet/harness`: only descriptions, no campaigns or commands */
import { compile } from '../../models/compile/compile.ts';

export { decode, encode } from '../../../impl/framework/messageBytes.ts';
export { isPrefix } from '../../../spec/framework/equal.ts';
export { concat } from '../../../spec/framework/sharedList.ts';

export const defineSystem = (description: Parameters<typeof compile>[0]) => ({
  description,
  compiled: compile(description),
});

export const defineMessages = <Messages>(messages: Messages): Messages => messages;
