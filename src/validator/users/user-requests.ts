import type { Logger } from 'pino';
import type { ModelUsers } from '../../api/index.ts';
import { type RateLimit, RateLimiter } from '../../lib/base/index.ts';
import { MalformedError } from '../../lib/codec/index.ts';
import type { Learner, ModelInput } from '../../ml/learning/index.ts';
import {
  MAX_USER_PAYLOAD_BYTES,
  type Opener,
  USER_REQUEST_PROTOCOL,
  type UserQuestion,
  userAnswer,
} from '../../ml/user-protocol/index.ts';
import { type Charter, hasData, type Member, type TrainingModel } from '../../network/membership/index.ts';
import { type ProtocolServer, Refusal, refusalIfMalformed, refusalOf, serve } from '../../network/overlay/index.ts';
import { finiteOrNull } from '../learn/measuring/measurements.ts';
import type { ModelTask } from '../learn/model-task.ts';
import { feedUserRows } from './feed-user-rows.ts';
import type { UserRows } from './user-rows.ts';

/** Maximum weight of a user's model in a merge, whatever its age: users have no stake to lose. */
const USER_SHARE = 0.2;
/** Rate limit of one user's requests. */
const REQUEST_RATE: RateLimit = { tokens: 2, periodMs: 1000, refill: { burst: 40 } };
/** Rate limit of the models that all users of a Model send. It is below the rate of exchanges between validators. */
const MODEL_RATE: RateLimit = { tokens: 1, periodMs: 1000, refill: { burst: 4 } };
/** Maximum number of concurrent requests of all users. Each may take several MiB of memory. */
const MAX_CONCURRENT = 8;

export interface UserRequestsOptions {
  readonly overlay: ProtocolServer;
  readonly charter: () => Charter | undefined;
  readonly opener: Opener;
  readonly rows: UserRows;
  readonly task: (uid: string) => Pick<ModelTask, 'model' | 'learner' | 'progress' | 'withLearner'> | undefined;
  /** Called after each request with the name of the Model, the kind of the request, and `ok` or the code of the refusal. */
  readonly onAnswered: (model: string, question: UserQuestion['k'], outcome: string) => void;
  /** Unix milliseconds. */
  readonly now: () => number;
  /** Monotonic clock, in milliseconds. */
  readonly monotonic: () => number;
  readonly log: Logger;
}

interface RequestContext {
  readonly member: Member;
  readonly model: TrainingModel;
  readonly terms: ModelUsers;
  readonly learner: Learner;
  readonly input: ModelInput;
  readonly task: Pick<ModelTask, 'progress' | 'learner'>;
}

/** Answers the requests of users. Everything that a user sends is checked. */
export class UserRequests {
  readonly #options: UserRequestsOptions;
  readonly #requests: RateLimiter;
  readonly #models: RateLimiter;
  #inFlight = 0;

  constructor(options: UserRequestsOptions) {
    this.#options = options;
    this.#requests = new RateLimiter(REQUEST_RATE, options.monotonic);
    this.#models = new RateLimiter(MODEL_RATE, options.monotonic);
    const admits = (user: string): boolean => this.#admit(user);
    serve(options.overlay, USER_REQUEST_PROTOCOL, (question, from) => this.#answer(question, from), { admits });
  }

  /** uids of the models that have capacity for user rows here; announced in the DHT. */
  wanted(): readonly string[] {
    const { charter, rows, task } = this.#options;
    return (charter()?.models ?? []).flatMap(({ uid, spec: { data } }) => {
      const columns = task(uid)?.learner?.input?.columns;
      const hasRoom = data?.users && columns && rows.capacity(uid, data.users, '', columns) > 0;
      return hasRoom ? [uid] : [];
    });
  }

  /** Deletes expired rows, and trains without them from then on. */
  async sweep(): Promise<void> {
    const { rows, charter } = this.#options;
    for (const uid of await rows.sweep(charter())) await this.#reload(uid);
  }

  async #reload(uid: string): Promise<void> {
    const task = this.#options.task(uid);
    await task?.withLearner((learner) => feedUserRows(task.model, learner, this.#options));
  }

  /** Applies the rate limits, before a request is decoded. @throws Refusal */
  #admit(from: string): true {
    if (!this.#requests.take({ key: from }))
      throw new Refusal('busy', 'too many requests from this user: try again in a second');
    if (this.#inFlight >= MAX_CONCURRENT)
      throw new Refusal('busy', 'too many requests from all users: try again in a second');
    return true;
  }

  async #answer(question: UserQuestion, from: string): Promise<Uint8Array> {
    const member = this.#options.charter()?.members.find(({ peerId }) => peerId === from);
    if (member === undefined) throw refusalOf(USER_REQUEST_PROTOCOL.callers);
    this.#inFlight += 1;
    try {
      const answer = await this.#reply(question, member);
      this.#count(question, 'ok');
      return answer;
    } catch (error) {
      const refusal = refusalIfMalformed(error);
      this.#count(question, refusal instanceof Refusal ? refusal.code : 'failed');
      throw refusal;
    } finally {
      this.#inFlight -= 1;
    }
  }

  #count(question: UserQuestion, outcome: string): void {
    const { charter, onAnswered } = this.#options;
    const model = charter()?.models.find(({ uid }) => uid === question.model);
    if (model !== undefined) onAnswered(model.name, question.k, outcome);
  }

  async #reply(question: UserQuestion, member: Member): Promise<Uint8Array> {
    const { rows } = this.#options;
    if (question.k === 'forget') return this.#forget(question.model, member);
    const context = this.#contextOf(question.model, member);
    const { learner, input, model, task, terms } = context;
    switch (question.k) {
      case 'offer':
        return this.#offer(context);
      case 'schema':
        return schemaAnswer(context);
      case 'data': {
        const taken = await rows.take({
          user: member.peerId,
          notAfter: member.notAfter,
          model,
          terms,
          columns: input.columns,
          classes: classesOf(context),
          sealed: question.sealed,
          setUserRows: (all) => learner.lend(all),
        });
        // The learner may have been replaced meanwhile.
        if (task.learner !== learner) await this.#reload(model.uid);
        this.#options.log.info({ user: member.peerId, model: model.name, ...taken }, 'received rows from a user');
        return userAnswer.data.encode(taken);
      }
      case 'model':
        return this.#merge(question.frame, context);
      case 'weights': {
        const frame = await learner.frame(MAX_USER_PAYLOAD_BYTES);
        if (frame.byteLength > MAX_USER_PAYLOAD_BYTES)
          throw new Refusal(
            'too-large',
            `the model has ${frame.byteLength} bytes, the limit for users is ${MAX_USER_PAYLOAD_BYTES}`,
          );
        return userAnswer.weights.encode({ v: 1, frame });
      }
    }
  }

