/** As `hostOf`, but nothing for a host that is not written in ASCII. */
export function asciiHostOf(url: string): string | undefined;
/**
 * The host of an `http` or `https` link with its port, the address of `mailto`, or the number of `tel`. Nothing for any
 * other link, which must not be opened. A host in another script is given as Punycode, so that it cannot imitate one.
 * @param {string} url
 * @returns {string | undefined}
 */
export function hostOf(url: string): string | undefined;
