/** Tells the other members which versions are here, and finds those that nobody has. See ADR 99. */
import { parseBlockCid } from '../../network/chunks/index.ts';
import { hasData } from '../../network/membership/index.ts';
import { inventoryTag, reportLimits, type Stock, stockOf } from '../../network/overlay/index.ts';
import type { ValidatorContext } from '../context/context.ts';
import { keepersOf, keptModels } from '../duties.ts';
import type { Service } from '../service.ts';
import type { Chunks } from './build-chunks.ts';
import type { GoneVersions, WatchedVersion } from './gone-versions.ts';
import type { StoredVersions } from './stored-versions.ts';

export interface InventoryComponents
  extends Pick<ValidatorContext, 'state' | 'overlay' | 'charter' | 'roster' | 'neighbours'> {
  readonly chunks: Pick<Chunks, 'holdings'>;
  readonly stored: Pick<StoredVersions, 'kept' | 'selected' | 'hasReadManifests'>;
  readonly gone: GoneVersions;
}

export function buildInventory(components: InventoryComponents): Service {
  const { state, overlay, charter, roster, neighbours, stored, gone } = components;
  const { holdings } = components.chunks;
  let isChecked = false;

  /** After a start, blocks count only once they are checked, and versions once their manifests are read. */
  const isKnown = (uid: string): boolean => isChecked && stored.hasReadManifests(uid);

  const ownStock = ({ cid, model }: WatchedVersion): Stock => {
    const parsed = parseBlockCid(cid);
    const map = parsed && holdings.get(parsed)?.map;
    if (map === undefined) return isKnown(model) ? 'nothing' : 'unknown';
    return isChecked ? { chunks: map.length, bitmap: map.bits() } : 'unknown';
  };

  const stocksOf = (version: WatchedVersion): readonly Stock[] => {
    const model = keptModels(components).find(({ uid }) => uid === version.model);
    if (model === undefined) return ['unknown'];
    const others = keepersOf(roster, [model]).filter((peer) => peer !== overlay.peerId);
    const stocks = [
      ownStock(version),
      ...others.map((peer) => stockOf(neighbours.report(peer), model.uid, version.cid)),
    ];
    // Other owners do not say what they hold, and validators that are scaled to zero are not in the charter.
    const hasUnheard = charter()?.joint !== undefined || roster.validators().length === 0;
    return hasUnheard ? [...stocks, 'unknown'] : stocks;
  };

  const look = (): void => {
    const versions = [...stored.kept(), ...stored.selected()];
    gone.look(
      versions.map(({ cid, model }) => ({ cid: cid.toString(), model })),
      stocksOf,
    );
  };

  return {
    loops: [{ what: 'look for lost versions', everyMs: 2_000, run: look }],
    async start() {
      // Not awaited: checking a large volume takes minutes.
      void state.chunks.verified.then(() => {
        isChecked = true;
      });
    },
    modelReport(model) {
      if (!hasData(model) || !isKnown(model.uid)) return {};
      const here = holdings.list().filter(({ manifest }) => manifest.model === model.uid);
      const inventory = here.map(({ cid }) => inventoryTag(cid.toString()));
      return inventory.length > reportLimits.inventory ? {} : { inventory };
    },
  };
}
