/** Formats the state of fleets as text. Pure. */

import {
  awaitedVotersText,
  bestRoundLines,
  commonRoundsText,
  headlineOf,
  isHigherBetter,
  memberRows,
  type Problem,
  rollbackText,
  summedLines,
} from '../../api/index.ts';
import { count, duration, measure, part, plural, share } from '../../client/numbers.ts';
import { printable } from '../../client/pod/exchange.ts';
import { cut } from '../../lib/base/index.ts';
import type { NetworkLine } from '../fleet/network-line.ts';
import type { FleetState, ModelLine, ValidatorLine } from '../fleet/state.ts';
import { bar } from './bar.ts';
import { chainText } from './chain-summary.ts';
import { metricsText, metricText, trainingMetricsText } from './metrics.ts';
import { pretrainedText, storingText } from './pretrained.ts';
import { servedText, versionText } from './served.ts';
import { type Column, table } from './table.ts';
import { workText } from './work.ts';
import { workersText } from './workers.ts';

const barWidth = 20;
/** Width of the bar for a validator's chunks. */
const chunksWidth = 8;

const columns: readonly Column<ValidatorLine>[] = [
  { head: 'VALIDATOR', cell: (line) => line.name },
  { head: 'READY', cell: (line) => line.readyText },
  { head: 'PEERS', cell: (line) => count(line.peers) },
  { head: 'CHUNKS', cell: ({ chunks }) => (chunks === undefined ? '-' : chunksText(chunks)) },
  { head: 'MODEL', cell: (line) => line.model ?? '-' },
  { head: 'UPDATES', cell: (line) => count(line.updates) },
  { head: 'LOSS', cell: (line) => measure(line.loss) },
  { head: 'ACCURACY', cell: (line) => share(line.accuracy) },
  { head: 'REPUTATION', cell: (line) => share(line.reputation) },
  { head: 'NODE', cell: (line) => line.nodeName ?? '-' },
];

/** Lines for a terminal of `width` characters: a few per model, the table of validators, then the problems. */
export function fleetText(state: FleetState, width: number): readonly string[] {
  if (state.verdict === 'empty') {
    return [
      'This namespace has no fleets and no models.',
      'Next:  kubectl apply -f manifests/validator.yaml, or choose another --namespace',
    ];
  }
  return [
    ...(state.operatorAway
      ? [`The operator is away. This is the state of ${duration(state.operatorAway.age)} ago:`]
      : []),
    ...state.models.flatMap((model) => [cut(modelText(model), width), ...detailsText(model, width)]),
    ...table(columnsFor(state), state.validators, width),
    ...loadingText(state).map((line) => cut(line, width)),
    ...deletingText(state),
    ...workText(state, width),
    ...toleranceText(state.models).map((line) => cut(line, width)),
    ...(state.networks ?? []).map(networkText),
    ...(state.chains ?? []).flatMap(chainText).map((line) => cut(line, width)),
    ...warningsText(state.models),
    ...problemsText(state.problems),
  ];
}

/** Regression and generation have no accuracy, so the column is left out unless a validator can have one. So is the name of an only Model. */
function columnsFor({ models, validators }: FleetState): readonly Column<ValidatorLine>[] {
  if (models.length > 0 && models.every(({ servingOnly }) => servingOnly))
    return columns.filter(({ head }) => !['MODEL', 'UPDATES', 'LOSS', 'ACCURACY'].includes(head));
  const hasNone =
    models.some(({ task, code }) => task !== 'classification' || code !== undefined) &&
    validators.every(({ accuracy }) => accuracy === undefined);
  return columns.filter(({ head }) => !(hasNone && head === 'ACCURACY') && (head !== 'MODEL' || models.length > 1));
}

/** `flock-0, flock-1: embedding train.csv, 40 %`. Validators at the same point share a line. */
function loadingText({ validators }: FleetState): readonly string[] {
  return [...Map.groupBy(validators, ({ loading }) => loading)].flatMap(([loading, group]) =>
    loading === undefined ? [] : [`${group.map(({ name }) => name).join(', ')}: ${loading}`],
  );
}

/** `Deleting flock-0, flock-1: ...`. The line is not cut, since it can end with a command. */
function deletingText({ validators }: FleetState): readonly string[] {
  return [...Map.groupBy(validators, ({ deleting }) => deleting)].flatMap(([why, group]) =>
    why === undefined ? [] : [`Deleting ${group.map(({ name }) => name).join(', ')}: ${printable(why)}`],
  );
}

