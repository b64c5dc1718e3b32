/** # Browser shim for `ironfleet/harness`: only the description, no campaigns or commands */
export const defineSystem = <Description>(description: Description) => ({ description });
