import { isWebUrl, type ModelData } from '../../../api/index.ts';
import { builtinSource } from './builtin.ts';
import { claimSource } from './claim.ts';
import { configMapSource } from './config-map.ts';
import { remoteSource } from './remote.ts';
import type { DataSource } from './source.ts';
import { uploadSource } from './upload.ts';
import { urlSource } from './url.ts';

type Spec = ModelData['source'];

/** One entry for each field of `data.source`. The compiler reports a missing one. */
const KINDS: Readonly<Record<keyof Spec, (spec: Spec) => DataSource | undefined>> = {
  builtin: ({ builtin }) => builtin && builtinSource(builtin),
  url: ({ url }) => (url === undefined ? undefined : isWebUrl(url) ? urlSource(url) : remoteSource(url)),
  configMap: ({ configMap }) => configMap && configMapSource(configMap),
  claim: ({ claim }) => claim && claimSource(claim),
  upload: ({ upload }) => upload && uploadSource(upload),
};

/** What `data.source` names; undefined for a Model without shared data. */
export const dataSourceOf = (spec: Spec = {}): DataSource | undefined =>
  Object.values(KINDS).flatMap((kind) => kind(spec) ?? [])[0];

/** Name of the file that `data.source` points to, for messages. */
export const fileNameOf = (spec?: Spec): string => dataSourceOf(spec)?.describe().file ?? 'the data file';
