/** True if a connection that starts with these bytes uses TLS. */
export const isTls = (bytes: Buffer): boolean => bytes[0] === 0x16 && bytes[1] === 0x03;
