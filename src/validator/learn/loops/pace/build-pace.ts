import { everyAgeOf, hasAdaptivePace } from '../../../../api/index.ts';
import type { TrainingModel } from '../../../../network/membership/index.ts';
import type { ValidatorContext } from '../../../context/context.ts';
import type { TrainingGate } from '../../../training-gate.ts';
import type { CertifiedVersions } from '../../certified-versions.ts';
import type { ModelTask } from '../../model-task.ts';
import type { Tasks } from '../../model-tasks.ts';
import type { ModelTaskOptions } from '../../task-options.ts';
import { AdaptivePace } from './adaptive-pace.ts';
import { isFullSpeed } from './full-speed.ts';

export interface PaceComponents extends Pick<ValidatorContext, 'world' | 'overlay' | 'topology' | 'events'> {
  readonly tasks: Tasks;
  readonly versions: Pick<CertifiedVersions, 'advance' | 'latest' | 'reports'>;
  readonly gate: TrainingGate;
  /** The validators whose training counts, this one included. */
  readonly trainers: (uid: string) => readonly string[];
  readonly isAtPlateau: (uid: string) => boolean;
}

const isAdaptive = ({ spec }: TrainingModel): boolean => hasAdaptivePace(spec.learning);

/** Gives models their pace, and tells those who wait for their age. */
export function buildPace(components: PaceComponents): Pick<ModelTaskOptions, 'pace' | 'aged'> {
  const { tasks, versions, gate, trainers, isAtPlateau, overlay, topology, world, events } = components;
  const peers = (uid: string): readonly string[] => trainers(uid).filter((peer) => peer !== overlay.peerId);
  const isTraining = ({ model, learner }: ModelTask): boolean =>
    learner !== undefined && gate.state(model.uid) === 'train';
  const isFast = ({ model, progress }: ModelTask): boolean =>
    isAdaptive(model) &&
    isFullSpeed(model.spec, {
      age: progress.age,
      certifiedAge: (versions.latest(model.uid) ?? (model.isLost ? undefined : model.certified))?.age ?? 0,
      metrics: versions.reports.of(model).best?.metrics ?? progress.metrics,
      isAtPlateau: isAtPlateau(model.uid),
      peers: peers(model.uid).map((peer) =>
        topology()
          .report(peer)
          ?.models.find(({ uid }) => uid === model.uid),
      ),
    });
  const reportedHeights = new WeakMap<object, number>();
  return {
    pace(model) {
      const task = tasks.get(model.uid);
      if (task === undefined || !isAdaptive(model)) return undefined;
      return new AdaptivePace({
        ...world,
        spec: model.spec,
        cores: world.cpuLimit(),
        isFullSpeed: () => isTraining(task) && isFast(task),
        hasPeers: () => peers(model.uid).length > 0,
        // The own fleet is nearer, and would let a seat run ahead of the other owners.
        follows: (peer) => topology().seatView() === undefined || topology().ownerOf(peer) !== undefined,
        otherModels: () =>
          tasks
            .list()
            .filter((other) => other !== task && isTraining(other))
            .map((other) => ({
              isFullSpeed: isFast(other),
              waitMilliseconds: other.model.spec.learning.waitMilliseconds,
            })),
      });
    },
    aged(task) {
      const { model } = task;
      const { age } = task.progress;
      versions.advance(model.uid, age);
      // Only reports tell peers that training has begun, let slow ones adopt the age, and open the heights of a joint network.
      const height = isAdaptive(model) ? Math.floor(age / everyAgeOf(model.spec)) : 0;
      if (reportedHeights.get(task) === height) return;
      reportedHeights.set(task, height);
      events.emit('aged');
    },
  };
}
