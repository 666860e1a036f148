import type { DataSource, Model } from '../api/index.ts';

/** The files that validators read for a model: its data, and the model that it starts from, if any. */
export function sourcesOf({ spec }: Pick<Model, 'spec'>): readonly DataSource[] {
  const { claim } = spec.architecture.from ?? {};
  const folder = spec.architecture.pretrained?.claim;
  return [
    spec.data?.source,
    claim && { claim },
    folder && { claim: { claimName: folder.claimName, path: folder.path ?? '' } },
  ].filter((source) => source !== undefined);
}
