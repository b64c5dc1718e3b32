/** # Released names for the store's messages, derived from the message tables */
import { MessageReader as CurrentInput, MAX_LIST_LENGTH } from '../../impl/apps/messages.ts';
import { CONDITIONS, REPLIES, REQUESTS, type StoreRequest } from '../../impl/apps/storeMessages.ts';

export type Range = StoreRequest & { readonly type: 'range' };

const numbersOf = <Rows extends Readonly<Record<string, { readonly number: number }>>>(
  rows: Rows,
) =>
  Object.fromEntries(Object.entries(rows).map(([type, { number }]) => [type, number])) as {
    readonly [Type in keyof Rows]: Rows[Type]['number'];
  };

export const REQUEST = numbersOf(REQUESTS);
export const CONDITION = numbersOf(CONDITIONS);
export const REPLY = numbersOf(REPLIES);

export class Input extends CurrentInput {
  /** `read` returns undefined for a malformed element. */
  list<Element>(read: () => Element | undefined): Element[] {
    const length = this.i32();
    if (length < 0 || length > MAX_LIST_LENGTH) this.fail();
    const elements: Element[] = [];
    while (elements.length < length && !this.hasFailed) {
      const element = read();
      if (element === undefined) this.fail();
      else elements.push(element);
    }
    return elements;
  }
}
