/** Prints the end of the training of an agreed built-in model. */
import { hasOwnProbe, hasSecureSum, heldOutWarnings, parseMetrics } from '../../../api/index.ts';
import type { Connection } from '../../../client/cluster/connection.ts';
import { quoted } from '../../../client/repeated-flags.ts';
import type { Owners } from '../../common-rounds/owners.ts';
import { commonResultLines, commonRoundsWarnings } from '../../common-rounds/result.ts';
import type { OutputFlags } from '../../flags.ts';
import type { Io } from '../../io.ts';
import { printJson } from '../../render/json.ts';
import { metricsText } from '../../render/metrics.ts';
import type { Trained } from '../../train/follow.ts';
import { pinnedWarning } from '../../train/gate.ts';
import { refusalWarnings } from '../../train/refusals.ts';
import { resultText } from '../../train/result.ts';
import { commandsText } from '../../up/next-commands.ts';
import { heldBackJson } from '../../versions/figures.ts';

/** The figures are those of our own test rows, and go to no other owner. */
export function printResult(
  { model, ending, evaluation, owners }: Trained & { readonly owners?: Owners | undefined },
  { where }: Pick<Connection, 'where'>,
  flags: OutputFlags & { readonly file: string },
  io: Io,
): void {
  const {
    metadata: { name, namespace },
    status,
  } = model;
  const isOfServed = ending === 'served' && status?.commonRounds === undefined;
  const { cid, age, metrics: measured } = (isOfServed ? status?.servedVersion : status?.bestVersion) ?? {};
  const metrics = parseMetrics(measured);
  const warnings = [
    ...(evaluation?.warnings ?? []).map(({ message }) => message),
    ...heldOutWarnings({ status }),
    ...refusalWarnings(model),
    ...commonRoundsWarnings(model, owners),
    ...(ending === 'pinned' ? [pinnedWarning(model, (words) => `murmur ${words} ${where}`)] : []),
  ];
  if (flags.output === 'json') {
    printJson(io.out, 'JointTrainingResult', {
      model: name,
      namespace,
      version: cid && { cid, age },
      commonRounds: status?.commonRounds,
      heldBack: heldBackJson(model),
      metrics,
      intervals: evaluation?.intervals,
      resampled: evaluation?.resampled,
      classes: evaluation?.classes,
      warnings,
    });
    return;
  }
  const lines = [
    `The owners have certified model ${name}.${measured === undefined ? '' : ` On ${hasOwnProbe(model.spec.data) ? 'your' : 'the public'} test rows: ${metricsText(metrics, model.status?.classes)}`}`,
    ...commonResultLines(model),
    ...(evaluation === undefined ? [] : resultText(name, evaluation)),
    ...warnings.map((one) => `! ${one}`),
    ...(ending === 'heldBack'
      ? []
      : commandsText([
          [`murmur network report ${where}`, 'write the report of the study'],
          [`murmur predict ${name} --file ${quoted(flags.file)} ${where}`, 'use the model'],
          [`murmur pull ${name} ${where}`, 'download it'],
          [
            `murmur network status ${model.spec.network} ${where}`,
            hasSecureSum(model.spec) ? 'the owners and the sums' : "each owner's results",
          ],
        ])),
  ];
  io.out.write(`${lines.join('\n')}\n`);
}
