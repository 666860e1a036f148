/** Puts the verdict on a namespace into two sentences. Pure. */

import type { Assessment } from '../api/index.ts';
import { duration, plural } from './page/format.ts';
import { metricLabel } from './page/metric-labels.ts';
import { metricTitle, metricValue } from './page/metrics.ts';
import { isAtRest, standingOf } from './page/standing.ts';
import type { ShownModel, ShownNetwork, ShownProblem, Verdict } from './page-state.ts';

export function verdictOf(
  { verdict, absence }: Assessment,
  networks: readonly ShownNetwork[],
  problems: readonly ShownProblem[],
): Verdict {
  if (verdict === 'empty') {
    return {
      mood: 'empty',
      title: 'Nothing runs here yet.',
      text: 'Apply a fleet and a model, or look into another namespace.',
      commands: ['kubectl apply -f manifests/validator.yaml', 'murmur ui --namespace NAME'],
    };
  }
  if (absence !== undefined) {
    const text = `This is the state of ${duration(absence.age)} ago. It may have changed since.`;
    return { mood: 'bad', title: 'The operator is away.', text, isOld: true };
  }
  const models = networks.flatMap((network) => network.models);
  const { ready, wanted, readyText } = countsOf(networks);
  if (verdict === 'troubled') {
    const title = problems.length > 1 ? `${problems.length} problems need attention.` : 'One problem needs attention.';
    return { mood: 'bad', title, text: [...models.flatMap(stillAnswersText), readyText].join(' ') };
  }
  const [only] = models;
  const text = `${models.length === 1 && only !== undefined ? progressOf(only) : ''} ${readyText}`.trim();
  if (verdict === 'learning') return { mood: 'busy', title: learningTitle(models), text };
  if (verdict === 'starting') return { mood: 'busy', text, ...startingOf(networks, ready, wanted, readyText) };
  if (wanted === 0) {
    const rest = models.some(({ state }) => state.phase === 'Asleep') ? 'asleep' : 'stopped';
    return { mood: 'good', title: `The validators are ${rest}.`, text: 'Their volumes and keys are kept.' };
  }
  const short = models.filter(
    ({ state, target, isConverged }) => state.phase === 'Trained' && target !== undefined && !isConverged,
  );
  if (short.length > 0)
    return { mood: 'busy', title: `${subject(short, 'has', 'have')} ended below the target.`, text };
  return { mood: 'good', title: doneTitle(models), text };
}

function countsOf(networks: readonly ShownNetwork[]): { ready: number; wanted: number; readyText: string } {
  const validators = networks.flatMap((network) => network.validators);
  const ready = validators.filter(({ isReady }) => isReady).length;
  const stopped = validators.filter(({ health }) => health === 'stopped').length;
  const wanted = Math.max(
    validators.length - stopped,
    networks.flatMap(({ fleets }) => fleets).reduce((sum, fleet) => sum + fleet.wanted, 0),
  );
  const stoppedText = stopped === 0 ? '' : `, and ${stopped} ${stopped === 1 ? 'is' : 'are'} stopped`;
  const readyText = `${ready} of ${plural(wanted, 'validator')} ${wanted === 1 ? 'is' : 'are'} ready${stoppedText}.`;
  return { ready, wanted, readyText };
}

/** `digits is`, or `2 models are`. */
const subject = (models: readonly ShownModel[], one: string, many: string): string =>
  models.length === 1 ? `${models[0]?.name} ${one}` : `${models.length} models ${many}`;

function learningTitle(models: readonly ShownModel[]): string {
  const learning = models.filter(({ state, isConverged }) => state.phase === 'Training' && !isConverged);
  // What training has reached says little while another version answers.
  const pinned = learning.length === 1 ? pinnedTitle(learning) : undefined;
  const improving = learning.filter(({ plateau }) => plateau === undefined);
  if (improving.length > 0) return pinned ?? `${subject(improving, 'is', 'are')} learning.`;
  return pinned ?? `${subject(learning, 'has', 'have')} stopped improving.`;
}

function startingOf(
  networks: readonly ShownNetwork[],
  ready: number,
  wanted: number,
  readyText: string,
): Pick<Verdict, 'title'> & Partial<Pick<Verdict, 'text'>> {
  const models = networks.flatMap((network) => network.models);
  if (models.length === 0) {
    return networks.some(({ joint }) => joint?.waiting !== undefined)
      ? { title: 'No agreement with other owners is in force.' }
      : { title: 'There is no model to learn yet.', text: `${readyText} Apply a Model to begin.` };
  }
  const arriving = models.find(({ pretrained }) => pretrained?.download !== undefined);
  if (arriving !== undefined)
    return { title: `${arriving.name} is being downloaded.`, text: `${arriving.pretrained?.download}. ${readyText}` };
  const loading = models.find((model) => model.loading !== undefined)?.loading;
  if (loading !== undefined) return { title: `The validators are ${loading}.` };
  const waiting = models.find(({ state }) => state.phase === 'Waiting');
  if (waiting !== undefined && ready > 0 && ready === wanted)
    return { title: `${waiting.name} ${standingOf(waiting)}.` };
  if (ready > 0) return { title: 'Not all validators are ready.' };
  return {
    title: models.some(({ updates }) => updates > 0) ? 'No validator is ready.' : 'The validators are starting.',
  };
}

function pinnedTitle(models: readonly ShownModel[]): string | undefined {
  const pinned = models.find(({ passedOver }) => passedOver !== undefined);
  return pinned?.servedVersion && `${pinned.name} is pinned to version ${pinned.servedVersion.age}.`;
}

/** No model waits, and none is on its way to a target. */
function doneTitle(models: readonly ShownModel[]): string {
  const [only] = models;
  const pinned = pinnedTitle(models);
  if (pinned !== undefined) return pinned;
  if (only !== undefined && models.length === 1)
    return `${only.name} ${only.isConverged && !isAtRest(only) ? 'has reached its target' : standingOf(only)}.`;
  if (models.some(isAtRest)) return 'No model is being trained.';
  if (models.every(({ isConverged }) => isConverged)) return 'All models have reached their targets.';
  return models.some(({ isServingOnly }) => isServingOnly) ? 'All models are ready.' : 'All models are trained.';
}

const stillAnswersText = ({ name, isOnlyHeldBack, servedVersion, code }: ShownModel): readonly string[] =>
  isOnlyHeldBack && servedVersion !== undefined
    ? [`${name} ${code === undefined ? 'still answers with' : 'is still pulled as'} version ${servedVersion.age}.`]
    : [];

/** `Version 500 has accuracy 0.874 of 0.95, about 40 s left.` Empty if nothing was measured. */
function progressOf({
  mainMetric,
  headline,
  target,
  taken,
  left,
  isConverged,
  passedOver,
  classes,
}: ShownModel): string {
  const { metrics, version } = headline;
  const value = metrics[mainMetric];
  if (value === undefined) return '';
  const what =
    version === undefined
      ? metricTitle(mainMetric, classes)
      : `Version ${version.age} has ${metricLabel(mainMetric, classes, metrics)}`;
  const figure = `${what} ${metricValue(mainMetric, value)}`;
  if (passedOver !== undefined) return `${figure}. The ${passedOver.role} version is ${passedOver.age}.`;
  if (isConverged) return taken === undefined ? `${figure}.` : `${figure}, after ${duration(taken)}.`;
  const of = target === undefined ? '' : ` of ${target.value}`;
  return `${figure}${of}${left === undefined ? '' : `, about ${duration(left)} left`}.`;
}
