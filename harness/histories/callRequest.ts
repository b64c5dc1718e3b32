/** # A call to a register or a counter. Keys and values are normalised EDN. */

export interface CallRequest {
  readonly f: 'read' | 'write' | 'cas' | 'append' | 'add';
  /** Identifies the register or counter, if there are several. */
  readonly key?: string | undefined;
  /** The value to write, append or add. For a compare-and-set, the expected value and the new one. */
  readonly values: readonly string[];
  /** The version that the call read or wrote, if its reply has one. */
  readonly version?: number | undefined;
}
