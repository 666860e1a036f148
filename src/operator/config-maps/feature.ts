import { keyOf, keyText, type ObjectKey, Pod, type Stores } from '../../lib/kube/index.ts';
import { DATA_PROTOCOL } from '../../network/chunks/index.ts';
import { serve } from '../../network/overlay/index.ts';
import type { Feature } from '../context/feature.ts';
import type { Overlays } from '../network/overlays.ts';
import { mountedConfigMaps } from '../objects/pod-volumes.ts';
import { lookup } from '../watch/watched.ts';
import { Copies, type CopiesOptions, type Files, filesOf } from './copies.ts';

/** Gives validators the files in ConfigMaps that their pods do not mount. See ADR 61. */
export function configMapsFeature(
  overlays: Pick<Overlays, 'onJoin'>,
  options: Omit<CopiesOptions, 'namespace'>,
): Feature {
  const networks = new Map<string, Copies>();
  overlays.onJoin((network, overlay) => {
    serve(overlay, DATA_PROTOCOL, (cid) => networks.get(network)?.block(cid));
    return () => networks.delete(network);
  });
  return {
    async charter(stores, network) {
      const copies = networks.get(keyText(network)) ?? new Copies({ ...options, namespace: network.namespace });
      networks.set(keyText(network), copies);
      return [await copies.refresh(unmounted(stores, network))];
    },
  };
}

/** The files of Models that are newer than a pod of their network. */
function unmounted(stores: Stores, { namespace, name }: ObjectKey): readonly Files[] {
  const all = lookup.modelsOf(stores, namespace, name).flatMap(({ spec }) => filesOf(spec) ?? []);
  if (all.length === 0) return [];
  const pods = lookup.nodesOf(stores, namespace, name).flatMap((node) => stores.of(Pod).get(keyOf(node)) ?? []);
  const mounts = pods.map(mountedConfigMaps);
  return all.filter((files) => mounts.some((mounted) => !mounted.includes(files.name)));
}
