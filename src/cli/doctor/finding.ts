/** The result of one check of `murmur doctor`. */

/** ok; warning: works, but not as well as it could; error: must be fixed; unknown: could not be read. */
export type Level = 'ok' | 'warning' | 'error' | 'unknown';

/** With the fields of `-o json`. */
export interface Finding {
  /** What was checked: cluster, kinds, operator, ... */
  readonly check: string;
  readonly level: Level;
  readonly message: string;
  /** What to do about it. */
  readonly fix?: string;
  /** The figures of the check `gpu`. */
  readonly measured?: Readonly<
    Record<'backend' | 'device' | 'workload', string> &
      Record<'tokensPerSecond' | 'cpuTokensPerSecond' | 'relativeError', number>
  >;
}

/** Why something is not known. @param what in the plural, as kubectl names it */
export const whyUnknown = ({ unknown }: { readonly unknown: 'Forbidden' | 'NotServed' }, what: string): string =>
  unknown === 'Forbidden' ? `You may not list ${what}.` : `This cluster has no ${what}.`;

/** Creates the findings of one check. */
export const findingsOf = (check: string) => ({
  ok: (message: string): Finding => ({ check, level: 'ok', message }),
  warning: (message: string, fix: string): Finding => ({ check, level: 'warning', message, fix }),
  error: (message: string, fix: string): Finding => ({ check, level: 'error', message, fix }),
  unknown: (message: string): Finding => ({ check, level: 'unknown', message }),
});
