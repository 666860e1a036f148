/** Formats the state of fleets as text. Pure. */
import type { Problem } from '../fleet/problems.ts';
import type { FleetState, ModelLine, ValidatorLine } from '../fleet/state.ts';
import { bar } from './bar.ts';
import { duration } from './duration.ts';
import { count, measure, part, plural, share } from './numbers.ts';
import { type Column, cut, table } from './table.ts';

const barWidth = 20;
/** Width of the bar for a validator's chunks. */
const chunksWidth = 8;

const columns: readonly Column<ValidatorLine>[] = [
  { head: 'VALIDATOR', cell: (line) => line.name },
  { head: 'READY', cell: (line) => line.readyText },
  { head: 'PEERS', cell: (line) => count(line.peers) },
  { head: 'CHUNKS', cell: ({ chunks }) => (chunks === undefined ? '-' : chunksText(chunks)) },
  { head: 'UPDATES', cell: (line) => count(line.updates) },
  { head: 'LOSS', cell: (line) => measure(line.loss) },
  { head: 'ACCURACY', cell: (line) => share(line.accuracy) },
  { head: 'REPUTATION', cell: (line) => share(line.reputation) },
  { head: 'NODE', cell: (line) => line.nodeName ?? '-' },
];

/** Lines for a terminal of `width` characters: one per model, the table of validators, then the problems. */
export function fleetText(state: FleetState, width: number): readonly string[] {
  if (state.verdict === 'empty') {
    return [
      'This namespace has no fleets and no models.',
      'Next:  kubectl apply -f manifests/validator.yaml, or choose another --namespace',
    ];
  }
  return [
    ...state.models.map((model) => cut(modelText(model), width)),
    ...table(columns, state.validators, width),
    ...toleranceText(state.models).map((line) => cut(line, width)),
    ...problemsText(state.problems),
  ];
}

/** `digits   accuracy 0.957 of 0.95  ▕████▏  version bafy…q3e certified by 4 of 4   converged after 58 s` */
function modelText(model: ModelLine): string {
  const drawn = model.target === undefined ? '' : `${bar(progress(model), barWidth)}  `;
  return `${model.name}   ${targetText(model)}  ${drawn}${versionText(model)}   ${progressText(model)}`;
}

/** `Fault tolerance of digits: 1 validator offline, 1 dishonest`. Models with the same tolerance share a line. */
function toleranceText(models: readonly ModelLine[]): readonly string[] {
  const groups = Map.groupBy(
    models,
    ({ faultTolerance: of }) => of && `${plural(of.offline, 'validator')} offline, ${count(of.byzantine)} dishonest`,
  );
  return [...groups].flatMap(([text, group]) =>
    text === undefined ? [] : [`Fault tolerance of ${group.map(({ name }) => name).join(', ')}: ${text}`],
  );
}

/** `▕████    ▏ 12/24`: 12 of 24 assigned chunks are stored. */
function chunksText({ held, assigned }: NonNullable<ValidatorLine['chunks']>): string {
  return `${bar(assigned === 0 ? 1 : held / assigned, chunksWidth)} ${part(held, assigned)}`;
}

/** One line for logs: `digits: accuracy 0.874 of 0.95, 1 204 updates; 4 of 4 validators ready`. */
export function fleetLineText(state: FleetState): string {
  const ready = state.validators.filter((line) => line.ready).length;
  const wanted = Math.max(
    state.validators.length,
    state.fleets.reduce((sum, fleet) => sum + fleet.desiredReplicas, 0),
  );
  const models = state.models.map(
    (model) => `${model.name}: ${targetText(model)}, ${plural(model.updates ?? 0, 'update')}, ${versionText(model)}`,
  );
  return [...models, `${count(ready)} of ${plural(wanted, 'validator')} ready`].join('; ');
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

/** Progress of a model towards its target, 0..1; 1 if it has no target. */
export function progress(model: ModelLine): number {
  const { target, accuracy, loss } = model;
  if (target === undefined || model.converged) return 1;
  if (target.metric === 'loss') return loss === undefined || loss <= 0 ? 0 : Math.min(1, target.value / loss);
  return accuracy === undefined || target.value <= 0 ? 0 : Math.min(1, accuracy / target.value);
}

function targetText(model: ModelLine): string {
  const { target } = model;
  if (target?.metric === 'loss') return `loss ${measure(model.loss)} of ${target.value}`;
  const of = target === undefined ? '' : ` of ${target.value}`;
  return `accuracy ${share(model.accuracy)}${of}`;
}

function versionText({ version }: ModelLine): string {
  if (version === undefined) return 'no version yet';
  const by = version.certifiedBy === undefined ? '' : ` certified by ${version.certifiedBy}`;
  return `version ${version.short}${by}`;
}

function progressText(model: ModelLine): string {
  if (model.converged) {
    const after = model.timeToTarget ?? model.convergedAfter;
    return after === undefined ? 'converged' : `converged after ${duration(after)}`;
  }
  if (model.scaledToZero) return 'scaled to zero';
  if ((model.updates ?? 0) === 0) return 'starting';
  return model.timeLeft === undefined ? 'learning' : `learning, about ${duration(model.timeLeft)} left`;
}
