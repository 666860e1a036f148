/** Environment variables of this process that are passed to pods: only those that any process needs on this machine. */
const INHERITED: ReadonlySet<string> = new Set([
  'PATH',
  'LANG',
  'LC_ALL',
  'TZ',
  // Library paths.
  'LD_LIBRARY_PATH',
  'DYLD_LIBRARY_PATH',
  // Additional certificates, such as those of a TLS-inspecting proxy.
  'NODE_EXTRA_CA_CERTS',
  'NODE_USE_SYSTEM_CA',
  'SSL_CERT_FILE',
  'SSL_CERT_DIR',
]);

export const inheritedEnv = (env: Readonly<Record<string, string | undefined>>): Readonly<Record<string, string>> =>
  Object.fromEntries(
    Object.entries(env).filter((entry): entry is [string, string] => INHERITED.has(entry[0]) && entry[1] !== undefined),
  );
