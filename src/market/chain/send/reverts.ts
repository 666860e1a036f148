import type { Abi } from 'viem';
import { decodeErrorResult } from 'viem/utils';
import { z } from 'zod';
import { ABIS } from '../abi.ts';
import { timelockAbi } from '../compiled/timelock.ts';
import { ChainError } from '../errors.ts';
import { bytes } from '../rpc/blocks.ts';
import type { Refusal } from '../rpc/endpoint.ts';

const WORDS: Readonly<Record<string, string>> = {
  AlreadyChallenged: 'this piece was challenged before; choose another',
  AlreadyDeposited: 'the key has had its deposit, and a key gets only one',
  AlreadyOffered: 'the job already has an offer for storage',
  AlreadySubmitted: 'the job was already submitted as job $0',
  BadOffer: 'an offer needs holders, funds, and 1 to 3,650 periods',
  BadProof: 'the proof does not match the root on the chain',
  BadRecipient: 'tokens cannot be sent to this address',
  BadSetup: 'the token must be a contract, the unit above 0, and each founder listed once with a limit above 0',
  BadSpec: 'the spec must have 1 to 32,768 bytes, and the peer id 1 to 128',
  BadTerms: 'a job needs work, 1 to 1,000 periods, and a first price between 8 of the smallest unit and its maximum',
  BadWorkOffer: 'an offer of work needs a price above 0, and names and addresses of at most 4,096 bytes',
  CallNotAllowed: 'a proposal can only set rules and move fees',
  DepositTooSmall: '$0 of the smallest unit would arrive, and $1 are needed; if the token charges a fee, deposit more',
  ERC20InsufficientAllowance: 'the contract may take only $1 of the $2 that it needs; approve more',
  ERC20InsufficientBalance: 'the account has too few tokens',
  FeeAboveMaximum: 'the fee is now $0 basis points, which is above the maximum of the job',
  GovernorAlreadyCastVote: 'this account has already voted',
  GovernorInsufficientProposerVotes: 'only the owner of an active deposit can propose',
  GovernorNonexistentProposal: 'there is no such proposal',
  GovernorUnexpectedProposalState: 'the proposal is not in a state that allows this; see `murmur govern list`',
  JobNotOver: 'the job is not over, or not closed yet',
  JobNotRunning: 'the job does not exist, or has ended',
  MajorityIsGone: 'those who voted for the proposal now have a weight of $0, and need $1; propose it again',
  NameNotUnique: 'the name of the network must have 32 to 128 bytes',
  NoBudget: 'the funds leave no budget',
  NoDeposit: 'the key has no deposit in this deployment',
  NoQuorum: 'valid signatures have a weight of $0 of $1, and more than two thirds are needed',
  NoResult: 'the job is not closed, or has no result',
  NoSuchPiece: 'the result has no such piece',
  NotActingForKey: 'the account is neither owner nor operator of an active deposit of the key',
  NotAdmitted: 'the key has no limit yet; wait until a statement admits it',
  NotEvidence: 'the votes are no double vote in the network of this deployment',
  NotFreeYet: 'the notice of the deposit is not over',
  NotHeld: 'the key does not hold this result',
  NothingDue: 'only an active, fixed deposit whose limit was raised can be topped up',
  NotOpen: 'too few founders had deposited when the period began',
  NotSignedByKey: 'the key did not consent to this deposit, with this owner and on this chain',
  NotTheAgreedWeight: 'the deposit would have a weight of $0, but must have exactly $1',
  NoVacancy: 'the offer wants no further holders',
  NoVerdict: 'no accepted statement has this verdict',
  OfferChanged: 'the offer of work was closed, or has another price now',
  OnlyBuyer: 'only the buyer of the job can do this',
  OnlyEmployer: 'another account has made the offer of work for this model',
  OnlyOwner: 'only the owner of the deposit can do this',
  OtherAccounts: 'the accounts are not those that the statement names',
  OutOfLimits: 'a value is outside of the limits in docs/reference/contracts.md',
  PeriodNotOver: 'the period is not over on the chain',
  SafeERC20FailedOperation: 'the token refused the transfer',
  StatementExpired: 'the statement is more than seven periods old',
  Superseded: 'a statement for this or a later period was accepted',
  TimelockUnexpectedOperationState: 'the waiting time of the proposal is not over',
  TooEarly: 'it is too early for this',
  TooLate: 'it is too late for this',
  TooManyChallenges: 'a holder takes four challenges within a period, two of them only from the buyer; try again later',
  TooManyOffers: '64 offers of work are open; close one',
  TooManyWorkers: '256 workers are enlisted for this model; try again later',
  WeightOutOfLimits: 'the deposit would have a weight of $0, but must have 1 to $1',
};

const errors: Abi = [...Object.values(ABIS), timelockAbi as Abi].flatMap((abi) =>
  abi.filter(({ type }) => type === 'error'),
);
const dataSchema = z.union([bytes, z.object({ data: bytes }).transform(({ data }) => data)]);

/** The error for what a contract refuses, or would refuse. */
export function refused(what: string, name: string, args: readonly unknown[] = []): ChainError {
  const words = WORDS[name]?.replace(/\$(\d)/g, (_, at) => String(args[Number(at)]));
  return new ChainError('Reverted', `${what} is refused: ${words === undefined ? name : `${words} (${name})`}`, name);
}

/** Puts the data of a revert into words. Errors that ask for a fetch, as those of CCIP-read do, are just unknown errors. */
export function revertOf(what: string, refusal: Refusal): ChainError {
  const data = dataSchema.safeParse(refusal.data).data ?? '0x';
  try {
    const { errorName, args } = decodeErrorResult({ abi: errors, data: `0x${data.slice(2, 2048 + 10)}` });
    if (errorName !== 'Error') return refused(what, errorName, args);
  } catch {
    // an error of the token
  }
  return new ChainError('Reverted', `${what} is refused by a contract or the token: ${refusal.text}`);
}

/** Whether a missing approval can be the cause. The contracts have names for their own errors. */
export const mayBeToken = ({ reason, contractError }: ChainError): boolean =>
  reason === 'Reverted' && /^$|^Panic$|ERC20/.test(contractError ?? '');
