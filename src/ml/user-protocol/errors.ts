/**
 * Why a user's request failed.
 * - `no-validator`: no validator takes users of this model, or none can be reached
 * - `data`: the rows do not fit the model, or training on them diverges
 * - `seal`: a sealed box is for another validator, or was changed
 * - `offer`: a validator's offer is not signed by that validator
 * - `invitation`: the invitation is invalid, has expired, or is not signed by its authority
 * - `cluster`: the cluster cannot be reached, or refuses this user
 */
export type UserErrorReason = 'no-validator' | 'data' | 'seal' | 'offer' | 'invitation' | 'cluster';

/** A user's request failed; `message` says why and what to do. */
export class UserError extends Error {
  override readonly name = 'UserError';
  readonly reason: UserErrorReason;

  constructor(reason: UserErrorReason, message: string, options?: ErrorOptions) {
    super(message, options);
    this.reason = reason;
  }
}
