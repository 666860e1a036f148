import { DataError, type DataFile, fromData } from '../../ml/data/index.ts';
import type { BackendName, Learner, LearnerInit, LearnerLog } from '../../ml/learning/index.ts';
import { type DataTaken, type ModelTaken, UserError } from '../../ml/user-protocol/index.ts';
import { hasData, type Member, type TrainingModel } from '../../network/membership/index.ts';
import type { Overlay } from '../../network/overlay/index.ts';
import { agreedSchema, withAgreedClasses } from './agree-schema.ts';
import { askValidator, connectTo, failureText, validatorsOf } from './ask-validator.ts';
import { rankValidators } from './choose.ts';
import { type FoundValidator, ValidatorFinder } from './find-validators.ts';
import { type ByPosition, type LocalRows, readByPosition, readBySchema } from './own-table.ts';
import { RowSender } from './send-rows.ts';
import { OwnModel } from './train-model.ts';

/** What a user shares: encrypted rows, models that are trained on them locally, or both. */
export type Share = 'data' | 'model' | 'both';

/** How a user is set up. */
export interface UserInit {
  /** Started; a member of the charter with role `user`. The caller stops it. */
  readonly overlay: Pick<Overlay, 'peerId' | 'charter' | 'peers' | 'dial' | 'request' | 'findProviders' | 'subscribe'>;
  /** `namespace/network`. */
  readonly network: string;
  /** Name of the Model. */
  readonly model: string;
  readonly share: Share;
  /** Maximum number of validators to send to in a round. */
  readonly to: number;
  /** The user's table as stored, in any format that a Model's data may have. */
  readonly data: DataFile;
  /** Name of the table, for messages. */
  readonly file: string;
  /** Label column; that of the Model if it is left out. */
  readonly label?: string | undefined;
  /** An address at which a validator can be dialed from here; its charter addresses if it gives none. */
  readonly reach?: ((validator: Member, signal: AbortSignal) => Promise<string | undefined>) | undefined;
  readonly backend?: BackendName | undefined;
  readonly log?: LearnerLog | undefined;
  readonly createLearner?: ((init: LearnerInit) => Learner) | undefined;
  /** Unix milliseconds. Default: Date.now. */
  readonly now?: (() => number) | undefined;
  /** Milliseconds to wait for the first validator that takes users of the model. Default: 60 000. */
  readonly patienceMilliseconds?: number | undefined;
  /** Aborts `open` while it waits for a validator. */
  readonly signal?: AbortSignal | undefined;
}

/** What one validator did with what it was sent. */
export interface Sent {
  /** Name of the ValidatorNode. */
  readonly validator: string;
  readonly peerId: string;
  /** Rows that it has of this user, and until when (unix seconds). */
  readonly data?: Omit<DataTaken, 'v'>;
  /** Whether it merged the model. */
  readonly model?: Omit<ModelTaken, 'v'>;
  /** Why it took nothing, as a sentence. */
  readonly refused?: string;
}

/** The outcome of one round. */
export interface Round {
  /** Rows of the user's table. */
  readonly rows: number;
  /** The local model after its update; absent if only data are shared. */
  readonly own?: { readonly age: number; readonly loss: number };
  readonly sent: readonly Sent[];
  /** Validators that take users of this model, as found in this round. */
  readonly found: number;
  /** Lowest accuracy that they report, 0..1; undefined where none does. */
  readonly accuracy: number | undefined;
}

/**
 * A user of a model: Algorithm 2 of gossip learning (Hegedus, Danner, Jelasity 2021). Each `round` trains the user's model on its
 * own rows, starting from a validator's weights, and sends what is to be shared. Rows leave this process only sealed to
 * the chosen validators, once each; they go to another validator only when one of these is gone.
 */
export class User {
  readonly #init: UserInit;
  /** The file as read without the model's schema, which is fetched from validators later. */
  #byPosition: ByPosition;
  readonly #finder: ValidatorFinder;
  readonly #rows: RowSender;
  readonly #ownModel: OwnModel;
  #own: LocalRows | undefined;

  private constructor(init: UserInit, byPosition: ByPosition) {
    this.#init = init;
    this.#byPosition = byPosition;
    this.#finder = new ValidatorFinder({ ...init, now: init.now ?? Date.now });
    this.#rows = new RowSender(init.overlay, init.network);
    this.#ownModel = new OwnModel(init);
  }

  /**
   * Reads the table. Where it has names or categories, validators are asked for those of the model.
   * @throws UserError when the network has no such model, it takes no users, or the table does not fit
   * @throws DataError when the table cannot be read
   */
  static async open(init: UserInit): Promise<User> {
    const model = modelOf(init);
    const byPosition = await readByPosition(init, model);
    const user = new User(init, byPosition);
    if (byPosition.problem === undefined) return user;
    try {
      await user.#readByValidators(model, byPosition.problem, init.signal ?? new AbortController().signal);
      return user;
    } catch (error) {
      await user.close();
      throw error;
    }
  }

