/** # Any message of a store, drawn from the tables of its specification */
import fc from 'fast-check';
import {
  BATCHED,
  BATCHED_REPLIES,
  CHANGES,
  CONDITIONS,
  type Kinds,
  MANAGEMENT,
  type MessageOf,
  type Messages,
  OPERATION_REPLIES,
  OPERATIONS,
  REPLIES,
  REQUESTS,
  RIGHTS,
  USER_REQUESTS,
  USERS,
  WATCHED,
} from '../../../spec/apps/storeMessages.ts';

type Drawn = { readonly [Kind in keyof Kinds]: fc.Arbitrary<Kinds[Kind]> };

/** Requests and replies with these fields, and with lists of at most `longest` elements. */
export function storeMessages(
  fields: Pick<Drawn, 'key' | 'value' | 'integer' | 'count' | 'yesOrNo'> & Partial<Drawn>,
  longest: number,
) {
  const list = <Element>(element: fc.Arbitrary<Element>) =>
    fc.array(element, { maxLength: longest });
  const drawn = { natural: fc.nat(3), ...fields };
  // Each kind is made of those before it.
  const of = <Table extends Messages>(table: Table) => oneOf(table, drawn);
  drawn.conditions = list(of(CONDITIONS));
  drawn.operations = list(of(OPERATIONS));
  drawn.entries = list(fc.tuple(fields.key, fields.value));
  drawn.reply = of(OPERATION_REPLIES);
  drawn.replies = list(drawn.reply);
  drawn.watched = fc.array(of(WATCHED), { maxLength: 2 });
  drawn.batch = list(of(BATCHED));
  drawn.batchReplies = list(of(BATCHED_REPLIES));
  drawn.request = of(USER_REQUESTS);
  drawn.changes = list(of(CHANGES));
  drawn.rights = list(of(RIGHTS));
  drawn.user = of(USERS);
  drawn.users = list(drawn.user);
  return { request: of(REQUESTS), reply: of(REPLIES), management: of(MANAGEMENT) };
}

function oneOf<Table extends Messages>(
  table: Table,
  drawn: Partial<Drawn>,
): fc.Arbitrary<MessageOf<Table>> {
  const messages = Object.entries(table).map(([type, { fields }]) => {
    const contents = Object.entries(fields).map(([name, kind]) => [name, drawn[kind]] as const);
    return fc.record({ type: fc.constant(type), ...Object.fromEntries(contents) });
  });
  return fc.oneof(...messages) as fc.Arbitrary<MessageOf<Table>>;
}
