/** Describes a table that a pretrained model reads as texts. */

import { printable } from '../../client/pod/exchange.ts';
import { cut } from '../../lib/base/index.ts';
import type { RawExamples, TableSpec } from '../../ml/data/index.ts';
import { table } from '../render/table.ts';
import { type DataSummary, summarize } from './describe.ts';

const SHOWN_LENGTH = 200;

export interface TextSummary extends Pick<DataSummary, 'rows' | 'columns' | 'label' | 'labels' | 'warnings'> {
  /** The beginnings of the first texts. */
  readonly texts: readonly string[];
}

export async function summarizeTexts(examples: RawExamples, spec: TableSpec): Promise<TextSummary> {
  const { rows, label, labels } = summarize(examples.digests, spec);
  const texts: string[] = [];
  for (const row of labels.keys()) texts.push(cut(String(await examples.read(row)), SHOWN_LENGTH));
  const columns = (spec.text ?? []).map((name) => ({ name, kind: 'text' }));
  return { rows, columns, label, texts, labels, warnings: examples.notes ?? [] };
}

/** The first rows, as a table. */
export const textRows = ({ texts, labels, label }: TextSummary): readonly string[] =>
  table(
    [
      { head: 'TEXT', cell: (row) => cut(printable(texts[row] ?? ''), 72) },
      {
        head: label.range === undefined ? 'CLASS' : 'LABEL',
        cell: (row) => printable(label.classes[labels[row] ?? 0] ?? String(labels[row])),
      },
    ],
    [...texts.keys()].slice(0, 5),
  );
