/** Summarises the pretrained model of a Model. Pure. */
import type { Model, PretrainedStatus } from '../../api/index.ts';

export interface PretrainedLine {
  /** The repository, or the claim with the path in it. */
  readonly source: string;
  readonly commit?: string;
  readonly license?: string;
  /** Absent until its files are pinned. */
  readonly modality?: 'text' | 'image';
  /** CID of the version with its files. Absent until they are stored. */
  readonly base?: string;
  readonly download?: NonNullable<PretrainedStatus['download']>;
}

export function pretrainedLine({ spec, status }: Model): PretrainedLine | undefined {
  const { hub, claim } = spec.architecture.pretrained ?? {};
  const source = hub ?? (claim && [claim.claimName, claim.path ?? []].flat().join('/'));
  if (source === undefined) return undefined;
  const { commit, license, files, base, download } = status?.pretrained ?? {};
  return {
    source,
    ...(commit && { commit }),
    ...(license && { license }),
    ...(files && { modality: files.some(({ path }) => path === 'preprocessor_config.json') ? 'image' : 'text' }),
    ...(base && { base: base.cid }),
    ...(download && { download }),
  };
}
