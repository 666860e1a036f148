/** Lists of one length in JSON Lines and Parquet become the columns `tags[0]`, `tags[1]` and so on. As labels, they are several. Pure. */
import { DataError } from '../errors.ts';
import { notData, safe } from '../safe-text.ts';
import { SEVERAL_LABELS_ADVICE } from '../several-labels.ts';
import type { CellTable } from '../text/cell-table.ts';
import { indexOfColumn } from '../text/column-names.ts';
import type { Layout } from '../text/layout.ts';

const hasSeveralItems = (names: readonly string[], list: string): boolean => indexOfColumn(names, `${list}[1]`) >= 0;

/** @throws DataError if `data.label` names such a list */
export function checkListLabel({ name, hasNames, head }: CellTable, label: string | undefined): void {
  const names = hasNames ? (head[0]?.cells ?? []) : [];
  if (label === undefined || indexOfColumn(names, label) >= 0 || !hasSeveralItems(names, label)) return;
  throw new DataError(
    'DataMalformed',
    safe`Column ${notData(label)} of ${name} has lists, so rows have several labels. ${SEVERAL_LABELS_ADVICE}`,
  );
}

/** A note if the label is one item of such a list. */
export function listLabelNotes({ names = [], labelAt }: Layout): readonly string[] {
  const [item, list] = /^(.*)\[\d+\]$/.exec(names[labelAt] ?? '') ?? [];
  if (list === undefined || !hasSeveralItems(names, list)) return [];
  return [`Rows have several labels in the lists of ${list}, and only ${item} is predicted. ${SEVERAL_LABELS_ADVICE}`];
}
