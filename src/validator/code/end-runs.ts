/** Gives the code the result of its run, so that it can save its files before its pod is deleted. */
import type { Logger } from 'pino';
import { errorMessage } from '../../lib/base/index.ts';
import type { RunEnd, Snapshot } from '../../ml/learning/index.ts';
import type { CharterModel } from '../../network/membership/index.ts';
import type { Tasks } from '../learn/model-tasks.ts';
import type { StoredVersions } from '../replicas/stored-versions.ts';
import { withWeightsOf } from '../versions/round-versions.ts';
import type { SiteRecord } from './site-record.ts';

/** Lines that crash or hang after the last round must not keep the run from ending. */
const MAX_ATTEMPTS = 2;

export interface EndRunsOptions {
  readonly tasks: Tasks;
  readonly stored: Pick<StoredVersions, 'candidate' | 'manifest' | 'read'>;
  readonly recordOf: (uid: string) => SiteRecord | undefined;
  /** Whether nothing is left to train or to measure. */
  readonly isTrained: (model: CharterModel) => boolean;
  readonly onEnded: () => void;
  readonly log: Logger;
}

export class EndRuns {
  readonly #options: EndRunsOptions;
  readonly #busy = new Set<string>();
  readonly #failures = new WeakMap<SiteRecord, number>();

  constructor(options: EndRunsOptions) {
    this.#options = options;
  }

  /** Whether the code still has to get the present result. */
  isDue(uid: string): boolean {
    const { stored, recordOf } = this.#options;
    const [record, version] = [recordOf(uid), stored.candidate(uid)];
    return record !== undefined && version !== undefined && record.endedWith !== version.cid.toString();
  }

  /** Begins what is due, and does not wait for it. */
  look(signal: AbortSignal): void {
    const { tasks, isTrained, log } = this.#options;
    for (const { model } of tasks.list()) {
      const { uid } = model;
      if (this.#busy.has(uid) || !this.isDue(uid) || !isTrained(model)) continue;
      this.#busy.add(uid);
      this.#end(model, signal)
        .catch((err: unknown) => log.debug({ err, model: model.name }, 'the code cannot get the result of its run yet'))
        .finally(() => this.#busy.delete(uid));
    }
  }

  async #end({ uid }: CharterModel, signal: AbortSignal): Promise<void> {
    const { tasks, stored, recordOf, onEnded } = this.#options;
    const [learner, record, cid] = [tasks.get(uid)?.learner, recordOf(uid), stored.candidate(uid)?.cid];
    if (learner === undefined || record === undefined || cid === undefined) return;
    const end = (weights: Snapshot): Promise<RunEnd> =>
      learner.endRun(weights).catch((error: unknown) => {
        const failures = (this.#failures.get(record) ?? 0) + 1;
        this.#failures.set(record, failures % MAX_ATTEMPTS);
        if (failures < MAX_ATTEMPTS || signal.aborted) throw error;
        const warning = `The code has not ended after its last round, so it may not have saved its files. ${errorMessage(error)}`;
        return { metrics: {}, warnings: [warning] };
      });
    const manifest = await stored.manifest(cid, signal);
    const read = () => stored.read(cid, signal);
    const found = await withWeightsOf(manifest, tasks.get(uid)?.loop?.common, read, end);
    record.ended(cid.toString(), found);
    onEnded();
    await record.save();
  }
}
