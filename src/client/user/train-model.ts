import type { DataFile } from '../../ml/data/index.ts';
import {
  type BackendName,
  createLearner as createRealLearner,
  type Learner,
  type LearnerInit,
  type LearnerLog,
  TrainingDivergedError,
} from '../../ml/learning/index.ts';
import { MAX_USER_PAYLOAD_BYTES, UserError, type UserOffer } from '../../ml/user-protocol/index.ts';
import type { TrainingModel } from '../../network/membership/index.ts';
import { askValidator, type Dialer, failureText } from './ask-validator.ts';
import type { LocalRows } from './own-table.ts';

/** Share of a user's rows that are held out, to measure the model on them. */
const HELD_OUT = 0.2;

export interface OwnModelOptions {
  readonly overlay: Dialer['overlay'];
  readonly data: DataFile;
  /** Name of the table, for messages. */
  readonly file: string;
  readonly backend?: BackendName | undefined;
  readonly log?: LearnerLog | undefined;
  readonly createLearner?: ((init: LearnerInit) => Learner) | undefined;
}

/** A model after an update on the user's own rows. */
export interface TrainedModel {
  readonly age: number;
  readonly loss: number;
  /** The weights. Those of a large model are compressed. */
  readonly frame: Uint8Array;
}

/** The user's own model: starts from a validator's weights and is trained on the user's rows, on this machine. */
export class OwnModel {
  readonly #options: OwnModelOptions;
  #learner: Learner | undefined;

  constructor(options: OwnModelOptions) {
    this.#options = options;
  }

  /**
   * Loads the weights of the first validator that sends them, and trains one update.
   * @throws UserError with the reason `data` if training diverges
   */
  async train(
    model: TrainingModel,
    rows: LocalRows,
    validators: readonly { readonly peerId: string; readonly offer: UserOffer }[],
    signal: AbortSignal,
  ): Promise<TrainedModel | undefined> {
    const { overlay, log, file } = this.#options;
    const [first] = validators;
    if (first === undefined) return undefined;
    this.#learner ??= await this.#startLearner(model, rows, first.offer);
    const learner = this.#learner;
    for (const { peerId } of validators) {
      try {
        const { frame } = await askValidator(overlay, peerId, { v: 1, k: 'weights', model: model.uid }, signal);
        await learner.adopt(frame);
        break;
      } catch (error) {
        signal.throwIfAborted();
        log?.('debug', 'a validator did not send its weights', { peer: peerId, reason: failureText(error) });
      }
    }
    const { age, loss } = await learner.update().catch((error: unknown) => {
      if (!(error instanceof TrainingDivergedError)) throw error;
      throw new UserError(
        'data',
        `Training of model ${model.name} on ${file} diverged: the loss or the weights are NaN or infinite. Look for values far ` +
          "outside the range of the model's data. If there are none, ask the owner of the Model for a lower learning rate.",
        { cause: error },
      );
    });
    const frame = await learner.frame(MAX_USER_PAYLOAD_BYTES);
    if (frame.byteLength <= MAX_USER_PAYLOAD_BYTES) return { age, loss, frame };
    throw new UserError(
      'data',
      `The compressed model has ${frame.byteLength} bytes, a user can send ${MAX_USER_PAYLOAD_BYTES}. Share data only.`,
    );
  }

  async close(): Promise<void> {
    await this.#learner?.close();
  }

  async #startLearner(model: TrainingModel, { table, spec, schema }: LocalRows, offer: UserOffer): Promise<Learner> {
    const { data, file, backend, log = () => undefined, createLearner = createRealLearner } = this.#options;
    const testRows = Math.max(1, Math.floor(table.rows * HELD_OUT));
    const learner = createLearner({
      model: {
        uid: model.uid,
        name: model.name,
        probeSeed: model.probeSeed,
        spec: {
          ...model.spec,
          // A user takes no part in the fleet's strategy.
          learning: { ...model.spec.learning, strategy: 'gossip' },
          architecture:
            offer.layers === undefined ? (offer.architecture ?? model.spec.architecture) : { layers: offer.layers },
          data: {
            ...spec,
            ...(offer.shape === undefined ? {} : { shape: offer.shape }),
            partition: 'iid',
            // Only validators choose the best weights.
            split: { ...spec.split, testRows, validationRows: 0 },
          },
        },
      },
      partition: { index: 0, of: 1 },
      data,
      dataName: file,
      split: 'none',
      scaling: offer.scaling,
      encoding: offer.encoding,
      targetScaling: offer.targetScaling,
      schema,
      backend,
      log,
    });
    try {
      await learner.ready();
      return learner;
    } catch (error) {
      await learner.close();
      throw error;
    }
  }
}
