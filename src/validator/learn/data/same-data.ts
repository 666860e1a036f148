import { LABELS } from '../../../api/index.ts';
import { concat, DataError, notData, safe } from '../../../ml/data/index.ts';
import type { TrainingModel } from '../../../network/membership/index.ts';
import type { ModelReport } from '../../../network/overlay/index.ts';
import type { LoadedData } from '../learner/start-learner.ts';
import { type DataWatch, POLL_MS } from './data-watch.ts';

/**
 * Compares the shared data that this validator has read with those of the others. The file behind a Model can be edited while
 * validators run. They notice it at different times, and then read it again.
 *
 * The largest group of validators with the same data goes on, and the others read theirs again until they are the same. Validators that
 * wait report what they have read as well, so the new data win as soon as most validators have read them.
 */
export class SameData {
  readonly #model: () => TrainingModel;
  readonly #reports: (uid: string) => readonly ModelReport[];
  readonly #watch: DataWatch | undefined;
  #digest: string | undefined;

  /**
   * @param model as in the newest charter, since validators name their data by its generation
   * @param reports what the other validators report of a model
   * @param watch notices changes while the model learns; absent: they are noticed after a restart
   */
  constructor(model: () => TrainingModel, reports: (uid: string) => readonly ModelReport[], watch?: DataWatch) {
    this.#model = model;
    this.#reports = reports;
    this.#watch = watch;
  }

  /** Digest of the shared data that were read last; undefined if they cannot change. */
  get digest(): string | undefined {
    return this.#digest;
  }

  /** To be called before the data are loaded. */
  async begin(signal?: AbortSignal): Promise<void> {
    await this.#watch?.begin(signal);
  }

  /** Whether the data may change while the model learns. Then `look` must be called now and then. */
  get mayChange(): boolean {
    return this.#watch?.isNeeded === true;
  }

  /** Milliseconds until the next call. @throws DataError if the data were changed and must be read again */
  async poll(signal: AbortSignal): Promise<number> {
    return this.#watch?.poll(this.#digest, signal) ?? POLL_MS;
  }

  /** Takes the digest of data that were just loaded, and checks it. @throws DataError after closing the data */
  async take(loaded: LoadedData): Promise<void> {
    this.#digest = loaded.digest;
    try {
      this.check();
    } catch (error) {
      await loaded.release?.();
      throw error;
    }
  }

  /** @throws DataError where more validators have read other data than have read these */
  check(): void {
    if (this.#digest === undefined) return;
    const { uid, generation, spec } = this.#model();
    const counts = new Map([[this.#digest, 1]]);
    for (const { data } of this.#reports(uid)) {
      // With another spec the data may be others.
      if (data?.generation === generation) counts.set(data.digest, (counts.get(data.digest) ?? 0) + 1);
    }
    const [same, most] = [counts.get(this.#digest) ?? 1, Math.max(...counts.values())];
    if (most <= same) return;
    throw new DataError(
      'DataChanged',
      concat(
        safe`The data are not those that ${most} other validators have read: they were changed in the meantime. This validator waits `,
        'until they are the same, usually a few minutes. ',
        safe`If they stay different, delete all pods together: kubectl delete pods -l ${LABELS.network}=${notData(spec.network)}. `,
        'To keep the earlier data, restore them.',
      ),
    );
  }
}
