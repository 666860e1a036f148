/** One simulated site: a learner whose code runs on this machine, in the common rounds of the others. */
import { mkdir } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as wait } from 'node:timers/promises';
import type { ModelCode, SiteReport } from '../../../api/index.ts';
import { aborted, errorMessage } from '../../../lib/base/index.ts';
import { type Disk, realDisk } from '../../../lib/disk/index.ts';
import type { PartitionSlot } from '../../../ml/data/index.ts';
import {
  CodeFailedError,
  CodeGoneError,
  createLearner,
  type HeldWeights,
  holdWeights,
  isStored,
  type Learner,
} from '../../../ml/learning/index.ts';
import type { TrainingModel } from '../../../network/membership/index.ts';
import type { Certified } from '../../learn/loops/common-rounds/certified.ts';
import { CommonLoop, type CommonLoopOptions } from '../../learn/loops/common-rounds/common-loop.ts';
import { NO_HISTORY, type RoundHistory, withState } from '../../learn/loops/common-rounds/history/round-history.ts';
import type { State } from '../../learn/loops/common-rounds/rules/state.ts';
import type { CommonRounds } from '../../learn/loops/common-rounds/types.ts';
import { codeDescriptionOf, runOfLearner, withAdopted } from '../../learn/run/training-run.ts';
import { codeOverLink } from '../code-over-link.ts';
import { type LocalPod, openLocalPod, roomOfMachine } from '../local-pod.ts';
import { SiteFiles } from '../site-files.ts';
import { SiteRecord } from '../site-record.ts';
import { loopback } from './loopback.ts';

/** Once a run is over, its end is noticed within this time. */
const ENDING_MS = 5;
/** The code cannot change during a simulation, so one digest names it. */
const RUN = '0';

export class SiteFailedError extends Error {
  readonly site: string;

  constructor(site: string, cause: unknown) {
    super(errorMessage(cause), { cause });
    this.site = site;
  }
}

export type Figures = Readonly<Record<string, number>>;

export interface SiteOptions extends Pick<CommonLoopOptions, 'keys' | 'fleet' | 'folder' | 'maxBytesToAll'> {
  readonly name: string;
  readonly model: TrainingModel & { readonly spec: { readonly code: ModelCode } };
  readonly slot: PartitionSlot;
  readonly roundsOf: (peer: string) => CommonRounds | undefined;
  /** The code has measured the result of a round. */
  readonly onRound: (round: number, rounds: number | undefined, figures: Figures) => void;
}

/** What a site has when the run is over. */
export interface SiteEnd {
  readonly report: SiteReport;
  readonly status: CommonRounds['status'];
  readonly history: RoundHistory;
  /** As in the manifest of a version. */
  readonly description: { readonly code: object };
  /** Those of the best round. The caller disposes of them. */
  readonly weights: HeldWeights;
}

export class SimulatedSite {
  readonly files: SiteFiles;
  readonly local: Promise<LocalPod>;
  readonly #options: SiteOptions;
  readonly #record: SiteRecord;
  #loop: CommonLoop | undefined;
  #history = NO_HISTORY;
  /** Those of `learning.privacy`. */
  #stepsLeft: number;

  constructor(options: SiteOptions) {
    const folder = path.join(options.folder, 'site');
    this.#options = options;
    this.#stepsLeft = options.model.spec.learning.privacy?.steps ?? Number.POSITIVE_INFINITY;
    this.#record = new SiteRecord(path.join(folder, 'record.json'), scratchDisk, RUN);
    this.files = new SiteFiles({ folder, disk: scratchDisk, room: () => Number.POSITIVE_INFINITY });
    // Owners agree on the tensors before they train.
    const knownTensors = async () => ({ names: [], fixed: options.fleet().seats !== undefined });
    this.local = openLocalPod({ kept: { files: this.files, run: RUN }, knownTensors });
  }

  get rounds(): CommonRounds | undefined {
    return this.#loop?.common;
  }

