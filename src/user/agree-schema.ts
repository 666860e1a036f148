import { isDeepStrictEqual } from 'node:util';
import type { TableSchema } from '../data/index.ts';
import type { CharterModel } from '../membership/index.ts';
import { RequestError } from '../overlay/index.ts';
import { askValidator, type Way, whyNot } from './ask-validator.ts';
import { UserError } from './errors.ts';
import type { FoundValidator } from './find-validators.ts';
import { type UserOffer, userAnswer } from './protocol.ts';

/** Validators that are asked: one alone could have rows encoded so that they spoil the model of the others. */
const ASKED = 5;
/** Older validators do not know the question; a very large schema does not fit into an answer. */
const HAVE_NONE: readonly string[] = ['malformed', 'too-large'];

/**
 * What the columns and classes of a model's table mean, as most validators say.
 * @param ranked the first are asked, and count more if there is a tie
 * @returns undefined if they are numbers in their order, or no validator can say
 * @throws UserError `no-validator` where none answers
 */
export async function agreedSchema(
  overlay: Way['overlay'],
  { uid, name }: CharterModel,
  ranked: readonly FoundValidator[],
  signal: AbortSignal,
): Promise<TableSchema | undefined> {
  const refusals: string[] = [];
  let canSayNone = false;
  const answers = await Promise.all(
    ranked.slice(0, ASKED).map(async ({ peerId, member, offer }) => {
      try {
        const answer = await askValidator(overlay, peerId, { v: 1, k: 'schema', model: uid }, signal);
        const { schema } = userAnswer.schema.decode(answer);
        if (schema !== undefined) checkFits(schema, offer);
        return [{ schema }];
      } catch (error) {
        signal.throwIfAborted();
        if (error instanceof RequestError && error.kind === 'refused' && HAVE_NONE.includes(error.code))
          canSayNone = true;
        refusals.push(`${member.name}: ${whyNot(error)}`);
        return [];
      }
    }),
  );
  const said = answers.flat();
  const votes = said.map((one) => said.filter((other) => isDeepStrictEqual(one, other)).length);
  const chosen = said[votes.indexOf(Math.max(...votes))];
  if (chosen !== undefined || canSayNone) return chosen?.schema;
  throw new UserError('no-validator', `No validator says which columns model ${name} has: ${refusals.join('; ')}.`);
}

/** @throws Error if a schema is not that of the rows which the same validator takes */
function checkFits({ columns, classes = [] }: TableSchema, offer: UserOffer): void {
  const features = columns.reduce((sum, { categories }) => sum + (categories?.length ?? 1), 0);
  if (columns.length > 0 && features !== offer.columns)
    throw new Error(`it describes ${features} features, and takes ${offer.columns}`);
  if (classes.length > offer.classes) throw new Error(`it names ${classes.length} classes, and has ${offer.classes}`);
}
