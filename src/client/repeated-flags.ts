/** Words of the commands that messages give as advice. Pure. */

/** A flag with its value, or nothing if it was not given. */
export const given = (flag: string, value: string | undefined): readonly string[] =>
  value === undefined ? [] : [flag, quoted(value)];

/** Quotes a word for a shell where needed. */
export const quoted = (word: string): string =>
  /^[\w@%+=:,./~-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;