  /**
   * Finds validators, trains, sends. A validator that refuses or does not answer is named in the result, not thrown.
   * @throws UserError when no validator takes users of this model, or the table does not fit
   */
  async round(signal: AbortSignal): Promise<Round> {
    const { share, to } = this.#init;
    const model = modelOf(this.#init);
    const found = await this.#finder.find(model, this.#rows.holders, signal);
    const own = await this.#read(model, found, signal);
    const ranked = rankValidators(this.#fitting(model, own, found), share !== 'model');
    if (ranked.length === 0)
      throw new UserError('no-validator', `No validator has room for rows of model ${model.name}.`);
    const trained = share === 'data' ? undefined : await this.#ownModel.train(model, own, ranked, signal);
    const sent: Sent[] = [];
    let took = 0;
    for (const one of ranked) {
      if (took >= to) break;
      signal.throwIfAborted();
      const outcome = await this.#send(model, own, one, trained?.frame, signal);
      if (outcome.refused === undefined) took += 1;
      sent.push(outcome);
    }
    const accuracies = found.flatMap(({ offer }) => offer.accuracy ?? []);
    return {
      rows: own.table.rows,
      ...(trained === undefined ? {} : { own: { age: trained.age, loss: trained.loss } }),
      sent,
      found: found.length,
      accuracy: accuracies.length === 0 ? undefined : Math.min(...accuracies),
    };
  }

  /** Asks all validators that can be reached to delete this user's rows now. @returns deleted rows, by validator */
  async forget(signal: AbortSignal): Promise<readonly { readonly validator: string; readonly rows: number }[]> {
    return forgetAt(this.#init, modelOf(this.#init).uid, signal);
  }

  /** Ends the learner and stops listening. Validators keep what they were sent until it expires. */
  async close(): Promise<void> {
    this.#finder.close();
    (this.#own ?? this.#byPosition.rows)?.table.close();
    await this.#ownModel.close();
  }

  /** The table, encoded by the model's schema. The first call fetches the schema. */
  async #read(model: TrainingModel, found: readonly FoundValidator[], signal: AbortSignal): Promise<LocalRows> {
    if (this.#own !== undefined) return this.#own;
    const schema = await agreedSchema(this.#init.overlay, model, rankValidators(found, false), signal);
    const counted = withAgreedClasses(model, found);
    if (counted !== undefined) {
      const byPosition = await readByPosition(this.#init, counted);
      this.#byPosition.rows?.table.close();
      this.#byPosition = byPosition;
    }
    this.#own = await readBySchema(this.#init, counted ?? model, this.#byPosition, schema);
    return this.#own;
  }

  /** @throws the problem that the table has by itself, if no validator can be asked */
  async #readByValidators(model: TrainingModel, problem: DataError | UserError, signal: AbortSignal): Promise<void> {
    try {
      await this.#read(model, await this.#finder.find(model, [], signal), signal);
    } catch (error) {
      if (!(error instanceof UserError) || error.reason !== 'no-validator') throw error;
      const message = `${problem.message} Could not fetch the model's schema from a validator. ${error.message}`;
      throw problem instanceof DataError
        ? new DataError(problem.reason, fromData(message))
        : new UserError(problem.reason, message);
    }
  }

  /** The validators that take rows of this length. @throws UserError if most expect another length, since the table is then wrong */
  #fitting(
    { name }: TrainingModel,
    { table: { columns } }: LocalRows,
    found: readonly FoundValidator[],
  ): readonly FoundValidator[] {
    const others = found.filter(({ offer }) => offer.columns !== columns);
    const [wrong] = others;
    if (wrong === undefined || others.length * 2 <= found.length) {
      return found.filter(({ offer }) => offer.columns === columns);
    }
    const { file } = this.#init;
    throw new UserError(
      'data',
      `${file} has ${columns} feature columns, model ${name} takes ${wrong.offer.columns}. Use the model's columns.`,
    );
  }

  async #send(
    model: TrainingModel,
    { table }: LocalRows,
    to: FoundValidator,
    frame: Uint8Array | undefined,
    signal: AbortSignal,
  ): Promise<Sent> {
    const { overlay, share } = this.#init;
    const who = { validator: to.member.name, peerId: to.peerId };
    try {
      const data = share === 'model' ? {} : { data: await this.#rows.send(model.uid, table, to, signal) };
      if (frame === undefined) return { ...who, ...data };
      const { v: _, ...outcome } = await askValidator(
        overlay,
        to.peerId,
        { v: 1, k: 'model', model: model.uid, frame },
        signal,
      );
      return { ...who, ...data, model: outcome };
    } catch (error) {
      signal.throwIfAborted();
      return { ...who, refused: failureText(error) };
    }
  }
}

function modelOf({ overlay, model: name, network }: UserInit): TrainingModel {
  const model = overlay.charter?.models.find((one) => one.name === name);
  const unreadable = overlay.charter?.unreadable?.find((one) => one.name === name);
  if (unreadable !== undefined)
    throw new UserError('no-validator', `Model ${name}: ${unreadable.message}. Upgrade the package murmuration.`);
  if (model === undefined) {
    const names = overlay.charter?.models.map((one) => one.name).join(', ') || 'none';
    throw new UserError('no-validator', `Network ${network} has no model "${name}"; its models: ${names}.`);
  }
  if (!hasData(model) || model.spec.data.users === undefined) {
    throw new UserError(
      'no-validator',
      `Model ${name} takes nothing from users. Set spec.data.users in the Model; {} stands for the default limits.`,
    );
  }
  return model;
}

/** Asks all validators of the network that can be reached to delete a user's rows. */
export async function forgetAt(
  init: Pick<UserInit, 'overlay' | 'reach' | 'now'>,
  model: string,
  signal: AbortSignal,
): Promise<readonly { readonly validator: string; readonly rows: number }[]> {
  const { overlay, now = Date.now } = init;
  const asked = await Promise.all(
    validatorsOf(overlay.charter, now()).map(async (member) => {
      try {
        await connectTo(init, member, signal);
        const { rows } = await askValidator(overlay, member.peerId, { v: 1, k: 'forget', model }, signal);
        return [{ validator: member.name, rows }];
      } catch {
        signal.throwIfAborted();
        return [];
      }
    }),
  );
  return asked.flat();
}
