/** Prints the end of `train`: the figures of the last version, whether it answers, and what to do next. */

import { heldOutWarnings, type Model, type ModelEvaluation } from '../../api/index.ts';
import { isCheckout } from '../../client/folders.ts';
import { given } from '../../client/repeated-flags.ts';
import { isFewRowsNote } from '../../ml/data/index.ts';
import { commonRoundsWarnings } from '../common-rounds/result.ts';
import type { ClusterFlags, OutputFlags } from '../flags.ts';
import type { Io } from '../io.ts';
import { printJson } from '../render/json.ts';
import { commandsText, murmurCommand } from '../up/next-commands.ts';
import { heldBackJson } from '../versions/figures.ts';
import { previousVersionOf, storedVersionNamed } from '../versions/stored.ts';
import type { Cluster } from './cluster.ts';
import { doubtsOf } from './doubts.ts';
import type { Trained } from './follow.ts';
import { heldBackError, pinnedWarning } from './gate.ts';
import { inFlags } from './inspect.ts';
import type { Prepared } from './prepare.ts';
import { refusalWarnings } from './refusals.ts';
import { classesOf, nextCommands, resultText } from './result.ts';

interface Run extends Pick<Prepared, 'found' | 'isPretrained'> {
  readonly settings: ClusterFlags & OutputFlags & { readonly file: string; readonly epochs?: number };
  readonly cluster: Pick<Cluster, 'flags' | 'isNew'>;
  /** The Model before this command has changed it. */
  readonly earlier: Model | undefined;
}

interface Result extends Trained {
  readonly evaluation: ModelEvaluation;
  /** The duration of each phase. */
  readonly seconds: object;
}

/** Completes the words of a command with the program, and with the flags that select the cluster. */
export function commandIn(
  { flags: { kubeconfig, context } }: Pick<Cluster, 'flags'>,
  { namespace }: ClusterFlags,
  io: Io,
): (words: string) => string {
  const where = [...given('-n', namespace), ...given('--kubeconfig', kubeconfig), ...given('--context', context)];
  return (words) => [murmurCommand(isCheckout(), io.env), words, ...where].join(' ');
}

/** @throws CommandError after printing, if the version is held back */
export function printResult(run: Run, result: Result, io: Io): void {
  const { settings, cluster, earlier, found, isPretrained } = run;
  const { model, ending, evaluation } = result;
  const { name } = model.metadata;
  const murmur = murmurCommand(isCheckout(), io.env);
  const command = commandIn(cluster, settings, io);
  const warnings = [
    ...(model.status?.data?.notes ?? []).filter(isFewRowsNote).map(inFlags),
    ...doubtsOf(evaluation, { model, found, command }),
    ...heldOutWarnings(model),
    ...refusalWarnings(model),
    ...commonRoundsWarnings(model, undefined),
  ];
  const hasMoreEpochs = settings.epochs !== undefined && settings.epochs !== earlier?.spec.learning.epochs;
  if (hasMoreEpochs && earlier?.status?.updates === model.status?.updates)
    warnings.push('Nothing was trained: the Model had taken the steps of these epochs already. Raise --epochs.');
  if (ending === 'pinned') warnings.push(pinnedWarning(model, command));
  if (settings.output === 'json') printJson(io.out, 'TrainingResult', resultJson(run, result, warnings));
  else {
    const isNewExport = ending === 'served' && previousVersionOf(model) !== undefined;
    const next = nextCommands(name, settings.file, found.kind, { isPretrained, isNewExport }).map(
      ([words, meaning]) => [command(words), meaning] as const,
    );
    if (cluster.isNew) next.push([`${murmur} down`, 'remove the cluster with its models']);
    const lines = [...resultText(name, evaluation), ...warnings.map((one) => `! ${one}`)];
    io.out.write(`${[...lines, ...(ending === 'heldBack' ? [] : commandsText(next))].join('\n')}\n`);
  }
  if (ending === 'heldBack') throw heldBackError(model, command(`train NEW_FILE --name ${name}`), command);
}

function resultJson({ found }: Run, { model, evaluation, seconds }: Result, warnings: readonly string[]): object {
  const {
    rows: testRows,
    version,
    metrics,
    baseline,
    confusion,
    residuals,
    intervals,
    resampled,
    classes,
  } = evaluation;
  const served = model.status?.servedVersion;
  return {
    model: model.metadata.name,
    namespace: model.metadata.namespace,
    task: found.task,
    rows: found.rows,
    version: { ...version, updates: storedVersionNamed(model, version.cid ?? '')?.updates },
    servedVersion: served && { cid: served.cid, age: served.age },
    heldBack: heldBackJson(model),
    testRows,
    metrics,
    intervals,
    resampled,
    baseline: baseline.metrics,
    f1Class: classesOf(evaluation)?.positive,
    classes,
    mistakes: confusion?.mistakes,
    residuals,
    warnings,
    seconds,
  };
}