  /**
   * Takes part until the signal ends it, since slower members still need its notes.
   * @param onEnd the code has got the result, and has run its last lines
   * @throws SiteFailedError
   */
  async run(signal: AbortSignal, onEnd: (end: SiteEnd) => void): Promise<void> {
    while (!signal.aborted)
      await this.#learn(signal, onEnd).catch((error: unknown) => {
        // A script that starts itself again gets a new learner, as on a validator.
        if (!signal.aborted && !(error instanceof CodeGoneError)) throw new SiteFailedError(this.#options.name, error);
      });
  }

  async #learn(signal: AbortSignal, onEnd: (end: SiteEnd) => void): Promise<void> {
    const { name, model, slot, folder } = this.#options;
    const link = (await this.local).pod.connect();
    const site = { name, record: this.#record, monotonic, takeSteps: async () => this.#takeSteps() };
    const code = codeOverLink(
      link,
      model,
      model.spec.code,
      { room: roomOfMachine(model.spec), folder: path.join(folder, 'incoming') },
      site,
    );
    const learner = createLearner({ model, partition: slot, data: new Uint8Array(), code, log: () => undefined });
    const ended = new AbortController();
    const end = AbortSignal.any([signal, ended.signal]);
    end.addEventListener('abort', link.close);
    try {
      signal.throwIfAborted();
      await learner.ready();
      const final = Promise.withResolvers<State>();
      const loop = this.#loopOf(learner, final.resolve);
      this.#loop = loop;
      const running = loop.run(end);
      const gone = aborted(link.broken).then(() => link.broken.throwIfAborted());
      const state = await Promise.race([final.promise, running, gone]);
      if (state === undefined) return;
      onEnd(await this.#end(learner, loop, state));
      await running;
    } finally {
      ended.abort();
      await learner.close();
      await this.#loop?.close();
      this.#loop = undefined;
    }
  }

  #loopOf(learner: Learner, onFinal: (state: State) => void): CommonLoop {
    const { model, keys, roundsOf, onRound } = this.#options;
    const run = runOfLearner(model.spec, learner, withAdopted(RUN, learner));
    if (run === undefined) throw new RangeError('Only code can be simulated.');
    /** Nothing is certified. The last state stands for the version that would end the run. */
    let last: Certified | undefined;
    const loop: CommonLoop = new CommonLoop({
      ...{ ...this.#options, ...loopback(keys.self, roundsOf), ...WITHOUT_FLEET_LIFE },
      ...{ learner, run, disk: scratchDisk, monotonic, now: Date.now, sleep },
      rest: (milliseconds, signal) => sleep(last === undefined ? milliseconds : ENDING_MS, signal),
      update: (leased) => learner.update(leased),
      isSpent: () => this.#stepsLeft === 0,
      warn: (sentence) => this.#record.warned({ warnings: [sentence] }),
      newest: () => last,
      certify(_height, isLast) {
        const claim = loop.common?.claim;
        if (isLast && claim?.state.due !== undefined) last = { ...claim, weights: claim.state.due, isSameRun: true };
      },
      onTaken: ({ age, rounds }) => {
        const ofTraining = age === 0 ? {} : this.#record.ofTraining;
        // An error of the learner ends the rounds too.
        learner.evaluate().then(
          ({ metrics, otherMetrics }) => onRound(age, rounds, { ...metrics, ...otherMetrics, ...ofTraining }),
          () => undefined,
        );
      },
      onSettled: (state) => {
        this.#history = withState(this.#history, state, 1);
        if (state.isOver && state.best === undefined) onFinal(state);
      },
      onFinal: () => last && onFinal(last.state),
    });
    return loop;
  }

  async #end(learner: Learner, { common }: CommonLoop, { best }: State): Promise<SiteEnd> {
    const found = best && (await common?.lend(best, (weights) => learner.endRun(weights)));
    if (best === undefined || common === undefined || found === undefined)
      throw new CodeFailedError('The run has ended without a trained round. Check that the loop has rows and steps.');
    this.#record.ended(best.digest, found);
    const weights = await common.lend(best, async ({ stream }) => (isStored(stream) ? holdWeights(stream) : undefined));
    if (weights === undefined) throw new RangeError('The best weights are not stored.');
    const description = codeDescriptionOf(learner.code);
    // Here the weights travel on no link.
    const { slowExchange: _, ...status } = common.status;
    return { report: this.#record.report, status, history: this.#history, description, weights };
  }

  #takeSteps(): number {
    const steps = Math.min(this.#stepsLeft, this.#options.model.spec.learning.localSteps);
    this.#stepsLeft -= steps;
    return steps;
  }
}

const monotonic = (): number => performance.now();
const sleep = (milliseconds: number, signal: AbortSignal): Promise<void> => wait(milliseconds, undefined, { signal });

/** A simulation has one run, no earlier versions, and nobody who pauses or convicts a member. */
const WITHOUT_FLEET_LIFE = {
  pinsFirst: false,
  firstAge: () => 0,
  countFrom: async () => undefined,
  rowsAge: () => 0,
  spentSteps: () => 0,
  certifiedHeight: () => Number.POSITIVE_INFINITY,
  readVersion: () => Promise.reject(new RangeError('A simulation has no versions.')),
  isPaused: () => false,
  isFailing: () => false,
  isConvicted: () => false,
  onLie: () => undefined,
  onTrained: () => undefined,
  onCollectorsFailed: () => undefined,
} satisfies Partial<CommonLoopOptions>;

/** Nothing has to outlast a power cut, so no write waits for the disk. */
const scratchDisk: Disk = {
  ...realDisk,
  mkdir,
  async open(...given) {
    const file = await realDisk.open(...given);
    return { writeFile: (data) => file.writeFile(data), sync: async () => undefined, close: () => file.close() };
  },
};
