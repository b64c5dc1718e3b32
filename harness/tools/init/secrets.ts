/** # Recognises the variables that hold secrets, and makes up values in the format that the example shows */
import { createHash, generateKeyPairSync } from 'node:crypto';
import type { ExampleVariable } from './exampleEnv.ts';

const SECRET =
  /SECRET|(?:PASS(?:WORD|WD|PHRASE)?|_PWD|SALT|PEPPER|CREDENTIAL|TOKEN|KEY|ACCESS_KEY_ID|_PIN)S?(?:_(?:BASE(?:64)?|HEX|\d+))?$/;
/** Names that resemble secrets but are not, such as `SECRET_TTL` and `CACHE_KEY`. */
const SETTING =
  /EXPIR|BYPASS$|^GOOGLE_APPLICATION_CREDENTIALS$|_(?:TTL|LENGTH|PATH|FILE|DIR|NAME|HEADER|URL|PROVIDER|TYPE|ALGORITHM|REGION|ARN)$|(?:CACHE|SORT|PRIMARY|PARTITION|ROUTING|QUEUE|STORAGE)_KEY$/;
/** Flags, counts and durations, as in `BCRYPT_SALT=10`. */
const QUANTITY = /^(?:true|false|\d{1,4}|\d+ ?(?:ms|[smhdy]))$/i;
/** The prefixes by which clients recognise an API key. */
const KEY_PREFIX = /^(?:[spr]k_(?:test|live)_|sk-|whsec_|re_|SG\.|xoxb-|base64:)/;
/** The length that libraries usually require. */
const MIN_LENGTH = 32;
const MAX_LENGTH = 256;

export const isSecret = (name: string, value = ''): boolean =>
  /SECRET$/.test(name) || (SECRET.test(name) && !SETTING.test(name) && !QUANTITY.test(value));

export class Secrets {
  /** The number of values that were made up. It makes each distinct, which some validators require. */
  count = 0;
  #keyPair: { readonly publicKey: string; readonly privateKey: string } | undefined;

  valueFor(name: string, example: ExampleVariable | undefined): string {
    const { value = '', comment = '' } = example ?? {};
    const index = this.count++;
    // A PEM key begins with dashes, which are `LS0tLS1` in Base64.
    if (
      /^(?:-----|LS0tLS1)/.test(value)
      || /(?:JWT|TOKEN|RSA)\w*_(?:PRIVATE|PUBLIC)_KEY/.test(name)
    )
      return this.#pem(name, value.startsWith('LS0tLS1') || /base64/i.test(name + comment));
    const prefix = KEY_PREFIX.exec(value)?.[0] ?? '';
    const rest = value.slice(prefix.length);
    // Copy the example's encoding and length, or else use hints such as `openssl rand -hex 32` or `64 chars`.
    const hint = `${rest} ${comment}`;
    const bytes = (count: number, encoding: 'hex' | 'base64'): string =>
      prefix
      + createHash('shake256', { outputLength: Math.min(count, MAX_LENGTH) })
        .update(name)
        .digest(encoding);
    if (/^(?:[\da-f]{2}){16,}$/i.test(rest)) return bytes(rest.length / 2, 'hex');
    if (/^[\w+/]{22,}==?$/.test(rest)) return bytes(Buffer.from(rest, 'base64').length, 'base64');
    const encoding = /(?<![a-z])(?:hex|base64)/i.exec(`${name} ${hint}`)?.[0].toLowerCase();
    const size = /(?:-hex |-base64 |randomBytes\()(\d+)|(\d+)[ _-]bytes?/i.exec(hint);
    const characters = Number(/(\d{2,3})[ _-](?:hex[ _-])?char/i.exec(hint)?.[1] ?? 0);
    const count = Number(size?.[1] ?? size?.[2] ?? 0);
    if (encoding === 'hex')
      return bytes(count || Math.ceil(characters / 2) || MIN_LENGTH, encoding);
    if (encoding === 'base64') return bytes(count || MIN_LENGTH, encoding);
    const length = Math.min(Math.max(characters, MIN_LENGTH), MAX_LENGTH);
    const text = 'made-up-for-the-simulation-';
    return prefix + text + String(index).padStart(length - text.length, '0');
  }

  #pem(name: string, isBase64: boolean): string {
    this.#keyPair ??= generateKeyPairSync('rsa', {
      modulusLength: 2_048,
      publicKeyEncoding: { type: 'spki', format: 'pem' },
      privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
    });
    const pem = name.includes('PUBLIC') ? this.#keyPair.publicKey : this.#keyPair.privateKey;
    return isBase64 ? Buffer.from(pem).toString('base64') : pem;
  }
}
