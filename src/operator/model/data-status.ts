import { LABELS, type ModelStatus } from '../../api/index.ts';
import type { ModelReport } from '../../network/overlay/index.ts';
import type { Model } from '../kinds.ts';
import { isPresentTraining } from './observed-training.ts';

/** What one validator says of a model's data. */
interface DataReport {
  readonly node: string;
  /** Its stake. */
  readonly weight: number;
  readonly report: Pick<ModelReport, 'notes' | 'classes' | 'data'>;
}

/** More validators than this are counted, not named. */
const MAX_NAMES = 5;
/** Control characters and those that change the direction of writing: a terminal would interpret them. */
const UNPRINTABLE = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu;

/**
 * What validators assumed when they read the shared data. Where they say different things, those with the most votes count. While no
 * validator says anything, such as during a restart, the notes stay as they are.
 */
export function dataStatus(reports: readonly DataReport[], before: ModelStatus | undefined): Pick<ModelStatus, 'data'> {
  const byNotes = new Map<string, { readonly notes: readonly string[]; readonly votes: number }>();
  for (const { weight, report } of reports) {
    if (report.notes === undefined) continue;
    const notes = report.notes.map((note) => note.replace(UNPRINTABLE, ' '));
    const key = JSON.stringify(notes);
    byNotes.set(key, { notes, votes: (byNotes.get(key)?.votes ?? 0) + weight });
  }
  const [first] = [...byNotes.values()].toSorted((a, b) => b.votes - a.votes);
  if (first === undefined) return before?.data === undefined ? {} : { data: before.data };
  return first.notes.length === 0 ? {} : { data: { notes: [...first.notes] } };
}

/** The classes that the validators with the most votes have read. They too stay as they are while no validator says anything. */
export function classesStatus(
  reports: readonly DataReport[],
  before: ModelStatus | undefined,
): Pick<ModelStatus, 'classes'> {
  // A validator of an earlier release has notes but no classes. What others once said may no longer be true of its data.
  const informed = reports.filter(({ report }) => (report.notes ?? report.classes) !== undefined);
  if (informed.length === 0) return before?.classes === undefined ? {} : { classes: before.classes };
  const votesOf = (group: readonly DataReport[]): number => group.reduce((sum, { weight }) => sum + weight, 0);
  const groups = Map.groupBy(
    informed.filter(({ report }) => report.classes !== undefined),
    ({ report: { classes } }) => `${classes?.count} ${classes?.positive}`,
  );
  const [most] = [...groups.values()].toSorted((a, b) => votesOf(b) - votesOf(a));
  const classes = most?.[0]?.report.classes;
  if (classes === undefined) return {};
  const { count, positive } = classes;
  return { classes: positive === undefined ? { count } : { count, positive: positive.replace(UNPRINTABLE, ' ') } };
}

/**
 * Says that validators have read different data, and what to do; undefined where all have read the same. Validators that have not loaded
 * the current spec yet do not count.
 */
export function differingData(model: Model, reports: readonly DataReport[]): string | undefined {
  const by = new Map<string, readonly string[]>();
  for (const { node, report } of reports) {
    if (report.data === undefined || !isPresentTraining(model, report.data.generation)) continue;
    const { digest } = report.data;
    by.set(digest, [...(by.get(digest) ?? []), node]);
  }
  const [most, ...others] = [...by.values()].toSorted((a, b) => b.length - a.length);
  if (most === undefined || others.length === 0) return undefined;
  const fewer = others.flat().toSorted();
  const shown = fewer.length > MAX_NAMES ? `${fewer.length} validators` : fewer.join(', ');
  return (
    `The data were changed: what ${shown} read is not what ${most.length} other validators read. To have all read the new data, delete ` +
    `the pods of all validators together: kubectl delete pods -l ${LABELS.network}=${model.spec.network}.`
  );
}
