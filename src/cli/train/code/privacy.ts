/** `--privacy`, which sets `learning.privacy` for a script. Pure. */
import { BUDGET_FIELDS, CODE_DEFAULTS, type Model, type Privacy, privacySchema } from '../../../api/index.ts';
import { usageError } from '../../../client/errors.ts';
import { count, plural } from '../../../client/numbers.ts';
import { printable } from '../../../client/pod/exchange.ts';
import { defined } from '../../../lib/base/index.ts';
import { isAgreedCode } from './agreed.ts';

const FIELDS = Object.keys(privacySchema.shape);

export interface PrivacyFlags {
  /** Fields of `learning.privacy`, as texts. */
  readonly privacy?: Readonly<Record<string, string>> | undefined;
}

export const flagOfPrivacy = (privacy: Privacy): Readonly<Record<string, string>> => ({
  ...defined(privacy),
  steps: String(privacy.steps),
});

/** Only the fields that were given. @throws CommandError for an unknown one */
export function privacyOfFlags({ privacy }: PrivacyFlags): object | undefined {
  if (privacy === undefined) return undefined;
  const unknown = Object.keys(privacy).find((name) => !FIELDS.includes(name));
  if (unknown !== undefined)
    throw usageError(`--privacy has no field ${printable(unknown)}.`, `Use ${FIELDS.join(', ')}.`);
  return { ...privacy, ...(privacy.steps !== undefined && { steps: Number(privacy.steps) }) };
}

/** @param before the budget that the flag changes @throws CommandError */
function checkedPrivacy(flags: PrivacyFlags, before?: Privacy): Privacy {
  const given = { ...before, ...privacyOfFlags(flags) };
  if (given.epsilon === undefined) throw usageError('--privacy needs an epsilon.', 'Add --privacy epsilon=3.');
  const { data, error } = privacySchema.safeParse(given);
  if (data !== undefined) return data;
  const [issue] = error.issues;
  throw usageError(`--privacy ${issue?.path.join('.')} is invalid: ${issue?.message}`, 'Correct the flag.');
}

/** The rounds in which one validator takes all steps of the budget; undefined without the flag. @throws CommandError */
export const roundsOfBudget = (flags: PrivacyFlags & { readonly localSteps?: number }): number | undefined =>
  flags.privacy && Math.ceil(checkedPrivacy(flags).steps / (flags.localSteps ?? CODE_DEFAULTS.localSteps));

/** @param earlier the Model that has the name already @throws CommandError if the flag cannot have its effect */
export function checkPrivacyFlag(earlier: Model | undefined, flags: PrivacyFlags): void {
  if (flags.privacy === undefined) return;
  const before = earlier?.spec.learning.privacy;
  const wanted = checkedPrivacy(flags, before);
  if (earlier === undefined) return;
  const { name } = earlier.metadata;
  if (before === undefined)
    throw usageError(`The Model ${name} has no learning.privacy, which cannot be added.`, 'Choose another --name.');
  const fixed = isAgreedCode(earlier) ? ([...BUDGET_FIELDS, 'clip'] as const) : BUDGET_FIELDS;
  const other = fixed.find((field) => wanted[field] !== before[field]);
  if (other === undefined) return;
  throw usageError(
    `The Model ${name} has --privacy ${other}=${before[other]}, which cannot be changed here.`,
    'Leave out the flag, or choose another --name. What this Model has spent counts for that one too.',
  );
}

/** For the result of a run. */
export function privacyLines({ spec, status }: Model): readonly string[] {
  const [budget, spent] = [spec.learning.privacy, status?.privacy];
  if (budget === undefined || spent === undefined) return [];
  const steps = `${count(spent.spentSteps)} of ${plural(budget.steps, 'step')} are spent`;
  const { spentEpsilon, spentByRows = spentEpsilon } = spent;
  const inAll = spentByRows === spentEpsilon ? '' : ` Its rows have spent ${spentByRows} in all Models.`;
  return [`The code declares an epsilon of ${spentEpsilon} at delta ${budget.delta}: ${steps}.${inAll}`];
}
