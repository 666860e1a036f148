/** Redacts secrets from text and objects, for files that are shared. Pure. */
import { createHash } from 'node:crypto';

export const REMOVED = '(removed)';

/** Names of settings whose values are secret. `secretName` and the like only say where a secret is. */
const secretNames =
  'pass(?:word|wd|phrase)?|pwd|secret|token|credentials?|authorization|api[-_]?key|access[-_]?key|(?:private|secret|client|stake|identity)[-_.]?key';

type Rule = readonly [pattern: RegExp, by: string | ((found: string, ...groups: string[]) => string)];

/**
 * In this order: later rules see what earlier ones have left. A rule whose last group is optional also matches harmless text, and keeps
 * it. Failing instead would scan that text again from each later position, which takes quadratic time.
 */
const rules: readonly Rule[] = [
  [/-----BEGIN [^-]{0,64}PRIVATE KEY[^-]{0,64}-----[\s\S]*?(?:-----END [^-]{0,160}-----|$)/g, REMOVED],
  // User and password in a URL. The second form matches a password with a slash, but not a port.
  [/(\w:\/\/)[^\s/@"'\\]*@/g, `$1${REMOVED}@`],
  [/(\w:\/\/)[^\s/:@"']+:(?!\d+\/)[^\s@"']*(@)?/g, (found, scheme, at) => (at ? `${scheme}${REMOVED}@` : found)],
  // The query of a presigned URL contains credentials.
  [/(\w:\/\/[^\s"'?\\]+)(\?[^\s"'\\]+)?/g, (found, address, query) => (query ? `${address}?${REMOVED}` : found)],
  [/\b(Bearer|Basic)\s+[\w.~+/=-]{6,}/gi, `$1 ${REMOVED}`],
  [/\beyJ[\w-]{8,}(\.[\w-]+(?:\.[\w-]*)?)?/g, (found, claims) => (claims ? REMOVED : found)],
  // name="value", also within a string that has escaped quotes, then name=value and --name value.
  [
    new RegExp(
      `(\\b(?:\\w*_)?(?:${secretNames})(?:\\\\*["'])?\\s*[:=]\\s*(\\\\{0,31}["']))(?:\\\\[^]?|[^\\\\])*?(?=\\2|$)`,
      'gi',
    ),
    `$1${REMOVED}`,
  ],
  [
    new RegExp(`(\\b(?:\\w*_)?(?:${secretNames})\\s*[:=]\\s*)(?!\\(removed|\\\\*["'])[^\\s"',;&}\\\\]+`, 'gi'),
    `$1${REMOVED}`,
  ],
  [new RegExp(`(--(?:\\w+-)*(?:\\w*[_.])?(?:${secretNames})\\s+)(?!\\(removed)[^\\s"']+`, 'gi'), `$1${REMOVED}`],
  // Keys as libp2p writes them, and 32 bytes in base64.
  [/\bCA[A-Z]S[A-Za-z0-9+/]{40,}={0,2}/g, REMOVED],
  [/(?<![A-Za-z0-9+/=])[A-Za-z0-9+/]{43}=(?!=)/g, REMOVED],
  // 32 or 64 bytes in hex can be a key. Their hash still shows where the same value occurs. Digests of images stay.
  [/(?<![0-9a-f:])(?:0x)?(?:[0-9a-f]{64}|[0-9a-f]{128})(?![0-9a-f])/gi, (hex) => `(hex ${nameOf(hex)})`],
];

const nameOf = (hex: string): string =>
  createHash('sha256').update(hex.toLowerCase().replace(/^0x/, '')).digest('hex').slice(0, 12);

/** The text without passwords, tokens and keys. */
export const redactText = (text: string): string =>
  rules.reduce(
    (left, [pattern, by]) => (typeof by === 'string' ? left.replace(pattern, by) : left.replace(pattern, by)),
    text,
  );

/** Environment variables of validators and operators whose values say how they run. */
const plainVariables: ReadonlySet<string> = new Set([
  ...['NODE_OPTIONS', 'NODE_ENV', 'LOG_LEVEL', 'CUDA_VISIBLE_DEVICES', 'NVIDIA_VISIBLE_DEVICES'],
  ...['MURMURATION_BACKEND', 'MURMURATION_IMAGE', 'MURMURATION_LISTEN_HEIGHTS', 'STAKE_PUBLIC_KEY'],
]);
/** Fields that are long and say nothing, or repeat the object as its author wrote it. */
const dropped: ReadonlySet<string> = new Set(['managedFields', 'kubectl.kubernetes.io/last-applied-configuration']);
const secretField = new RegExp(`^(?:\\w+[-_.])?(?:${secretNames})$|(?:Password|Token|Secret|PrivateKey)$`, 'i');

/** An object of the cluster without secrets: see {@link redactText}, and values of environment variables are removed. */
export function redactObject(value: unknown): unknown {
  if (typeof value === 'string') return redactText(value);
  if (Array.isArray(value)) return redactList(value);
  if (typeof value !== 'object' || value === null) return value;
  const fields = Object.entries(value).filter(([name]) => !dropped.has(name));
  const { name: variable } = value as { readonly name?: unknown };
  const isVariable = typeof variable === 'string' && 'value' in value;
  const isPlain = isVariable && plainVariables.has(variable);
  return Object.fromEntries(
    fields.map(([name, field]) => {
      if (isVariable && name === 'value') return [name, isPlain ? field : REMOVED];
      // Providers of RPC endpoints put their API keys into the path.
      if (name === 'rpc' && typeof field === 'string') return [name, URL.parse(field)?.origin ?? REMOVED];
      return [name, typeof field === 'string' && secretField.test(name) ? REMOVED : redactObject(field)];
    }),
  );
}

/** Arguments of programs can be `--password`, `value`. */
const redactList = (list: readonly unknown[]): readonly unknown[] =>
  list.map((item, index) => {
    const before = list[index - 1];
    const isSecret = typeof item === 'string' && typeof before === 'string' && secretFlag.test(before);
    return isSecret ? REMOVED : redactObject(item);
  });
const secretFlag = new RegExp(`^--?(?:\\w+-)*(?:\\w*[_.])?(?:${secretNames})$`, 'i');
