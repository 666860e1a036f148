/** Formats the cells of CSV files that people open in spreadsheets. Pure. */

/** Models compute in float32, which has about seven digits. */
export const csvNumber = (value: number | undefined): string =>
  value === undefined ? '' : String(Number(value.toPrecision(7)));

/** A number with a sign, such as -1.5, -1,5 or -1e-7. It looks like a formula, but is harmless. */
const SIGNED_NUMBER = /^[-+][.,]?\d[\d.,]{0,40}(e[-+]?\d{1,3})?$/i;
/** Where a spreadsheet may start a cell, if a formula follows. In many countries it splits lines at semicolons, and ignores our quotes. */
const BEFORE_FORMULA = /(^|[;\r\n])(?=[["\s]--[\r\n]]*[\-+=@＝＋－＠])/gv;
/** Tabs and line ends are allowed in quotes. The others could move the cursor of a terminal. */
const CONTROL_CHARACTER = /[\p{Cc}--[\t\r\n]]/gv;

/**
 * Quotes a text as in RFC 4180. An apostrophe keeps spreadsheets from running a formula
 * (https://owasp.org/www-community/attacks/CSV_Injection).
 */
export function csvText(text: string): string {
  const safe = SIGNED_NUMBER.test(text) ? text : text.replace(CONTROL_CHARACTER, ' ').replace(BEFORE_FORMULA, "$1'");
  return /[",;\t\r\n]/.test(safe) ? `"${safe.replaceAll('"', '""')}"` : safe;
}
