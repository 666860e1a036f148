import type { CID } from 'multiformats/cid';
import type { Holdings, Manifest } from '../../network/chunks/index.ts';
import type { ValidatorContext } from '../context/context.ts';
import type { Service } from '../service.ts';
import type { Topology } from '../topology.ts';
import { jointTopology } from './joint-topology.ts';
import { OtherOwners } from './other-owners.ts';
import { SeatRoster } from './seat-roster.ts';
import { SharedBlocks } from './shared-blocks.ts';
import { VotingAges } from './voting-ages.ts';

/** What a validator knows of other owners. */
export interface Joint extends Service {
  readonly topology: Topology;
  readonly seating: SeatRoster;
  readonly otherOwners: OtherOwners;
  readonly votingAges: VotingAges;
  /** Whether a chunk of a version may leave the owner's fleet, even if other owners have made that version. */
  readonly isShared: (chunk: CID, version: Manifest) => boolean;
}

/** @param onVotingAge see VotingAges */
export function buildJoint(
  { overlay, charter, roster, neighbours, state, world: { monotonic } }: ValidatorContext,
  holdings: Holdings,
  onVotingAge: (uid: string, age: number) => void,
): Joint {
  const seating = new SeatRoster({ overlay, charter });
  const otherOwners = new OtherOwners({ overlay, charter, roster: seating, monotonic });
  const sharedBlocks = new SharedBlocks({ charter, holdings, embeddings: () => state.embeddings.inUse() });
  const seats = () => (seating.isSeat() ? seating.seats() : []);
  const votingAges = new VotingAges({ charter, seats, onAge: onVotingAge, monotonic });
  overlay.subscribe('reports', (report, from) => {
    if (roster.isOutsider(from)) otherOwners.onReport(from, report);
    votingAges.onReport(from, report);
  });
  return {
    topology: jointTopology({ overlay, charter, roster, neighbours, seating, otherOwners, sharedBlocks }),
    seating,
    otherOwners,
    votingAges,
    onCharter: () => otherOwners.follow(),
    isShared: (cid, version) => charter()?.joint === undefined || sharedBlocks.isSharedChunk(cid, version),
  };
}
