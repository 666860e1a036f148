import path from 'node:path';
import type { Charter, TrainingModel } from '../../../../network/membership/index.ts';
import { cappedWeights } from '../../../../network/trust/index.ts';
import type { ValidatorContext } from '../../../context/context.ts';
import type { StoredVersions } from '../../../replicas/stored-versions.ts';
import { heldOutOf } from '../../run/training-run.ts';
import { historyFile } from './history-file.ts';
import { type CertifiedRows, SplitKeeper } from './split-keeper.ts';

/** How long the manifest of the newest version is waited for. It is asked for again with each check. */
const MANIFEST_MS = 2000;

export interface Splits {
  readonly keeperOf: (model: TrainingModel) => SplitKeeper;
  /** Forgets the models that have left the charter. */
  follow(charter: Charter): void;
}

/** Gives each model one keeper, for as long as it is in the charter. */
export function buildSplits(
  { state, overlay, topology, world, log }: Pick<ValidatorContext, 'world' | 'log' | 'state' | 'overlay' | 'topology'>,
  stored: StoredVersions,
): Splits {
  const keepers = new Map<string, SplitKeeper>();
  const certified = async (uid: string): Promise<CertifiedRows | undefined> => {
    const [latest] = stored.certified(uid);
    const known = stored.newest(uid);
    let manifest = known?.manifest;
    try {
      if (latest !== undefined && !latest.cid.equals(known?.cid))
        manifest = await stored.manifest(latest.cid, AbortSignal.timeout(MANIFEST_MS));
    } catch (error) {
      log.debug({ err: error }, 'the manifest of the newest version has not arrived yet');
    }
    return manifest?.v === 2 ? { age: manifest.age, sha256: manifest.sha256, heldOut: heldOutOf(manifest) } : undefined;
  };
  // Validators without a seat do not hear other owners, and follow the seats of their own.
  const isHeard = (peer: string): boolean =>
    peer === overlay.peerId ||
    topology()
      .trainers()
      .some(({ peerId }) => peerId === peer);
  const create = ({ uid, name }: TrainingModel): SplitKeeper =>
    new SplitKeeper({
      file: historyFile(world.disk, path.join(state.checkpoints(uid), 'held-out')),
      certified: () => certified(uid),
      knowSplits: () => topology().knowSplits(),
      voters: (own) =>
        cappedWeights(topology().voters(uid))
          .filter(({ peerId }) => isHeard(peerId) && !state.reputation.isConvicted(peerId))
          .map(({ peerId, weight }) => {
            const report = topology().report(peerId);
            return { weight, split: report?.models.find((model) => model.uid === uid)?.split ?? own };
          }),
      log: log.child({ model: name }),
    });
  return {
    keeperOf(model) {
      const keeper = keepers.get(model.uid) ?? create(model);
      keepers.set(model.uid, keeper);
      return keeper;
    },
    follow({ models }) {
      for (const uid of keepers.keys()) if (!models.some((model) => model.uid === uid)) keepers.delete(uid);
    },
  };
}
