/** Prints the end of `train` for code: the version to pull, and what to do next. */
import { type Model, parseMetrics } from '../../../api/index.ts';
import { isCheckout } from '../../../client/folders.ts';
import type { ClusterFlags, OutputFlags } from '../../flags.ts';
import type { Io } from '../../io.ts';
import { printJson } from '../../render/json.ts';
import { metricsText } from '../../render/metrics.ts';
import { commandsText, murmurCommand } from '../../up/next-commands.ts';
import { candidateOf, numberOf, pinOf } from '../../versions/stored.ts';
import type { Cluster } from '../cluster.ts';
import { commandIn } from '../print-result.ts';

interface CodeRun {
  readonly settings: ClusterFlags & OutputFlags;
  readonly cluster: Pick<Cluster, 'flags' | 'isNew'>;
  /** The Model before this command has changed it. */
  readonly earlier: Model | undefined;
}

export function printCodeResult({ settings, cluster, earlier }: CodeRun, model: Model, io: Io): void {
  const { name, namespace } = model.metadata;
  const command = commandIn(cluster, settings, io);
  const best = candidateOf(model);
  const metrics = parseMetrics(best?.metrics ?? model.status?.bestVersion?.metrics);
  const warnings = warningsOf(earlier, model, command);
  if (settings.output === 'json') {
    const version = best && { cid: best.cid, age: best.age, updates: best.updates };
    const rounds = model.status?.code?.rounds;
    printJson(io.out, 'CodeTrainingResult', { model: name, namespace, rounds, version, metrics, warnings });
    return;
  }
  const next: (readonly [string, string])[] = [
    [command(`pull ${name}`), 'download it as model.safetensors'],
    [command(`versions ${name}`), 'compare its versions'],
  ];
  if (cluster.isNew) next.push([`${murmurCommand(isCheckout(), io.env)} down`, 'remove the cluster with its models']);
  const figures = metricsText(metrics);
  const lines = [
    ...(best === undefined ? [] : [`The best version is ${best.age}${figures === '' ? '.' : `: ${figures}`}`]),
    ...warnings.map((warning) => `! ${warning}`),
    ...commandsText(next),
  ];
  io.out.write(`${lines.join('\n')}\n`);
}

function warningsOf(earlier: Model | undefined, model: Model, command: (words: string) => string): readonly string[] {
  const { name } = model.metadata;
  const { version, heldBack } = model.status ?? {};
  const warnings: string[] = [];
  if (version !== undefined && version.cid === earlier?.status?.version?.cid)
    warnings.push(
      'Nothing was trained: the Model had finished these rounds already. Raise --rounds, or choose another --name.',
    );
  const pin = pinOf(model);
  if (pin !== undefined)
    warnings.push(
      `Version ${numberOf(model, pin)} is pinned, so that one is pulled. To end that: ${command(`promote ${name}`)}`,
    );
  else if (heldBack !== undefined)
    warnings.push(`The gate holds version ${heldBack.age} back. To let it pass: ${command(`promote ${name}`)}`);
  return warnings;
}
