/** Repeats the flags that selected cluster and namespace, for commands that are printed as advice. Pure. */
import type { ClusterFlags } from '../cli/flags.ts';

/** `-n vision --context prod`. kubectl takes the same flags. */
export const whereText = ({ kubeconfig, context }: ClusterFlags, namespace: string): string =>
  ['-n', quoted(namespace), ...given('--kubeconfig', kubeconfig), ...given('--context', context)].join(' ');

/** A flag with its value, or nothing if it was not given. */
export const given = (flag: string, value: string | undefined): readonly string[] =>
  value === undefined ? [] : [flag, quoted(value)];

/** Quotes a word for a shell where needed. */
export const quoted = (word: string): string =>
  /^[\w@%+=:,./~-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;
