import type { CID } from 'multiformats/cid';
import type { Holdings, Manifest } from '../../network/chunks/index.ts';
import type { ValidatorContext } from '../context/context.ts';
import type { Service } from '../service.ts';
import { oneOwner, type Topology } from '../topology.ts';
import { jointTopology } from './joint-topology.ts';
import { OtherOwners } from './other-owners.ts';
import { SeatRoster } from './seat-roster.ts';
import { SharedBlocks } from './shared-blocks.ts';
import { VotingAges } from './voting-ages.ts';

/** What a validator knows of other owners. */
export interface Joint extends Service {
  /** The topology of the active charter: that of a single owner, unless the charter is joint. */
  readonly topology: () => Topology;
  readonly seating: SeatRoster;
  readonly otherOwners: OtherOwners;
  readonly votingAges: VotingAges;
  /** Whether a chunk of a version may leave the owner's fleet, even if other owners have made that version. */
  readonly isShared: (chunk: CID, version: Manifest) => boolean;
}

export interface JointComponents
  extends Pick<ValidatorContext, 'world' | 'state' | 'overlay' | 'charter' | 'roster' | 'neighbours' | 'events'> {
  readonly holdings: Holdings;
}

/** Follows the seats of other owners. Their reports cause the event `votingAge`. */
export function buildJoint(components: JointComponents): Joint {
  const { overlay, charter, roster, neighbours, state, events, holdings } = components;
  const { monotonic } = components.world;
  const seating = new SeatRoster({ overlay, charter });
  const otherOwners = new OtherOwners({ overlay, charter, roster: seating, monotonic });
  const sharedBlocks = new SharedBlocks({ charter, holdings, embeddings: () => state.embeddings.inUse() });
  const seats = () => (seating.isSeat() ? seating.seats() : []);
  const votingAges = new VotingAges({
    charter,
    seats,
    onAge: (uid, age) => events.emit('votingAge', uid, age),
    monotonic,
  });
  overlay.subscribe('reports', (report, from) => {
    if (roster.isOutsider(from) && otherOwners.onReport(from, report)) events.emit('news');
    votingAges.onReport(from, report);
  });
  events.on('forgotten', (uid) => votingAges.forget(uid));
  const alone = oneOwner(roster, neighbours);
  const joined = jointTopology({ overlay, charter, roster, neighbours, seating, otherOwners, sharedBlocks });
  return {
    topology: () => (charter()?.joint === undefined ? alone : joined),
    seating,
    otherOwners,
    votingAges,
    onCharter: () => otherOwners.follow(),
    isShared: (cid, version) => charter()?.joint === undefined || sharedBlocks.isSharedChunk(cid, version),
  };
}
