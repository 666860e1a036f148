/**
 * The type of all errors and notes about data. A validator passes them on to statuses, events, logs and peers, so they must not quote
 * its rows. On the owner's terminal they should.
 *
 * A plain string is no SafeText, and `safe` takes none. So a message compiles only once its author has said where each string comes from:
 * `fromData` for what a file has, and `notData` for what the spec or the program has. Whole numbers need no mark, since they are mostly
 * rows and counts. Give one that a cell has to `fromData`.
 */
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';

declare const isSafe: unique symbol;

/** A text that has nothing of a file's content while `hideData` is in force. */
export type SafeText = string & { readonly [isSafe]: true };

/** Stands for the content of a file. */
export const HIDDEN = '[hidden]';

const IS_HIDING = 'murmuration/hides-data';

const isHiding = (): boolean => getEnvironmentData(IS_HIDING) === true;

/** Hides the content of files in this thread, and in those that it starts from now on. */
export function hideData(): Disposable {
  const before = getEnvironmentData(IS_HIDING);
  setEnvironmentData(IS_HIDING, true);
  return { [Symbol.dispose]: () => setEnvironmentData(IS_HIDING, before) };
}

/**
 * A cell, a line, the name of a file in an archive, the message of a library that has read them, or a value computed from few of them.
 * @param instead is shown where it is hidden
 */
export const fromData = (text: string | number | undefined, instead: SafeText = notData(HIDDEN)): SafeText =>
  isHiding() ? instead : notData(String(text));

/** Vouches for a text that no data file has given: a value of the spec, a name that the user gave, or words of the program. */
export const notData = (text: string): SafeText => text as SafeText;

/** Only the types of literals pass, such as `'row' | 'rows'`. A Record over any other string has no required key. */
type Checked<Part> = Part extends SafeText | number | undefined
  ? Part
  : Part extends string
    ? Record<never, never> extends Record<Part, true>
      ? 'fromData(...) or notData(...)'
      : Part
    : never;

type AllChecked<Parts> = { [At in keyof Parts]: Checked<Parts[At]> };

const textOf = (part: unknown): string =>
  typeof part === 'number' && !Number.isSafeInteger(part) ? fromData(part) : String(part);

/** The tag of a message: safe`Row ${row} of ${file} has ${fromData(cell)}.` */
export const safe = <const Parts extends readonly unknown[]>(
  words: TemplateStringsArray,
  ...parts: AllChecked<Parts>
): SafeText => notData(words.reduce((text, next, at) => `${text}${textOf(parts[at - 1])}${next}`));

/** The parts of a long message, one after the other. */
export const concat = <const Parts extends readonly unknown[]>(...parts: AllChecked<Parts>): SafeText =>
  notData(parts.map(textOf).join(''));

export const joined = (texts: readonly SafeText[], separator: ', ' | '; ' | ' ' | ' and ' = ', '): SafeText =>
  notData(texts.join(separator));

/**
 * For an error that a reader has not foreseen, which is one without a `reason`. JSON.parse quotes its input, and the system names the file. Where data are hidden, this
 * takes out the message and the cause. The class, the code and the stack stay.
 */
export function withoutData(error: unknown): unknown {
  if (!isHiding() || !(error instanceof Error) || 'reason' in error || error instanceof DOMException) return error;
  const { code } = error as { readonly code?: unknown };
  const { name, message, stack = '' } = error;
  if (message === 'Array buffer allocation failed') return error;
  const frames = stack.slice(stack.indexOf(message) + message.length);
  const place = /[^/\s(]+:\d+(?=:\d+\)?$)/m.exec(frames)?.[0] ?? 'an unknown place';
  const hidden = `${typeof code === 'string' ? code : name} at ${place}: ${HIDDEN}`;
  const kept: Error = Reflect.construct(Error, [hidden], error.constructor);
  return Object.assign(kept, { name, stack: `${name}: ${hidden}${frames}` }, typeof code === 'string' && { code });
}
