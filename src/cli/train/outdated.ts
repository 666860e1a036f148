/** Validators of an earlier release that cannot read a Model. Pure. */
import { type Model, REASONS } from '../../api/index.ts';

/** What the status says about them, if anything. */
export function refusalIn({ status }: Model): { readonly message: string; readonly fix: string } | undefined {
  const refusal = status?.conditions?.find(({ reason }) => reason === REASONS.ValidatorsOutdated);
  return refusal && { message: refusal.message, fix: 'Upgrade the operator and the validators.' };
}
