import { isDeepStrictEqual } from 'node:util';
import { featuresIn, type TableSchema } from '../../ml/data/index.ts';
import { UserError, type UserOffer } from '../../ml/user-protocol/index.ts';
import type { TrainingModel } from '../../network/membership/index.ts';
import { RequestError } from '../../network/overlay/index.ts';
import { askValidator, type Dialer, failureText } from './ask-validator.ts';
import type { FoundValidator } from './find-validators.ts';

/** Number of validators to ask. A single one could send a false schema, and the wrongly encoded rows would poison the model. */
const MAX_ASKED = 5;
/** Older validators do not know this request, and a very large schema does not fit into a response. */
const NO_SCHEMA_CODES: readonly string[] = ['malformed', 'too-large'];

/**
 * The schema of a model's table, by majority of the validators.
 * @param ranked the first ones are asked, and the order breaks ties
 * @returns undefined if columns and classes are positional numbers, or no validator can provide a schema
 * @throws UserError `no-validator` where none answers
 */
export async function agreedSchema(
  overlay: Dialer['overlay'],
  { uid, name }: TrainingModel,
  ranked: readonly FoundValidator[],
  signal: AbortSignal,
): Promise<TableSchema | undefined> {
  const refusals: string[] = [];
  let canSayNone = false;
  const answers = await Promise.all(
    ranked.slice(0, MAX_ASKED).map(async ({ peerId, member, offer }) => {
      try {
        const { schema } = await askValidator(overlay, peerId, { v: 1, k: 'schema', model: uid }, signal);
        if (schema !== undefined) checkFits(schema, offer);
        return [{ schema }];
      } catch (error) {
        signal.throwIfAborted();
        if (error instanceof RequestError && error.kind === 'refused' && NO_SCHEMA_CODES.includes(error.code))
          canSayNone = true;
        refusals.push(`${member.name}: ${failureText(error)}`);
        return [];
      }
    }),
  );
  const chosen = mostFrequent(answers.flat());
  if (chosen !== undefined || canSayNone) return chosen?.schema;
  throw new UserError('no-validator', `No validator says which columns model ${name} has: ${refusals.join('; ')}.`);
}

/**
 * The model with the number of classes that most validators have counted in its data; undefined if the spec states it or needs none. A
 * user's table may lack some classes, so they cannot be counted in it.
 */
export function withAgreedClasses(model: TrainingModel, found: readonly FoundValidator[]): TrainingModel | undefined {
  const { task, data } = model.spec;
  if (task === 'regression' || data.classes !== undefined) return undefined;
  const classes = mostFrequent(found.map(({ offer }) => offer.classes).filter((count) => count > 0));
  return classes === undefined ? undefined : { ...model, spec: { ...model.spec, data: { ...data, classes } } };
}

/** The first of the values that occur most often. */
function mostFrequent<T>(values: readonly T[]): T | undefined {
  const votes = values.map((one) => values.filter((other) => isDeepStrictEqual(one, other)).length);
  return values[votes.indexOf(Math.max(...votes))];
}

/** @throws Error if a schema does not match the offer of the same validator */
function checkFits({ columns, classes = [] }: TableSchema, offer: UserOffer): void {
  const features = featuresIn(columns);
  if (columns.length > 0 && features !== offer.columns)
    throw new Error(`it describes ${features} features, and takes ${offer.columns}`);
  if (classes.length > offer.classes) throw new Error(`it names ${classes.length} classes, and has ${offer.classes}`);
}
