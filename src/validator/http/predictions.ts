import type { FastifyInstance, FastifyReply } from 'fastify';
import { z } from 'zod';
import { BadInputError, type Instance } from '../../data/index.ts';
import { LearnerStoppedError, TrainingDivergedError } from '../../learning/index.ts';
import { refuse } from './json-server.ts';
import { flattened } from './tensors.ts';

/** A model as the HTTP server sees it. */
export interface ServedModel {
  readonly name: string;
  /** The version that answers: age of the model, as TensorFlow Serving's integer version. */
  readonly age: number;
  /** Why it cannot answer yet; absent: it can. */
  readonly unavailable?: string;
  /** Class probabilities, one row per instance. @throws BadInputError, TrainingDivergedError */
  predict(instances: readonly Instance[]): Promise<number[][]>;
  /** Shape of an instance that is not a flat row, such as `[28, 28, 1]`. */
  readonly shape?: readonly number[] | undefined;
  /** Whether rows may contain text, and be objects with the columns of the model's table. */
  readonly hasColumns?: boolean;
  /** Names of the classes that the probabilities are of, if they have some. */
  readonly classes?: readonly string[] | undefined;
}

/** TensorFlow Serving's row format, `{"instances": [...]}`. The column format (`inputs`) is not supported. */
const Request = z.object({
  signature_name: z.string().max(128).optional(),
  instances: z.array(z.unknown()).min(1).max(4096),
});
/** JSON such as 1e999 is read as Infinity. The model refuses it, with a message that names the instance and the column. */
const number = z.custom<number>((value) => typeof value === 'number', 'Invalid input: expected number');
const Numbers = z.array(z.array(number).max(1_000_000));
const cell = z.union([number, z.string().max(10_000), z.boolean(), z.null()]);
/** For tables with more than numbers: values in their order, or by the names of columns. */
const Values = z.array(z.union([z.array(cell).max(1_000_000), z.record(z.string().max(10_000), cell)]));

type Find = (name: string) => ServedModel | undefined;

/**
 * `GET /v1/models/<name>` and `POST /v1/models/<name>:predict`, both also with `/versions/<number>` after the name. A version is a
 * number of training updates. As a model changes all the time, the newest weights answer for every version up to theirs.
 */
export function servePredictions(http: FastifyInstance, find: Find): void {
  http.get<{ Params: { name: string } }>('/v1/models/:name', async ({ params }, reply) =>
    answerStatus(reply, find, params.name),
  );
  http.get<{ Params: { name: string; version: string } }>(
    '/v1/models/:name/versions/:version',
    async ({ params }, reply) => answerStatus(reply, find, params.name, params.version),
  );
  http.post<{ Params: { call: string } }>('/v1/models/:call', async ({ params, body }, reply) => {
    const [name, verb] = partsOf(params.call);
    return answerCall(reply, find, { name, verb, body });
  });
  http.post<{ Params: { name: string; call: string } }>(
    '/v1/models/:name/versions/:call',
    async ({ params, body }, reply) => {
      const [version, verb] = partsOf(params.call);
      return answerCall(reply, find, { name: params.name, version, verb, body });
    },
  );
}

export const noSuchModel = (name: string): string =>
  `This validator has no model "${name}". GET /status lists its models.`;

/** Separates `digits:predict`. */
function partsOf(call: string): readonly [what: string, verb: string | undefined] {
  const [, what = '', verb] = /^(.*?)(?::([a-z]*))?$/.exec(call) ?? [];
  return [what, verb];
}

/** The model that answers for a version, or the reason why there is none. */
function lookUp(find: Find, name: string, version: string | undefined): ServedModel | string {
  const model = find(name);
  if (model === undefined) return noSuchModel(name);
  if (version === undefined || (/^\d{1,15}$/.test(version) && Number(version) <= model.age)) return model;
  return `Model "${name}" has no version "${version.slice(0, 40)}": the newest is ${model.age}, its number of training updates.`;
}

function answerStatus(reply: FastifyReply, find: Find, name: string, version?: string): unknown {
  const model = lookUp(find, name, version);
  if (typeof model === 'string') return refuse(reply, 404, model);
  return {
    model_version_status: [
      {
        version: String(model.age),
        state: model.unavailable === undefined ? 'AVAILABLE' : 'LOADING',
        status: {
          error_code: model.unavailable === undefined ? 'OK' : 'UNAVAILABLE',
          error_message: model.unavailable ?? '',
        },
      },
    ],
  };
}

interface Call {
  readonly name: string;
  readonly version?: string;
  readonly verb: string | undefined;
  readonly body: unknown;
}

async function answerCall(reply: FastifyReply, find: Find, { name, version, verb, body }: Call): Promise<unknown> {
  if (verb !== 'predict') return refuse(reply, 404, `Only POST /v1/models/${name}:predict is served.`);
  const model = lookUp(find, name, version);
  if (typeof model === 'string') return refuse(reply, 404, model);
  if (model.unavailable !== undefined) return refuse(reply, 503, model.unavailable);
  try {
    const predictions = await model.predict(instancesIn(body, model));
    return model.classes === undefined ? { predictions } : { predictions, classes: model.classes };
  } catch (error) {
    if (error instanceof BadInputError) return refuse(reply, 400, error.message);
    if (error instanceof TrainingDivergedError) return refuse(reply, 503, error.message);
    if (error instanceof LearnerStoppedError) {
      return refuse(reply, 503, 'The training worker is restarting. Try again in a few seconds.');
    }
    throw error;
  }
}

/** @throws BadInputError */
function instancesIn(body: unknown, { shape, hasColumns }: ServedModel): readonly Instance[] {
  const parsed = Request.safeParse(body);
  if (!parsed.success) throw malformed(parsed.error);
  const rows = parsed.data.instances.map((instance, i) => flattened(instance, i, shape));
  const checked = (hasColumns === true ? Values : Numbers).safeParse(rows);
  if (!checked.success) throw malformed(checked.error);
  return checked.data;
}

const malformed = (error: z.ZodError): BadInputError =>
  new BadInputError(
    `The body must be {"instances": [[number, ...], ...]} with 1 to 4096 rows: ${z.prettifyError(error)}`,
  );
