import { localSource, mounted } from './local.ts';
import type { DataSource } from './source.ts';

/** A key of a ConfigMap. */
export function configMapSource({ name, key }: { readonly name: string; readonly key: string }): DataSource {
  const fix = `Put the file into ConfigMap ${name} under key ${key}.`;
  return {
    ...localSource(key, ({ mounts }) => mounted(mounts?.configMap, 'ConfigMap of data.source'), fix),
    describe: () => ({ file: key, dataset: name }),
    sibling: (file) => configMapSource({ name, key: file }),
  };
}
