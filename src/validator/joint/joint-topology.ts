import { MANIFEST_FORMAT } from '../../network/chunks/index.ts';
import type { Charter } from '../../network/membership/index.ts';
import { isSeat } from '../../network/membership/index.ts';
import type { Overlay } from '../../network/overlay/index.ts';
import type { Neighbours } from '../neighbours.ts';
import type { Roster } from '../roster.ts';
import type { Topology } from '../topology.ts';
import type { OtherOwners } from './other-owners.ts';
import type { SeatRoster } from './seat-roster.ts';
import type { SharedBlocks } from './shared-blocks.ts';

export interface JointTopologyOptions {
  readonly overlay: Pick<Overlay, 'peerId'>;
  readonly charter: () => Charter | undefined;
  readonly roster: Roster;
  readonly neighbours: Neighbours;
  readonly seating: SeatRoster;
  readonly otherOwners: OtherOwners;
  readonly sharedBlocks: SharedBlocks;
}

/** Only seats vote and meet other owners, who may read nothing but what was trained together. */
export function jointTopology(options: JointTopologyOptions): Topology {
  const { overlay, charter, roster, neighbours, seating, otherOwners, sharedBlocks } = options;
  return {
    trainers: () => [...roster.validators(), ...seating.partners()],
    partners: seating.partners,
    peers: () => [...roster.peers(), ...seating.foreignPeers()],
    ownerOf: seating.ownerOf,
    report: (peer) => neighbours.report(peer) ?? otherOwners.report(peer),
    isAwaited: (uid) => otherOwners.isTraining(uid),
    // Seats bring the age of a joint network into their fleet, in which they can be a small minority.
    ages: (uid, sender) => (seating.seats().some(({ peerId }) => peerId === sender) ? [] : neighbours.agesOf(uid)),
    provenAge: (uid, certified) => otherOwners.provenAge(uid, certified),
    seatView() {
      const connected = seating.foreignPeers();
      if (connected.length === 0) return undefined;
      return {
        owners: Map.groupBy(connected.toSorted(), (peer) => seating.ownerOf(peer) ?? ''),
        ownSeats: roster.others().flatMap((member) => (isSeat(member) ? [member.peerId] : [])),
        validators: roster.validators().length,
      };
    },
    knowSplits: () => neighbours.knowSplits() && otherOwners.knowSplits(),
    allVetRows: () => neighbours.allVetRows() && otherOwners.allVetRows(),
    // All owners must propose the same format, and validators that read only the first do not train joint models.
    manifestFormat: () => MANIFEST_FORMAT,

    voters: seating.seats,
    isRelay: seating.isSeat,
    // For a seat they are the other owners, each of which counts once.
    witnesses() {
      const others = new Set(seating.isSeat() ? seating.foreign().map(({ owner = '' }) => owner) : []);
      if (others.size === 0) return roster.validators();
      return [overlay.peerId, ...others].map((peerId) => ({ peerId, weight: 1 }));
    },
    testimony(from, report) {
      if (!roster.isOutsider(from)) return { witness: from, report };
      const witness = seating.ownerOf(from);
      // The age of a fast owner's model can be far above all heights.
      const models = report.models.flatMap((model) =>
        model.votingAge === undefined ? [] : { ...model, age: model.votingAge },
      );
      return witness === undefined ? undefined : { witness, report: { ...report, models } };
    },

    mayRead(peer, resource) {
      if (!roster.isOutsider(peer)) return true;
      switch (resource.kind) {
        case 'block':
          return sharedBlocks.isSharedManifest(resource.cid);
        case 'chunk':
          return sharedBlocks.isSharedChunk(resource.cid, resource.version);
        case 'certificate':
          return resource.network === charter()?.joint?.id;
      }
    },
  };
}
