/** What an invitation or an answer tells of its owner's table. With a secure sum, that is only what the study needs, or the owner has chosen. */
import { type DataSchema, TrainingSpec } from '../../../api/index.ts';
import { usageError } from '../../../client/errors.ts';
import { MIN_ROWS, type Profile } from '../../../ml/data/index.ts';
import { type AgreedModel, isSummed } from '../../../network/joint/index.ts';
import { privacyOf } from '../totals.ts';

export interface StatisticsFlags {
  /** True with --statistics, and false with --no-statistics. */
  readonly statistics?: boolean;
}

/** Whether an owner tells as little as it can. */
export const isReserved = (hasSecureSum: boolean, { statistics }: StatisticsFlags): boolean =>
  hasSecureSum && statistics !== true;

interface SharingOptions extends StatisticsFlags {
  /** Why the other owners could not use it, as a clause. */
  readonly obstacle?: string | undefined;
}

/** The profile, if it is to leave. No statistic of private rows does. @throws CommandError if --statistics can have no effect */
export function sharedProfile(
  model: AgreedModel,
  profile: Profile | undefined,
  options: SharingOptions,
): Profile | undefined {
  const ofModel = privacyOf(model) === undefined ? options.obstacle : 'the Model has learning.privacy';
  const why = profile === undefined ? 'only tables have statistics' : ofModel;
  if (why === undefined) return (options.statistics ?? !isSummed(model)) ? profile : undefined;
  if (options.statistics === true) throw usageError(`--statistics has no effect, since ${why}.`, 'Leave it out.');
  return undefined;
}

/** Only then does a row count whose category is frequent here, and is not in the schema. */
export const canOmitCategories = ({ spec }: AgreedModel): boolean => TrainingSpec.parse(spec).data.missing === 'fill';

/** What a schema that was suggested for a reserved inviter still tells of its rows. */
export function reservedSchemaLines({ columns = [], classes, target }: DataSchema): readonly string[] {
  const told = [
    'the names of the columns',
    ...(classes === undefined ? [] : ['the classes']),
    ...(columns.some(({ categories }) => categories !== undefined)
      ? [`the categories that have at least ${MIN_ROWS} rows`]
      : []),
    ...(target !== undefined || columns.some(({ offset }) => offset !== undefined)
      ? ['and of each number about its mean (offset) and one digit of its spread (factor)']
      : []),
  ];
  return [
    `! The study needs this schema, and it comes from your rows alone: ${told.join(', ')}. To tell nothing of them, write a Model with public figures, and pass it with --model.`,
    'The invitation has neither your number of rows nor quantiles or other statistics. To let the others compare their columns with yours, add --statistics.',
  ];
}

/** Whoever repeats a command may think that the sum still holds. @param earlier the Model of the last invitation */
export const droppedSumNotes = (earlier: AgreedModel | undefined, model: AgreedModel): readonly string[] =>
  earlier !== undefined && isSummed(earlier) && !isSummed(model)
    ? [
        '! The last invitation had a secure sum, and this one has none. To keep it, the inviter gives --secure-sum again.',
      ]
    : [];
