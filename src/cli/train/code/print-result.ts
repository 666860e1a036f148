/** Prints the end of `train` for code: the version to pull, and what to do next. */
import { join, relative } from 'node:path';
import {
  findCondition,
  isServed,
  MODEL_CONDITIONS,
  type Model,
  parseMetrics,
  REASONS,
  roundOfVersion,
} from '../../../api/index.ts';
import { failed } from '../../../client/errors.ts';
import { isCheckout } from '../../../client/folders.ts';
import { printable } from '../../../client/pod/exchange.ts';
import { quoted } from '../../../client/repeated-flags.ts';
import type { Owners } from '../../common-rounds/owners.ts';
import { commonResultLines, commonRoundsWarnings } from '../../common-rounds/result.ts';
import type { ClusterFlags, OutputFlags } from '../../flags.ts';
import type { Io } from '../../io.ts';
import { printJson } from '../../render/json.ts';
import { metricsText } from '../../render/metrics.ts';
import { commandsText, murmurCommand } from '../../up/next-commands.ts';
import { heldBackJson } from '../../versions/figures.ts';
import { candidateOf, numberOf, pinOf } from '../../versions/stored.ts';
import type { Cluster } from '../cluster.ts';
import { codeEndingOf } from '../ending.ts';
import { heldBackError } from '../gate.ts';
import { commandIn } from '../print-result.ts';
import { isAgreedCode } from './agreed.ts';
import { privacyLines } from './privacy.ts';
import { siteResults, sitesTable, siteWarnings } from './sites.ts';
import type { CodeSource } from './source.ts';

interface CodeRun {
  readonly settings: ClusterFlags & OutputFlags;
  readonly source: Pick<CodeSource, 'folder' | 'entry'>;
  readonly cluster: Pick<Cluster, 'flags' | 'isNew'>;
  /** The Model before this command has changed it. */
  readonly earlier: Model | undefined;
  readonly owners?: Owners | undefined;
}

/** @throws CommandError after printing, if the version is held back, or does not give its figures */
export function printCodeResult({ settings, source, cluster, earlier, owners }: CodeRun, model: Model, io: Io): void {
  const { name, namespace } = model.metadata;
  const command = commandIn(cluster, settings, io);
  const best = candidateOf(model);
  const round = best && roundOfVersion(model.status?.code, best.age, best.updates);
  const metrics = parseMetrics(best?.metrics ?? model.status?.bestVersion?.metrics);
  const remarks = [...siteWarnings(model), ...commonRoundsWarnings(model, owners)];
  const warnings = [...warningsOf(earlier, model, command), ...remarks];
  if (settings.output === 'json')
    printJson(io.out, 'CodeTrainingResult', {
      model: name,
      namespace,
      rounds: model.status?.code?.rounds,
      version: best && { cid: best.cid, age: best.age, updates: best.updates, round },
      commonRounds: model.status?.commonRounds,
      privacy: model.status?.privacy,
      heldBack: heldBackJson(model),
      metrics,
      sites: siteResults(model),
      warnings,
    });
  const wrong = model.status?.code?.sites?.find(({ mismatch }) => mismatch !== undefined);
  if (wrong !== undefined || codeEndingOf(model)?.is === 'heldBack') {
    for (const line of [...commonResultLines(model), ...sitesTable(model), ...remarks.map((one) => `! ${one}`)])
      io.note(line);
    if (wrong !== undefined)
      throw failed(
        printable(`Model ${name}: ${REASONS.NotReproduced}: ${wrong.name}: ${wrong.mismatch}`),
        `Correct the code, and run this again. The weights stay: ${command(`pull ${name}`)}`,
      );
    const path = relative(io.folder, join(source.folder, source.entry)) || '.';
    throw heldBackError(model, command(`train ${quoted(path)} --name ${name}`), command);
  }
  if (settings.output === 'json') return;
  const next: (readonly [string, string])[] = [
    ...(isServed(model) ? [[command(`predict ${name} --file FILE`), 'ask it'] as const] : []),
    [command(`pull ${name}`), 'download it, with the files and the log of the code'],
    [command(`versions ${name}`), 'compare its versions'],
  ];
  if (cluster.isNew) next.push([`${murmurCommand(isCheckout(), io.env)} down`, 'remove the cluster with its models']);
  // The lines about the common result and the sites have the figures that count. These are those of one site.
  const hasOwnLines = model.status?.commonRounds?.final && model.status.commonRounds.best;
  const figures = hasOwnLines ? '' : metricsText(metrics);
  const from = round === undefined ? '' : `, certified after round ${round}`;
  const lines = [
    ...(best === undefined ? [] : [`The best version is ${best.age}${from}${figures === '' ? '.' : `: ${figures}`}`]),
    ...commonResultLines(model),
    ...sitesTable(model),
    ...privacyLines(model),
    ...warnings.map((warning) => `! ${warning}`),
    ...commandsText(next),
  ];
  io.out.write(`${lines.join('\n')}\n`);
}

/** Fewer rounds than were trained are another spec, whose last version has the same weights. */
function hasSameRounds(earlier: Model | undefined, model: Model): boolean {
  const [before, after] = [earlier?.status?.code, model.status?.code];
  return (
    before?.finished !== undefined && before.firstAge === after?.firstAge && (after?.round ?? 0) <= (before.round ?? 0)
  );
}

function warningsOf(earlier: Model | undefined, model: Model, command: (words: string) => string): readonly string[] {
  const { name } = model.metadata;
  const { version } = model.status ?? {};
  const warnings: string[] = [];
  const isRepeated = version?.cid === earlier?.status?.version?.cid || hasSameRounds(earlier, model);
  if (isRepeated && findCondition(model, MODEL_CONDITIONS.Learning)?.reason === REASONS.PrivacyBudgetSpent)
    warnings.push(
      'Nothing was trained: the privacy budget was spent already. Another --name would spend a second one.',
    );
  else if (version !== undefined && isRepeated)
    warnings.push(
      `Nothing was trained: the Model had finished these rounds already. ${isAgreedCode(model) ? 'More rounds need a new agreement.' : 'Raise --rounds, or choose another --name.'}`,
    );
  const [before, best] = [earlier && candidateOf(earlier), candidateOf(model)];
  const [lossBefore, loss] = [before, best].map((one) => parseMetrics(one?.metrics).loss);
  // A run begins with the present weights, which stay the best ones if it only does harm.
  const isSaid = model.status?.commonRounds?.best?.round === 0 || model.spec.code?.best !== undefined;
  if (warnings.length === 0 && !isSaid && loss !== undefined && loss === lossBefore)
    warnings.push(
      `These rounds have not lowered the loss: version ${before?.age} ${before?.cid === best?.cid ? 'stays the best' : 'had the same'}.`,
    );
  const pin = pinOf(model);
  if (pin !== undefined)
    warnings.push(
      `Version ${numberOf(model, pin)} is pinned, so that one is pulled. To end that: ${command(`promote ${name}`)}`,
    );
  return warnings;
}
