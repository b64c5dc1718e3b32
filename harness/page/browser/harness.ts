/** # Browser shim for `ironfleet/harness`: only descriptions, no campaigns or commands */
export { decode, encode } from '../../../impl/framework/messageBytes.ts';

export const defineSystem = <Description>(description: Description) => ({ description });

export const defineMessages = <Messages>(messages: Messages): Messages => messages;
