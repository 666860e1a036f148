/** Summarizes the status of a namespace in two sentences. Pure. */

import { duration, plural } from './page/format.ts';
import { metricLabel } from './page/metric-labels.ts';
import { metricTitle, metricValue } from './page/metrics.ts';
import { isAtRest, standingOf } from './page/standing.ts';
import type { ShownModel, ShownNetwork, ShownProblem, Verdict } from './page-state.ts';

export function verdictOf(networks: readonly ShownNetwork[], problems: readonly ShownProblem[]): Verdict {
  const validators = networks.flatMap((network) => network.validators);
  const models = networks.flatMap((network) => network.models);
  const fleets = networks.flatMap((network) => network.fleets);
  if (networks.length === 0) {
    return {
      mood: 'empty',
      title: 'Nothing runs here yet.',
      text: 'Apply a fleet and a model, or look into another namespace.',
      commands: ['kubectl apply -f manifests/validator.yaml', 'murmur ui --namespace NAME'],
    };
  }
  const ready = validators.filter(({ isReady }) => isReady).length;
  const stopped = validators.filter(({ health }) => health === 'stopped').length;
  const wanted = Math.max(
    validators.length - stopped,
    fleets.reduce((sum, fleet) => sum + fleet.wanted, 0),
  );
  const stoppedText = stopped === 0 ? '' : `, and ${stopped} ${stopped === 1 ? 'is' : 'are'} stopped`;
  const readyText = `${ready} of ${plural(wanted, 'validator')} ${wanted === 1 ? 'is' : 'are'} ready${stoppedText}.`;
  if (problems.length > 0) {
    const title =
      problems.length === 1 ? 'One problem needs attention.' : `${problems.length} problems need attention.`;
    return { mood: 'bad', title, text: [...models.flatMap(stillAnswersText), readyText].join(' ') };
  }
  if (ready === 0 && fleets.length > 0 && fleets.every((fleet) => fleet.wanted === 0)) {
    const rest = models.some(({ state }) => state.phase === 'Asleep') ? 'asleep' : 'stopped';
    return { mood: 'good', title: `The validators are ${rest}.`, text: 'Their volumes and keys are kept.' };
  }
  const [only] = models;
  const text = [...(models.length === 1 && only !== undefined ? [progressOf(only)] : []), readyText].join(' ').trim();
  if (only === undefined && networks.some(({ joint }) => joint?.waiting !== undefined))
    return { mood: 'busy', title: 'No agreement with other owners is in force.', text };
  if (only === undefined) {
    return { mood: 'busy', title: 'There is no model to learn yet.', text: `${readyText} Apply a Model to begin.` };
  }
  const arriving = models.find(({ pretrained }) => pretrained?.download !== undefined);
  if (arriving !== undefined)
    return {
      mood: 'busy',
      title: `${arriving.name} is being downloaded.`,
      text: `${arriving.pretrained?.download}. ${readyText}`,
    };
  if (models.every(({ state }) => state.phase === 'Serving'))
    return { mood: 'good', title: models.length === 1 ? `${only.name} is ready.` : 'All models are ready.', text };
  // What training has reached says little while another version answers.
  const pinned = models.find(({ passedOver }) => passedOver !== undefined);
  if (pinned?.servedVersion !== undefined)
    return { mood: 'good', title: `${pinned.name} is pinned to version ${pinned.servedVersion.age}.`, text };
  const withTarget = models.filter(({ target }) => target !== undefined);
  if (withTarget.length > 0 && withTarget.every(({ isConverged }) => isConverged)) {
    const title =
      models.length === 1 ? `${only.name} has reached its target.` : 'All models have reached their targets.';
    return { mood: 'good', title, text };
  }
  if (
    models.every(({ code, isConverged }) => code?.isCompleted || isConverged) &&
    models.some(({ code }) => code?.isCompleted)
  ) {
    const title = models.length === 1 ? `${only.name} has finished its rounds.` : 'All models are trained.';
    return { mood: 'good', title, text };
  }
  if (
    models.every(
      (model) =>
        isAtRest(model) ||
        model.state.phase === 'Serving' ||
        (model.state.phase === 'Trained' && model.plateau === undefined),
    )
  )
    return {
      mood: 'good',
      title: models.length === 1 ? `${only.name} ${standingOf(only)}.` : 'No model is being trained.',
      text,
    };
  const learning = models.filter(
    ({ state, isConverged, plateau }) =>
      !isConverged && (state.phase === 'Training' || (state.phase === 'Trained' && plateau !== undefined)),
  );
  const [first] = learning;
  const loading = models.find((model) => model.loading !== undefined)?.loading;
  const waiting = models.find(({ state }) => state.phase === 'Waiting');
  if (first === undefined && loading === undefined && waiting !== undefined && ready > 0 && ready === wanted)
    return { mood: 'busy', title: `${waiting.name} ${standingOf(waiting)}.`, text };
  if (first === undefined) return { mood: 'busy', title: `The validators are ${loading ?? 'starting'}.`, text };
  const improving = learning.filter(({ plateau }) => plateau === undefined);
  const [next] = improving;
  if (next === undefined) {
    const title = `${learning.length === 1 ? `${first.name} has` : `${learning.length} models have`} stopped improving.`;
    return { mood: learning.some(({ target }) => target !== undefined) ? 'busy' : 'good', title, text };
  }
  const title = improving.length === 1 ? `${next.name} is learning.` : `${improving.length} models are learning.`;
  return { mood: 'busy', title, text };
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
  const subject =
    version === undefined
      ? metricTitle(mainMetric, classes)
      : `Version ${version.age} has ${metricLabel(mainMetric, classes, metrics)}`;
  const figure = `${subject} ${metricValue(mainMetric, value)}`;
  if (passedOver !== undefined) return `${figure}. The ${passedOver.role} version is ${passedOver.age}.`;
  if (isConverged) return taken === undefined ? `${figure}.` : `${figure}, after ${duration(taken)}.`;
  const of = target === undefined ? '' : ` of ${target.value}`;
  return `${figure}${of}${left === undefined ? '' : `, about ${duration(left)} left`}.`;
}
