import path from 'node:path';
import type { Pretrained } from '../../api/index.ts';
import { systemClock } from '../../lib/base/index.ts';
import type { OpenUpload } from '../../ml/data/index.ts';
import { type Environment, type Grants, grantsOf, hubAccess } from '../../ml/downloads/index.ts';
import {
  checkBaseName,
  chooseAdapterFiles,
  claimSource,
  filesBytes,
  type HubFetch,
  hubSource,
  PretrainedError,
  type PretrainedSource,
  pinAdapter,
} from '../../ml/pretrained/index.ts';
import type { ModelLimits } from '../model-limits.ts';
import { uploadedAdapter } from './uploaded-adapter.ts';

/**
 * The source of a job's pretrained model, which keeps to the limits of jobs. A job cannot name a mirror, so the owner does, in `HF_ENDPOINT`.
 * @throws PretrainedError
 */
export function limitedSourceOf(
  pretrained: Pretrained,
  mounts: string,
  fetch: HubFetch,
  limits: ModelLimits,
  { HF_ENDPOINT: endpoint }: Environment = {},
): PretrainedSource {
  if (endpoint && !/^https?:$/.test(URL.parse(endpoint)?.protocol ?? ''))
    throw new PretrainedError('HubUnreachable', 'HF_ENDPOINT of the validator is not an HTTP URL. Correct it.');
  const source = sourceOf(endpoint ? { ...pretrained, endpoint } : pretrained, mounts, fetch);
  return {
    ...source,
    async pin(options) {
      const pin = await source.pin(options);
      if (filesBytes(pin) <= limits.baseBytes) return pin;
      const most = `${limits.baseBytes / 2 ** 20} MiB`;
      throw new PretrainedError(
        'PretrainedUnsupported',
        `The pretrained model of a job may have ${most}. Use a smaller one.`,
      );
    },
  };
}

/** The hub or the claim that a spec names. Its pin has that of the adapter. @throws PretrainedError */
export function sourceOf(
  pretrained: Pretrained,
  mounts: string,
  fetch: HubFetch,
  grants: Grants = grantsOf({ mounts }),
  uploads?: OpenUpload,
): PretrainedSource {
  const { hub: repository = '', claim, revision, adapter } = pretrained;
  const source =
    claim === undefined
      ? hubSource({ repository, revision, ...hubAccess(pretrained, grants), fetch, clock: systemClock })
      : claimSource(path.join(mounts, 'claim', claim.claimName), claim);
  if (adapter === undefined) return source;
  return {
    ...source,
    async pin(options) {
      const { pin, config } = await pinAdapter(
        adapterSourceOf(pretrained, mounts, fetch, grants, uploads),
        options.signal,
      );
      if (adapter.ignoreBaseName !== true) checkBaseName(config, pretrained.hub);
      return { ...(await source.pin(options)), adapter: pin };
    },
  };
}

/** The same for `architecture.pretrained.adapter`. @throws PretrainedError */
export function adapterSourceOf(
  pretrained: Pretrained,
  mounts: string,
  fetch: HubFetch,
  grants: Grants,
  uploads?: OpenUpload,
): PretrainedSource {
  const { hub = '', claim, revision, upload } = pretrained.adapter ?? {};
  if (upload !== undefined) return uploadedAdapter(upload.cid, uploads);
  if (claim !== undefined) {
    const options = { choose: chooseAdapterFiles, field: 'architecture.pretrained.adapter.claim' };
    return claimSource(path.join(mounts, 'claim', claim.claimName), claim, options);
  }
  const access = hubAccess({ ...pretrained, hub }, grants);
  const fields = { ...access.fields, repository: 'architecture.pretrained.adapter.hub' };
  return hubSource({ repository: hub, revision, ...access, fields, fetch, clock: systemClock }, chooseAdapterFiles);
}
