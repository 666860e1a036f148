import { weightOf } from '../../network/trust/index.ts';
import type { ValidatorContext } from '../context/context.ts';
import type { Tasks } from '../learn/model-tasks.ts';
import type { Chunks } from '../replicas/build-chunks.ts';
import type { Service } from '../service.ts';
import type { ChainFollower } from '../settlement/follow-chain.ts';
import type { WorkEvents } from '../settlement/work-events.ts';
import type { Versions } from '../versions/versions.ts';
import { type AnswerResultsOptions, answerResults } from './answer-results.ts';
import { JobTraining } from './job-training.ts';
import { KeptResults } from './kept-results.ts';

export interface JobsComponents
  extends Pick<ValidatorContext, 'world' | 'log' | 'state' | 'overlay' | 'charter' | 'topology' | 'problems'>,
    Pick<AnswerResultsOptions, 'isShared'> {
  readonly tasks: Tasks;
  readonly versions: Pick<Versions, 'advance'>;
  readonly chunks: Pick<Chunks, 'holdings' | 'fetcher'>;
  readonly work: WorkEvents;
  /** Undefined for a role that makes no statements. */
  readonly settlement: Pick<ChainFollower, 'partOf'> | undefined;
}

/** Trains the models of jobs while that is paid, keeps their results, and gives those to the buyers. */
export function buildJobs(components: JobsComponents): Service {
  const { overlay, charter, topology, state, problems, world, log } = components;
  const { tasks, versions, chunks, work, settlement, isShared } = components;
  const { chunks: store, certificates, reputation } = state;
  const results = new KeptResults({ ...chunks, charter, store, peers: () => topology().peers(), log });
  const keep = (until: AbortSignal) => problems.writing('results', () => results.sync(until));
  answerResults({ overlay, charter, results, store, certificates, isShared });
  const gate = new JobTraining({
    charter,
    tasks: () => tasks.list(),
    colleagues(uid) {
      const voters = topology().voters();
      return voters.flatMap(({ peerId }) => {
        const isColleague = peerId !== overlay.peerId && !reputation.isConvicted(peerId);
        const report = isColleague ? topology().report(peerId) : undefined;
        const model = report?.models.find((one) => one.uid === uid);
        return model === undefined ? [] : { ...model, peerId };
      });
    },
    hasHonest(peers) {
      const voters = topology().voters();
      return 3n * weightOf(voters.filter(({ peerId }) => peers.includes(peerId))) > weightOf(voters);
    },
    work,
    settlement,
    certifyAt: (uid, height) => versions.advance(uid, height),
    now: world.now,
    log,
  });
  return {
    gate,
    loops: [
      { what: 'keep the results of jobs', everyMs: 1_000, run: keep },
      { what: 'finish the versions of jobs', everyMs: 1_000, run: () => gate.look() },
    ],
    modelReport: ({ uid }) => (tasks.get(uid) && gate.state(uid) === 'paused' ? { isPaused: true } : {}),
    blocksInUse: () => results.inUse(),
  };
}
