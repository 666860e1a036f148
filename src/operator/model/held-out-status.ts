import { gravestLeak, type HeldOutReport, type Leak, type ModelStatus, REASONS } from '../../api/index.ts';
import { defined } from '../../lib/base/index.ts';
import { type DesiredCondition, falseCondition, trueCondition, unknownCondition } from '../reconcile/conditions.ts';
import type { RecentReport, Reported } from './world.ts';

const NEW_MODEL = 'Measure it on new rows, or create the Model again.';

const CAUSES: Readonly<Record<Leak, string>> = {
  SplitChanged:
    'rows that it was trained on may be held out now. The data or data.split changed under weights of release 0.3.0 or earlier, ' +
    `data.split has another group, time or given, or too few of the rows that it never saw are left. ${NEW_MODEL}`,
  RepeatedRows:
    'training rows repeat held-out rows, or are pieces of the same text. The data have too few different rows to keep them apart, ' +
    'or were split by release 0.3.0 or earlier. Measure it on new rows, or create the Model again with more different rows.',
  ColumnsChanged: `the columns have changed, so the rows that it was trained on cannot be recognized. ${NEW_MODEL}`,
  TestFileChanged: `the test or validation files have changed, and their new rows may have been among earlier training rows. ${NEW_MODEL}`,
  StartModel:
    'the existing adapter or the model of architecture.from may have been trained on the held-out rows. Measure it on new rows.',
  OtherRows: `the data have changed, and new held-out rows may have been among the rows of validators or users. ${NEW_MODEL}`,
  NoRecord:
    'a validator has no record of the rows that the weights were trained on, since it is new or has lost its volume. This matters ' +
    'only if an earlier export of its rows was trained on. Then measure the model on new rows.',
  EarlierRelease:
    'release 0.3.0 or earlier has trained it, and kept no record of the rows. This matters only if the data or data.split were ' +
    'changed under that release. Then create the Model again.',
};

const heldOutIn = (reports: readonly RecentReport[]): readonly HeldOutReport[] =>
  reports.flatMap(({ report }) => report.heldOut ?? []);

const fewest = (all: readonly HeldOutReport[]): NonNullable<ModelStatus['heldOut']> => ({
  testRows: Math.min(...all.map(({ testRows }) => testRows)),
  validationRows: Math.min(...all.map(({ validationRows }) => validationRows)),
});

/** Own files can have different columns. The choice must not depend on the order of the reports. */
const firstOf = (all: readonly HeldOutReport[], field: 'group' | 'time' | 'repeated'): string | undefined =>
  all.flatMap((one) => one[field] ?? []).sort()[0];

const repeatedText = (column: string): string =>
  `Its metrics are too good for new patients or the like: rows with the same ${column} resemble each other, and are among both training ` +
  'and held-out rows. Create the Model again with data.split.findGroups: true. With learning.privacy, keep one row of each instead. ' +
  `If ${column} is a category whose values new rows have too, add it to data.keep.`;

/** The numbers of held-out rows. They stay while no validator reports any. */
export function heldOutStatus(
  reports: readonly RecentReport[],
  before: ModelStatus | undefined,
): Pick<ModelStatus, 'heldOut'> {
  const all = heldOutIn(reports);
  const columns = defined({ group: firstOf(all, 'group'), time: firstOf(all, 'time') });
  const heldOut = all.length === 0 ? before?.heldOut : { ...fewest(all), ...columns };
  return heldOut === undefined ? {} : { heldOut };
}

/**
 * Whether the held-out rows were never trained on; undefined while nobody says. Validators merge their weights, so one that has
 * seen such rows is enough.
 */
export function heldOutCondition(
  { learners }: Pick<Reported, 'learners'>,
  reports: readonly RecentReport[],
): DesiredCondition | undefined {
  const isEarlier = (name: string): boolean =>
    learners.some(({ node, received }) => node === name && received?.report.splits === undefined);
  const all = heldOutIn(reports);
  const isUnrecorded =
    all.length === 0 && reports.some(({ node, report }) => report.notes !== undefined && isEarlier(node));
  const leak = isUnrecorded ? REASONS.EarlierRelease : gravestLeak(all.map((one) => one.leak));
  if (leak === undefined && all.length === 0) return undefined;
  const kept = keptSplit(all);
  const isCertain = leak === 'SplitChanged' || leak === 'RepeatedRows';
  const repeated = firstOf(all, 'repeated');
  if (repeated !== undefined && !isCertain)
    return falseCondition('HeldOut', REASONS.RepeatedGroups, repeatedText(repeated));
  if (leak !== undefined) {
    const condition = isCertain ? falseCondition : unknownCondition;
    return condition('HeldOut', REASONS[leak], [`Its metrics may be too good: ${CAUSES[leak]}`, ...kept].join(' '));
  }
  return kept.length === 0
    ? trueCondition('HeldOut', REASONS.NeverTrainedOn, 'No test row or validation row was ever trained on.')
    : trueCondition('HeldOut', REASONS.SplitKept, `${kept.join(' ')} For a new split, create the Model again.`);
}

/** Where the split is not what the spec asks for. */
function keptSplit(all: readonly HeldOutReport[]): readonly string[] {
  const sentences: string[] = [];
  const short = all.filter(({ isShort }) => isShort);
  if (short.length > 0) {
    const { testRows, validationRows } = fewest(short);
    sentences.push(
      `Only ${testRows} test rows and ${validationRows} validation rows are held out, since the others may have been trained on.`,
    );
  }
  const [seed] = all.flatMap(({ keptSeed }) => keptSeed ?? []);
  if (seed !== undefined)
    sentences.push(`The seed stays ${seed}, since the new data.split.seed would hold out rows that were trained on.`);
  return sentences;
}