/** The lines below a model: all metrics of its served version and of its weights in training, and its URL. */
function detailsText(model: ModelLine, width: number): readonly string[] {
  const { metrics, serving, pretrained } = model;
  const lines = [...(pretrained === undefined ? [] : pretrainedText(pretrained)), ...servedText(model)];
  const isInHeadline = (name: string): boolean =>
    headlineOf(model).version === undefined && (name === 'accuracy' || name === 'loss');
  if (!Object.keys(metrics).every(isInHeadline))
    lines.push(`  training  ${trainingMetricsText(metrics, model.code, model.classes)}`);
  if (model.alone !== undefined) lines.push(`  alone     ${metricsText(model.alone, model.classes)}`);
  if (model.commonRounds !== undefined) {
    lines.push(printable(`  common    ${commonRoundsText(model.commonRounds)}`));
    for (const { name, remarks } of memberRows(model.commonRounds))
      if (remarks !== '') lines.push(printable(`            ${name}: ${remarks}`));
    for (const line of [...summedLines(model.commonRounds), ...bestRoundLines(model.commonRounds)])
      lines.push(printable(`            ${line}`));
  }
  if (model.workers !== undefined) lines.push(`  workers   ${workersText(model.workers)}`);
  const rollback = model.workers?.rollbacks?.at(-1);
  if (rollback !== undefined) lines.push(`            ${rollbackText(rollback)}`);
  if (model.privacy !== undefined) {
    const {
      epsilon,
      delta,
      steps,
      spentEpsilon,
      spentSteps,
      declaredByCode,
      spentByRows = 0,
      lostSteps,
    } = model.privacy;
    const lost = lostSteps === undefined ? '' : `; restarts have cost ${count(lostSteps)} of them`;
    const used = `${count(spentSteps)} of ${plural(steps, 'step')}${declaredByCode ? ', as the code declares' : ''}`;
    lines.push(`  privacy   epsilon ${spentEpsilon} of ${epsilon} at delta ${delta}  (${used}${lost})`);
    if (spentByRows > spentEpsilon) lines.push(`            its rows have spent ${spentByRows} in all Models`);
  }
  const isWaiting = model.state.phase === 'Waiting' && pretrained?.download === undefined;
  const waits = new Set([isWaiting ? model.state.message : undefined, awaitedVotersText(model.awaitedVoters)]);
  // A URL or a command that is cut cannot be copied. The cause of a blocked Model is among the problems.
  return [
    ...lines.map((line) => cut(line, width)),
    ...[...waits].flatMap((why) => (why === undefined ? [] : `  waiting   ${printable(why)}`)),
    ...(model.stopped === undefined ? [] : [`  stopped   ${printable(model.stopped)}`]),
    ...(serving?.url === undefined ? [] : [`  URL       ${serving.url}`]),
  ];
}

/** `Network ward: agreement 2, 3/3 owners connected. See: murmur network status ward` */
function networkText({ name, agreement, connected, silent = [], pending }: NetworkLine): string {
  const contacts = silent.map((one) => `${one.name} ${duration(one.silentFor)} ago`).join(', ');
  const lastHeard = contacts === '' ? '' : ` (last heard from ${printable(contacts)})`;
  const inForce =
    agreement === undefined
      ? 'no agreement in force'
      : `agreement ${agreement}, ${connected} owners connected${lastHeard}`;
  return `Network ${name}: ${inForce}${pending === 0 ? '' : `, ${plural(pending, 'agreement')} pending`}. See: murmur network status ${name}`;
}

/** `! Model digits: ...`, one line per warning. */
const warningsText = (models: readonly ModelLine[]): readonly string[] =>
  models.flatMap(({ name, warnings = [] }) => warnings.map((warning) => `! Model ${name}: ${warning}`));

/** `digits   accuracy 0.957 of 0.95  ▕████▏  version 500 certified by 4 of 4   converged after 58 s` */
function modelText(model: ModelLine): string {
  const storing = storingText(model);
  if (storing !== undefined) return `${model.name}   ${model.task}  ${versionText(model)}   ${storing}`;
  const drawn = model.target === undefined ? '' : `${bar(progress(model), barWidth)}  `;
  return `${model.name}   ${headlineText(model)}  ${drawn}${versionText(model)}   ${progressText(model)}`;
}

const ONLY_VOTES =
  ', for certificates only. A secure sum needs every owner unless it skips absent ones, and finds no poisoning';

/** `Fault tolerance of digits: 1 validator offline, 1 dishonest`. Models with the same tolerance share a line. */
function toleranceText(models: readonly ModelLine[]): readonly string[] {
  const groups = Map.groupBy(
    models,
    ({ faultTolerance: of, secureSum }) =>
      of &&
      `${plural(of.offline, 'validator')} offline, ${count(of.byzantine)} dishonest${secureSum ? ONLY_VOTES : ''}`,
  );
  return [...groups].flatMap(([text, group]) =>
    text === undefined ? [] : [`Fault tolerance of ${group.map(({ name }) => name).join(', ')}: ${text}`],
  );
}

/** `▕████    ▏ 12/24`: 12 of 24 assigned chunks are stored. */
function chunksText({ held, assigned }: NonNullable<ValidatorLine['chunks']>): string {
  return `${bar(assigned === 0 ? 1 : held / assigned, chunksWidth)} ${part(held, assigned)}`;
}

