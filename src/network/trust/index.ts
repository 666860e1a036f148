// Stake keys and their signer, slashing protection, votes and certificates of versions, evidence of double votes, and reputation.
// It imports base, codec, disk and protocol; network and time are passed in.
// Other modules import this file only.

export * from './reputation/evidence.ts';
export { EvidenceInbox } from './reputation/evidence-inbox.ts';
export { EvidenceStore } from './reputation/evidence-store.ts';
export { readEvidence, showEvidence } from './reputation/evidence-text.ts';
export { trustInModels } from './reputation/model-trust.ts';
export {
  aggregate,
  convicted,
  median,
  NEUTRAL,
} from './reputation/reputation.ts';
export { type Interaction, ReputationBook } from './reputation/reputation-book.ts';
export type { GapCause } from './signer/continuity.ts';
export { stakePublicKey } from './signer/key-file.ts';
export { readLastVotes } from './signer/last-votes.ts';
export * from './signer/protection.ts';
export * from './signer/protection-errors.ts';
export { protectionFolder } from './signer/protection-folder.ts';
export { announcedBy, announceKey } from './signer/rotation.ts';
export * from './signer/signer.ts';
export * from './signer/signer-api.ts';
export * from './signer/signer-client.ts';
export { signerServer } from './signer/signer-server.ts';
export * from './signer/stake-key.ts';

export * from './signer/vote-history.ts';
export * from './votes/certificate.ts';
export * from './votes/certifier.ts';
export * from './votes/certifier-options.ts';
export * from './votes/consent.ts';
export * from './votes/fault-tolerance.ts';
export * from './votes/majority.ts';
export * from './votes/messages.ts';
export * from './votes/note-vote.ts';
export * from './votes/proposer-order.ts';
export * from './votes/quorum.ts';
export * from './votes/set-certificate.ts';
export * from './votes/tally.ts';
export { addressOf } from './votes/typed-data.ts';
export {
  type MemberVote,
  type SetVote,
  type SignedVote,
  signedVoteSchema,
  signedVoteV2Schema,
  type Vote,
  verifyVote,
  voteDigest,
} from './votes/vote.ts';
export * from './votes/voting-set.ts';
export * from './votes/voting-set-exchange.ts';
