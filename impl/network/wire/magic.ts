/** # The bytes with which the transport's own frames begin, so that no message may */
export const MAGIC_TEXTS = { hello: 'Greeting', signal: 'Signal:', relay: 'Relayed:' } as const;
