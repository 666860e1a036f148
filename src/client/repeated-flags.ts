/** Words of the commands that messages give as advice. Pure. */
import { quoted } from '../lib/base/index.ts';

export { quoted };

/** A flag with its value, or nothing if it was not given. */
export const given = (flag: string, value: string | undefined): readonly string[] =>
  value === undefined ? [] : [flag, quoted(value)];
