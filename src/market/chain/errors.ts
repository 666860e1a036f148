export type ChainErrorReason =
  /** The endpoint did not answer in time, or answered with an error. */
  | 'Unreachable'
  | 'RateLimited'
  /** It lacks a block that it had, or that was final. */
  | 'Behind'
  | 'WrongChain'
  /** The addresses are not those of one deployment. */
  | 'WrongContracts'
  /** The chain or the endpoint lacks something that a market needs. */
  | 'Unsupported'
  /** The account cannot pay for the transaction. */
  | 'NoGas'
  /** A contract refuses the call. */
  | 'Reverted'
  /** An answer is malformed, too large, or contradicts a digest. */
  | 'BadAnswer';

/** Reading or sending failed. The message has no more of the RPC address than its host. */
export class ChainError extends Error {
  override readonly name = 'ChainError';
  readonly reason: ChainErrorReason;
  /** The name of the contract's error, such as `AlreadyDeposited`. */
  readonly contractError: string | undefined;

  constructor(reason: ChainErrorReason, message: string, contractError?: string) {
    super(message);
    this.reason = reason;
    this.contractError = contractError;
  }
}
