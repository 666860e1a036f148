import type { Answer, Call, ModelServer } from '../../ml/serving/index.ts';
import type { CharterModel } from '../../network/membership/index.ts';

/** Another owner gets at most this share of the time, */
const MAX_TIME_SHARE = 0.1;
/** and one answer in this time. */
const MIN_PAUSE_MS = 1000;

/** Whether other owners check the answers of a model. It depends on agreed fields only. */
export const isCheckedByOthers = ({ spec: { learning, data } }: CharterModel): boolean =>
  learning.audit !== undefined && data?.partition !== 'own';

export interface ForeignChecksOptions {
  /** See `isCheckedByOthers`. */
  readonly isShared: (uid: string) => boolean;
  readonly server: Pick<ModelServer, 'answerForwarded'>;
  /** Monotonic clock, in milliseconds. */
  readonly monotonic: () => number;
}

/** Gives other owners signed answers of certified versions, rarely enough that they cannot use this validator for serving. */
export class ForeignChecks {
  readonly #options: ForeignChecksOptions;
  /** By owner; infinite while a call is open. */
  readonly #notBefore = new Map<string, number>();

  constructor(options: ForeignChecksOptions) {
    this.#options = options;
  }

  /** Undefined if there is no answer now. The other seat then asks again. */
  async answer(uid: string, call: Call, owner: string): Promise<Answer | undefined> {
    const { isShared, server, monotonic } = this.#options;
    const began = monotonic();
    const isCheck = call.needsReceipt === true && call.cid !== undefined && isShared(uid);
    if (!isCheck || began < (this.#notBefore.get(owner) ?? began)) return undefined;
    this.#notBefore.set(owner, Number.POSITIVE_INFINITY);
    try {
      return await server.answerForwarded(uid, call);
    } finally {
      this.#notBefore.set(owner, began + Math.max(MIN_PAUSE_MS, (monotonic() - began) / MAX_TIME_SHARE));
    }
  }
}
