/** Scores a stored version of a model on a labelled file, and compares it with another. */
import {
  CONFIDENCE,
  type Differences,
  differencesOf,
  resamplingAt,
  rowsAt,
  type Scores,
  scoresOf,
  scoreWarnings,
} from '../../ml/learning/index.ts';
import { usageError } from '../errors.ts';
import type { ClientIo } from '../io.ts';
import { plural, share } from '../numbers.ts';
import type { AnsweringVersion } from '../predict/instances.ts';
import { PROGRESS_INTERVAL_MS } from '../predict/progress.ts';
import type { Threshold } from '../predict/threshold.ts';
import { independenceWarnings } from './dependent-rows.ts';
import { type Importance, ImportanceSample } from './importance.ts';
import type { LeftOutCounts } from './left-out-rows.ts';
import { type CheckedRequirement, checked, checkMetric, type Requirement } from './requirements.ts';
import { type ScoredFile, type ScoreQuestion, scoreFile } from './score-file.ts';

export interface EvaluateQuestion extends ScoreQuestion {
  /** The number or CID of another version, or `base`. */
  readonly compare?: string | undefined;
  readonly importance?: boolean | undefined;
  readonly requirements?: readonly Requirement[] | undefined;
}

export interface Comparison {
  readonly version: AnsweringVersion | undefined;
  /** Number of rows that both versions have scored. */
  readonly rows: number;
  readonly differences: Differences;
}

/** These are the fields of `-o json`. */
export interface FileEvaluation extends Scores {
  readonly model: string;
  readonly version: AnsweringVersion | undefined;
  readonly file: string;
  readonly task: 'classification' | 'regression';
  readonly confidence: number;
  readonly leftOut: LeftOutCounts;
  readonly threshold?: Threshold | undefined;
  readonly comparison?: Comparison | undefined;
  readonly importance?: Importance | undefined;
  readonly requirements: readonly CheckedRequirement[];
  readonly warnings: readonly string[];
  readonly notes: readonly string[];
}

type Progress = Pick<ClientIo, 'now' | 'note'>;

/** @throws CommandError. A requirement that is not met is part of the result. */
export async function evaluateFile(
  pods: readonly string[],
  question: EvaluateQuestion,
  io: Progress,
): Promise<FileEvaluation> {
  const { model, input, options, compare, requirements = [] } = question;
  for (const requirement of requirements)
    checkMetric(requirement, model.spec.task === 'regression' ? 'regression' : 'classification');
  const sample = question.importance === true ? new ImportanceSample() : undefined;
  const scored = await scoreFile(pods, question, io, sample);
  const scores = scoresOf(scored.rows, scored.resampling);
  const results = requirements.map((requirement) => checked(requirement, scores, scored.leftOut.counts));
  const importance = await sample?.measure(scored, columnProgress(io));
  const other =
    compare === undefined
      ? undefined
      : await scoreFile(pods, { ...question, options: { ...options, version: compare } }, io);
  const comparison = other && comparisonOf(scored, other);
  const { threshold } = scored.outputs;
  return {
    model: model.metadata.name,
    version: scored.version.description.version,
    file: input.name,
    task: scored.rows.task,
    confidence: CONFIDENCE,
    leftOut: scored.leftOut.counts,
    threshold: threshold && { class: threshold.class, probability: threshold.probability },
    ...scores,
    comparison,
    importance,
    requirements: results,
    warnings: [
      ...fileWarnings(scored, scores),
      ...independenceWarnings(question, scored.resampling),
      ...scoreWarnings(scores),
    ],
    notes: [...scored.notes, ...(other === undefined ? [] : comparisonNotes(scored, other))],
  };
}

function columnProgress({ now, note }: Progress): (done: number, all: number) => void {
  let saidAt = now();
  return (done, all) => {
    if (now() - saidAt < PROGRESS_INTERVAL_MS) return;
    saidAt = now();
    note(`${done} of ${all} columns are shuffled.`);
  };
}

/** Versions of different data can know different classes and categories. So only the rows that both have scored count. */
function comparisonOf(ours: ScoredFile, theirs: ScoredFile): Comparison {
  const [ourRows, theirRows]: [number[], number[]] = [[], []];
  let their = 0;
  for (const [our, index] of ours.indexes.entries()) {
    while ((theirs.indexes[their] ?? index) < index) their++;
    if (theirs.indexes[their] !== index) continue;
    ourRows.push(our);
    theirRows.push(their);
  }
  if (ours.records !== theirs.records || ours.rows.task !== theirs.rows.task || ourRows.length === 0) {
    throw usageError(
      'The two versions cannot be compared: they do not score the same rows of the file.',
      'Evaluate each of them with --version.',
    );
  }
  const resampling = resamplingAt(ours.resampling, ourRows);
  return {
    version: theirs.version.description.version,
    rows: ourRows.length,
    differences: differencesOf(rowsAt(ours.rows, ourRows), rowsAt(theirs.rows, theirRows), resampling),
  };
}

/** What the other version reads differently, such as a category that it does not know. */
function comparisonNotes(ours: ScoredFile, theirs: ScoredFile): readonly string[] {
  const age = theirs.version.description.version?.age;
  if (age === ours.version.description.version?.age)
    return [`Version ${age} is compared with itself. Choose another one with --version or --compare.`];
  const notesOf = ({ notes, leftOut, outputs }: ScoredFile) => [...notes, ...leftOut.sentences(outputs.classes)];
  const said = new Set(notesOf(ours));
  return notesOf(theirs).flatMap((note) => (said.has(note) ? [] : `For version ${age}: ${note}`));
}

function fileWarnings({ leftOut, outputs, trainingImages }: ScoredFile, { rows, metrics }: Scores): readonly string[] {
  const warnings = [...leftOut.sentences(outputs.classes)];
  const { unknownLabel } = leftOut.counts;
  if (unknownLabel > 0 && metrics.accuracy !== undefined) {
    const accuracy = (metrics.accuracy.value * rows) / (rows + unknownLabel);
    warnings.push(`With the unknown labels as errors, the accuracy is ${share(accuracy)}.`);
  }
  if (trainingImages > 0) {
    warnings.push(
      `The scores include ${plural(trainingImages, 'image')} from a folder for training. To leave them out, give the folder with the test images.`,
    );
  }
  return warnings;
}
