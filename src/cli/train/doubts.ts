/** The warnings at the end of `train`, each with what to do about it. Pure. */
import type { ClassFigures, Model, ModelEvaluation } from '../../api/index.ts';
import { quoted } from '../../client/repeated-flags.ts';
import type { FileInspection } from './inspect.ts';

const NEARLY_PERFECT = 0.99;
/** More test rows are advised so that the rarest class has about this many. */
const WANTED_CLASS_ROWS = 20;
const MORE_INPUTS = 'The model needs more rows, or inputs that say more.';

export interface DoubtOptions {
  readonly model: Pick<Model, 'metadata' | 'spec'>;
  readonly found: Pick<FileInspection, 'kind' | 'rows' | 'classes' | 'classRows'>;
  /** Completes the words of a command. */
  readonly command: (words: string) => string;
}

/** Warns of a result that is too poor, too good, or rests on too few rows. */
export function doubtsOf(evaluation: ModelEvaluation, options: DoubtOptions): readonly string[] {
  const { metrics, baseline, warnings = [] } = evaluation;
  const isNoBetter = (metrics.loss ?? 0) >= (baseline.metrics.loss ?? Number.POSITIVE_INFINITY);
  const isNearlyPerfect = (metrics.balancedAccuracy ?? metrics.r2 ?? 0) >= NEARLY_PERFECT;
  // A class that is never predicted explains why the model is no better, and has its own advice.
  const isExplained = isNoBetter || warnings.some(({ reason }) => reason === 'ClassNeverPredicted');
  const doubts = warnings
    .filter(({ reason }) => reason !== 'NotClearlyBetter' || !isExplained)
    .map(({ reason, message }) => [message, ...adviceFor(reason, evaluation, options)].join(' '));
  if (isNoBetter) doubts.push(`The loss is no lower than that of the baseline. ${MORE_INPUTS}`);
  else if (isNearlyPerfect && options.found.kind === 'table')
    doubts.push(
      'This is nearly perfect. If some columns are not known when you predict, train another Model with --ignore.',
    );
  return doubts;
}

/** Whole sentences. There are none for a reason of a later release. */
function adviceFor(reason: string, evaluation: ModelEvaluation, options: DoubtOptions): readonly string[] {
  const { classes = [], rows } = evaluation;
  const [weakest] = classes;
  if (reason === 'NotClearlyBetter') return [MORE_INPUTS];
  if (reason === 'ClassNeverPredicted' && weakest !== undefined) return missedClassAdvice(weakest, rows, options);
  if (reason === 'TooFewClassRows') return rareClassAdvice(classes, rows, options);
  return [];
}

function missedClassAdvice(missed: ClassFigures, testRows: number, { model, found }: DoubtOptions): readonly string[] {
  if (model.spec.learning.classWeights !== undefined)
    return [
      'The Model has class weights already. It needs a higher weight or more rows of such a class, or inputs that say more.',
    ];
  // At the share of a class, a threshold chooses it whenever the inputs make it more likely than it is anyway.
  const threshold = `${missed.name}=${Number(shareOf(missed, testRows, found).toPrecision(2))}`;
  return [
    'To make rare classes count more, train again with --class-weights balanced and another --name.',
    `Or give predict and evaluate --threshold ${quoted(threshold)}`,
  ];
}

/** The share of a class in the file, if more rows were counted there. Among the held-out rows, a rare class can have twice its share by chance. */
function shareOf({ name, rows }: ClassFigures, testRows: number, found: DoubtOptions['found']): number {
  const { classes, classRows = [] } = found;
  const counted = classRows.reduce((sum, count) => sum + count, 0);
  const ofClass = classRows[classes.indexOf(name)] ?? 0;
  return counted > testRows && ofClass > 0 ? ofClass / counted : rows / testRows;
}

function rareClassAdvice(
  classes: readonly ClassFigures[],
  testRows: number,
  { model, found, command }: DoubtOptions,
): readonly string[] {
  const fewest = Math.max(1, Math.min(...classes.map(({ rows }) => rows)));
  // --test-rows may be half of the rows.
  const wanted = Math.min(Math.ceil((testRows * WANTED_CLASS_ROWS) / fewest), Math.floor(found.rows / 2));
  const canHoldOutMore = model.spec.data?.split.given !== true && wanted >= 2 * testRows;
  return [
    ...(canHoldOutMore ? [`To hold out more, train again with --test-rows ${wanted} and another --name.`] : []),
    `To measure on further labelled rows: ${command(`evaluate ${model.metadata.name} NEW_FILE`)}`,
  ];
}
