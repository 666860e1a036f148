import { withConnection } from '../../client/cluster/connection.ts';
import { failed } from '../../client/errors.ts';
import { evaluateFile } from '../../client/evaluate/evaluate.ts';
import { readRequirement } from '../../client/evaluate/requirements.ts';
import { checkVersionFlag } from '../../client/predict/describe.ts';
import { type InputFile, openInput } from '../../client/predict/input-file.ts';
import type { PredictOptions } from '../../client/predict/predict.ts';
import { findServed, type InferenceOptions } from '../../client/predict/servers.ts';
import { readThreshold } from '../../client/predict/threshold.ts';
import type { OutputFlags } from '../flags.ts';
import type { Io } from '../io.ts';
import { evaluationText, requirementText } from '../render/evaluation.ts';
import { printJson } from '../render/json.ts';

/** Flags of `murmur evaluate`. */
export interface EvaluateFlags extends InferenceOptions, PredictOptions, OutputFlags {
  readonly file: string;
  readonly label?: string;
  /** A file. */
  readonly labels?: string;
  readonly group?: string;
  readonly compare?: string;
  readonly importance?: boolean;
  /** `CLASS=PROBABILITY` */
  readonly threshold?: string;
  readonly require?: readonly string[];
}

/** Scores a version on a labelled file. The result is printed also if a requirement is not met. */
export async function evaluate(flags: EvaluateFlags, io: Io): Promise<void> {
  const { model, label, group, compare, importance } = flags;
  checkVersionFlag(flags);
  checkVersionFlag({ model, version: compare });
  const threshold = flags.threshold === undefined ? undefined : readThreshold(flags.threshold);
  const requirements = flags.require?.map(readRequirement);
  const opened: InputFile[] = [];
  const open = async (name: string): Promise<InputFile> => {
    const file = await openInput(name, io, {
      readsRequests: false,
      advice: 'Name a file with labelled rows, or a folder of images.',
    });
    opened.push(file);
    return file;
  };
  try {
    const input = await open(flags.file);
    const labels = flags.labels === undefined ? undefined : await open(flags.labels);
    const wanted = { input, labels, label, group, threshold, compare, importance, requirements, options: flags };
    const evaluation = await withConnection(flags, io, async (connection) => {
      const { pods, ...served } = await findServed('evaluate', flags, connection, io);
      const time = { now: io.now, wait: io.wait };
      return evaluateFile(pods, { ...served, ...wanted, connection, signal: io.signal, time }, io);
    });
    const isJson = flags.output === 'json';
    const warnings = isJson ? evaluation.warnings.map((warning) => `Warning: ${warning}`) : [];
    for (const line of [...evaluation.notes, ...warnings]) io.err.write(`${line}\n`);
    if (isJson) printJson(io.out, 'Evaluation', evaluation);
    else io.out.write(evaluationText(evaluation));
    const unmet = evaluation.requirements.filter(({ isMet }) => !isMet);
    if (unmet.length > 0) throw failed(`Model ${model} does not meet ${unmet.map(requirementText).join(' and ')}.`);
  } finally {
    await Promise.all(opened.map((file) => file.close()));
  }
}
