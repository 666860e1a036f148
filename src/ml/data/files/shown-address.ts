/** A URL without user name, password, query and fragment, which may be secret. For messages. */
export function redactedUrl(url: string): string {
  const parsed = URL.parse(url);
  return parsed === null ? 'the address' : `${parsed.protocol}//${parsed.host}${parsed.pathname}`;
}