  #contextOf(uid: string, member: Member): RequestContext {
    const { charter, task: taskOf } = this.#options;
    const model = charter()?.models.find((one) => one.uid === uid);
    const task = taskOf(uid);
    if (model === undefined || !hasData(model) || task === undefined)
      throw new Refusal('not-here', 'this validator does not train the model');
    const terms = model.spec.data.users;
    if (terms === undefined)
      throw new Refusal('not-wanted', `model ${model.name} takes nothing from users: spec.data.users is not set`);
    const { learner } = task;
    const input = learner?.input;
    if (learner === undefined || input === undefined)
      throw new Refusal('not-here', `model ${model.name} is being loaded here: try again later`);
    return { member, model, terms, learner, input, task };
  }

  #offer({ member, model, terms, input, task }: RequestContext): Uint8Array {
    const { opener, rows } = this.#options;
    const { columns, shape, layers, architecture, scaling, encoding, targetScaling } = input;
    const { factor, offset } = scaling;
    const { accuracy, age } = task.progress;
    return userAnswer.offer.encode({
      v: 1,
      sealKey: opener.sealKey,
      signature: opener.signature,
      age,
      accuracy: finiteOrNull(accuracy),
      columns,
      ...(shape === undefined ? {} : { shape: [...shape] }),
      ...(layers === undefined ? {} : { layers }),
      ...(architecture === undefined ? {} : { architecture }),
      classes: classesOf({ model, input }),
      // Users only train, for which the lower limit of predictions does not matter.
      ...(targetScaling && { targetScaling: { offset: targetScaling.offset, factor: targetScaling.factor } }),
      scaling: offset === undefined ? { factor } : { factor: [...factor], offset: [...offset] },
      ...(encoding === undefined ? {} : { encoding }),
      rowsFree: rows.capacity(model.uid, terms, member.peerId, columns),
      rowsHeld: rows.count(model.uid, member.peerId),
      retainSeconds: terms.retainSeconds,
    });
  }

  /** Merges a user's model at once, so that it does not replace a neighbour's in the queue. */
  async #merge(frame: Uint8Array, { member, model, learner }: RequestContext): Promise<Uint8Array> {
    const { log } = this.#options;
    if (!this.#models.take({ key: model.uid }))
      throw new Refusal('busy', 'users send more models than this validator merges: try again later');
    if (frame.byteLength > learner.maxMessageBytes)
      throw new Refusal(
        'malformed',
        `the message has ${frame.byteLength} bytes, the limit for this model is ${learner.maxMessageBytes}`,
      );
    const { accepted, age, reason } = await learner.blend(frame, { maxShare: USER_SHARE });
    if (!accepted) log.info({ user: member.peerId, model: model.name, reason }, "refused a user's model");
    const why = reason === undefined ? {} : { reason: reason.slice(0, 300) };
    return userAnswer.model.encode({ v: 1, age, accepted, ...why });
  }

  async #forget(uid: string, member: Member): Promise<Uint8Array> {
    const forgotten = await this.#options.rows.forget(uid, member.peerId);
    if (forgotten > 0) await this.#reload(uid);
    return userAnswer.forget.encode({ v: 1, rows: forgotten });
  }
}

const classesOf = ({ model, input }: Pick<RequestContext, 'model' | 'input'>): number =>
  input.classes ?? model.spec.data.classes ?? 0;

/** What the columns and classes of the model's table mean, so that users encode their rows the same way. */
function schemaAnswer({ model, input }: RequestContext): Uint8Array {
  const { schema } = input;
  try {
    return userAnswer.schema.encode(schema === undefined ? { v: 1 } : { v: 1, schema });
  } catch (error) {
    if (!(error instanceof MalformedError)) throw error;
    throw new Refusal('too-large', `the columns of model ${model.name} cannot be described to users: ${error.message}`);
  }
}