/** One line for logs: `digits: accuracy 0.874 of 0.95, 204 updates, no version yet; 4 of 4 validators ready`. */
export function fleetLineText(state: FleetState): string {
  const ready = state.validators.filter((line) => line.ready).length;
  const wanted = Math.max(
    state.validators.length,
    state.fleets.reduce((sum, fleet) => sum + fleet.desiredReplicas, 0),
  );
  const models = state.models.map((model) => `${model.name}: ${storingText(model) ?? learningText(model)}`);
  return [...models, ...loadingText(state).slice(0, 1), `${count(ready)} of ${plural(wanted, 'validator')} ready`].join(
    '; ',
  );
}

/** With a served version: `version 500 has accuracy 0.961 of 0.95, in training accuracy 0.874 after 1 204 updates`. */
function learningText(model: ModelLine): string {
  const { version } = headlineOf(model);
  const updates = plural(model.updates ?? 0, 'update');
  if (version === undefined) return `${headlineText(model)}, ${updates}, ${versionText(model)}`;
  const training = metricText(model.mainMetric, model.metrics, model.classes);
  return `version ${version.age} has ${headlineText(model)}, in training ${training} after ${updates}`;
}

/** `✖ ValidatorNode flock-2: VolumeFull: ...`, one line per problem. Objects with the same problem share a line. */
export function problemsText(problems: readonly Problem[]): readonly string[] {
  const groups = Map.groupBy(problems, ({ kind, reason, message }) => `${kind}\n${reason}\n${message}`);
  return [...groups.values()].flatMap((group) => {
    const [first] = group;
    if (first === undefined) return [];
    return [`✖ ${first.kind} ${group.map((one) => one.name).join(', ')}: ${first.reason}: ${first.message}`];
  });
}

/** How near the figure that is shown first is to the target, 0..1; 1 if the model has no target. */
export function progress(model: ModelLine): number {
  const { target } = model;
  const { metrics, version } = headlineOf(model);
  if (target === undefined || (model.converged && version === undefined)) return 1;
  const value = metrics[target.metric];
  if (value === undefined || value <= 0) return 0;
  if (!isHigherBetter(target.metric)) return Math.min(1, target.value / value);
  return target.value <= 0 ? 0 : Math.min(1, value / target.value);
}

/** Of the weights in training, by which the target is judged: `accuracy 0.874 of 0.95`, or without a target `R² 0.871`. */
export function targetText({ mainMetric, metrics, classes, target }: ModelLine): string {
  return `${metricText(mainMetric, metrics, classes)}${target === undefined ? '' : ` of ${target.value}`}`;
}

/** The same for the served version. Figures of the weights in training say so wherever a version is named beside them. */
function headlineText(model: ModelLine): string {
  const { metrics, version } = headlineOf(model);
  const isAmbiguous = version === undefined && (model.version ?? model.lostVersion) !== undefined;
  return `${targetText({ ...model, metrics })}${isAmbiguous ? ' in training' : ''}`;
}

/** `round 3/20`. It is `round 23` if the code has not said how many it wants, or if the count includes those of earlier code. */
export const roundText = (round: number, rounds: number | undefined): string =>
  `round ${round}${rounds === undefined || round > rounds ? '' : `/${rounds}`}`;

/** Undefined unless training has stopped helping, or has ended. */
export function plateauText({
  improving,
  earlyStopped,
  budgetSpent,
  epochsCompleted,
  code,
}: ModelLine): string | undefined {
  if (code?.completed) return 'rounds completed';
  if (epochsCompleted) return 'epochs completed';
  if (budgetSpent) return 'privacy budget spent';
  if (improving !== false) return undefined;
  return earlyStopped ? 'stopped early' : 'no longer improving';
}

function progressText(model: ModelLine): string {
  const { phase, reason } = model.state;
  if (phase === 'Blocked' || phase === 'Unknown') return `${phase.toLowerCase()}: ${reason}`;
  if (phase === 'Asleep') return 'asleep';
  if (phase === 'Suspended') return 'suspended';
  if (phase === 'ScaledToZero') return 'stopped';
  const plateau = plateauText(model);
  // What was reached says nothing of a Model that has lost its validators since.
  if (phase === 'Waiting') return (model.updates ?? 0) === 0 && !model.code?.completed ? 'starting' : 'waiting';
  if (model.converged) {
    const after = model.timeToTarget ?? model.convergedAfter;
    const converged = after === undefined ? 'converged' : `converged after ${duration(after)}`;
    return plateau === undefined ? converged : `${converged}, ${plateau}`;
  }
  if ((model.updates ?? 0) === 0 && !model.code?.completed) return 'starting';
  if (plateau !== undefined) return plateau;
  if (phase === 'Trained') return 'trained';
  if (model.code !== undefined) return model.code.round ? roundText(model.code.round, model.code.rounds) : 'starting';
  return model.timeLeft === undefined ? 'learning' : `learning, about ${duration(model.timeLeft)} left`;
}
