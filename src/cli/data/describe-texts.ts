/** Describes a table that a pretrained model reads as texts. */

import { printable } from '../../client/pod/exchange.ts';
import { cut } from '../../lib/base/index.ts';
import { notData, type RawExamples, sampleTexts, type TableSpec } from '../../ml/data/index.ts';
import type { Io } from '../io.ts';
import { table } from '../render/table.ts';
import { type DataSummary, summarize } from './describe.ts';
import { basesFor } from './texts/bases.ts';
import { textNotes } from './texts/notes.ts';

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

/** Texts, and the encoder that is suggested for them. */
export type TextsWithBase = RawExamples & { readonly hub: string };

/** Adds the base, and the notes on how it fits. @param given the base that was chosen for another file of the Model */
export async function withBase(examples: RawExamples, io: Io, given?: string): Promise<TextsWithBase> {
  const texts = await sampleTexts(examples);
  const hub = given ?? basesFor(texts).usual.hub;
  const stepTo = (other: string): string => `set architecture.pretrained.hub to ${other}`;
  const isDefault = given === undefined;
  const notes = await textNotes({ texts, rows: examples.rows, base: { hub }, isDefault, stepTo }, io);
  return { ...examples, hub, notes: [...(examples.notes ?? []), ...notes.map(notData)] };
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
