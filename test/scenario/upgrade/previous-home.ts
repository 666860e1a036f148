import { join } from 'node:path';
import { releaseVersion } from '../../../src/client/folders.ts';
import { Pod } from '../../../src/lib/kube/index.ts';
import { unpack } from '../../unit/releases/sources.ts';
import { condition, eventually, Home } from '../cluster.ts';

export interface PreviousHome {
  /** With the `murmur` of the last release. */
  readonly previous: Home;
  /** The same folder, with the `murmur` of this checkout. */
  readonly current: Home;
  /** Restarts the cluster with this checkout, and waits until these pods run it. */
  readonly upgrade: (pods: readonly string[]) => Promise<void>;
  /** Deletes the cluster and the folder. */
  readonly remove: () => Promise<void>;
}

/** A home folder for a cluster of the last release. */
export async function previousHome(): Promise<PreviousHome> {
  const current = await Home.make();
  const previous = new Home(current.folder, join(await unpack(join(current.folder, 'release')), 'cli/main.ts'));
  async function remove(): Promise<void> {
    await previous.close();
    await current.remove();
  }
  const isUpgraded = async (name: string): Promise<boolean | undefined> => {
    const pod = await current.find(Pod, name);
    const image = pod?.spec?.containers[0]?.image;
    return image?.includes(`:${releaseVersion()}-`) && condition(pod, 'Ready').status === 'True';
  };
  async function upgrade(pods: readonly string[]): Promise<void> {
    await current.done('up', '--cluster', 'embedded', '--no-manifest');
    for (const name of pods) await eventually(`${name} to run this checkout`, 240, () => isUpgraded(name));
  }
  return { previous, current, upgrade, remove };
}
