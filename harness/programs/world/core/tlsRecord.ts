/** # Recognises the start of TLS */

/** True if a connection that starts with these bytes uses TLS. */
export const isTls = (bytes: Buffer): boolean => bytes[0] === 0x16 && bytes[1] === 0x03;

/** In hexadecimal: the header of a handshake record, then the type, length and version of a ClientHello or ServerHello. */
const HELLO = /^16030[1-3].{4}0[12]00.{4}0303/;
const HELLO_BYTES = 11;

/** True if TLS begins within a connection, as after STARTTLS. It checks more bytes, since they may be any data. */
export const isTlsHello = (bytes: Buffer): boolean =>
  isTls(bytes) && HELLO.test(bytes.toString('hex', 0, HELLO_BYTES));
