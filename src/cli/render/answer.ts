/** Formats predictions. Pure. */

import { count, measure, plural, share } from '../../client/numbers.ts';
import { printable } from '../../client/pod/exchange.ts';
import type { Answer } from '../../client/predict/instances.ts';
import { type Column, table } from './table.ts';

interface Row {
  readonly row: number;
  readonly file: string | undefined;
  /** Empty if the row has no prediction. */
  readonly outputs: readonly number[];
}

const rowsOf = ({ predictions, rows, files }: Answer): readonly Row[] =>
  predictions.map((outputs, index) => ({
    row: rows?.[index] ?? index + 1,
    file: files?.[index],
    outputs: outputs ?? [],
  }));

const widthOf = ({ predictions }: Answer): number => predictions.find((outputs) => outputs !== null)?.length ?? 1;
const classOf = ({ classes }: Answer, label: number): string => classes?.[label] ?? String(label);

/** One line per row: the top class, its probability and the runner-up. For a single output, its value. */
export function answerText(answer: Answer): readonly string[] {
  const nameOf = (label: number | undefined): string => (label === undefined ? '-' : classOf(answer, label));
  const first: Column<Row> =
    answer.files === undefined
      ? { head: 'ROW', cell: (row) => String(row.row) }
      : { head: 'FILE', cell: (row) => printable(row.file ?? '') };
  if (widthOf(answer) === 1)
    return table([first, { head: 'VALUE', cell: (row) => measure(row.outputs[0]) }], rowsOf(answer));
  return table(
    [
      first,
      { head: 'CLASS', cell: (row) => nameOf(ranked(row.outputs)[0]?.label) },
      { head: 'PROBABILITY', cell: (row) => share(ranked(row.outputs)[0]?.value) },
      {
        head: 'NEXT',
        cell: (row) => {
          const second = ranked(row.outputs)[1];
          return second === undefined ? '-' : `${nameOf(second.label)} (${share(second.value)})`;
        },
      },
    ],
    rowsOf(answer),
  );
}

/** A header, and one line per row: its value; or its class, the probability of that, and those of all classes. */
export function answerCsv(answer: Answer): readonly string[] {
  const labels = Array.from({ length: widthOf(answer) }, (_, label) => label);
  const isValue = labels.length === 1;
  const names = isValue
    ? ['value']
    : ['class', 'probability', ...labels.map((label) => `probability_${classOf(answer, label)}`)];
  const lines = rowsOf(answer).map(({ row, file, outputs }) => {
    const [top] = ranked(outputs);
    const numbers = labels.map((label) => csvNumber(outputs[label]));
    const best = isValue ? [] : [top === undefined ? '' : csvText(classOf(answer, top.label)), csvNumber(top?.value)];
    return [file === undefined ? row : csvText(printable(file)), ...best, ...numbers].join(',');
  });
  return [[answer.files === undefined ? 'row' : 'file', ...names.map(csvText)].join(','), ...lines];
}

/** Models compute in float32, which has about seven digits. */
const csvNumber = (value: number | undefined): string =>
  value === undefined ? '' : String(Number(value.toPrecision(7)));

/**
 * Quotes a text as in RFC 4180. An apostrophe keeps spreadsheets from running a formula, also after a semicolon, at which they split lines
 * in many countries (https://owasp.org/www-community/attacks/CSV_Injection).
 */
function csvText(text: string): string {
  if (/^[-+]\d{1,20}(\.\d{1,20})?$/.test(text)) return text;
  const safe = text.replace(/(^|;)(?=["\s]*[-+=@＝＋－＠])/g, "$1'");
  return /[",;]/.test(safe) ? `"${safe.replaceAll('"', '""')}"` : safe;
}

/** The fields of `-o json`. */
export function answerFields({ isRegression, isBase: _, predictions, ...fields }: Answer): object {
  return { ...fields, predictions: isRegression ? predictions.map((outputs) => outputs?.[0] ?? null) : predictions };
}

/** How the file was read, and which weights have answered. */
export function answerNotes({
  notes = [],
  predictions,
  version,
  validator,
  isBase,
  verified,
}: Answer): readonly string[] {
  const dropped = predictions.filter((outputs) => outputs === null).length;
  const weights =
    version === undefined || 'training' in version
      ? `The weights in training on ${validator} answered, not a certified version.`
      : isBase
        ? `The pretrained model (${version.cid}) answered.`
        : `Certified version ${version.age} (${version.cid}) answered.`;
  const without = `No prediction for ${plural(dropped, 'row')} of ${count(predictions.length)}: cells are missing or unknown, and data.missing is drop.`;
  return [...notes, ...(dropped === 0 ? [] : [without]), weights, ...verifiedNotes(verified)];
}

function verifiedNotes(verified: Answer['verified']): readonly string[] {
  if (verified === undefined || verified.receipts === 0) return [];
  const { signers, files = [] } = verified;
  return [
    `Verified: signed by ${signers.join(', ')}, and this machine has computed the same answer.`,
    ...files.map((file) => `Wrote ${file}`),
  ];
}

function ranked(outputs: readonly number[]): readonly { readonly label: number; readonly value: number }[] {
  return outputs.map((value, label) => ({ label, value })).sort((a, b) => b.value - a.value);
}
