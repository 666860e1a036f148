import { localSource, mounted } from './local.ts';
import type { DataSource } from './source.ts';
import { uploadSource } from './upload.ts';

const COPY_FIX = 'The operator sends it. Check that it runs, or delete the pod: a new one mounts the ConfigMap.';

/** A key of a ConfigMap, from its volume or from the operator's copy. Both have the same digest. */
export function configMapSource({ name, key }: { readonly name: string; readonly key: string }): DataSource {
  const fix = `Put the file into ConfigMap ${name} under key ${key}.`;
  const volume = localSource(key, ({ mounts }) => mounted(mounts?.configMap, 'ConfigMap of data.source'), fix);
  return {
    open(options) {
      const cid = options.configMapCid;
      return (cid === undefined ? volume : uploadSource({ cid, file: key }, COPY_FIX)).open(options);
    },
    fingerprint: async (folders) => folders.configMapCid ?? (await volume.fingerprint?.(folders)) ?? '',
    describe: () => ({ file: key, dataset: name }),
    sibling: (file) => configMapSource({ name, key: file }),
  };
}
