import type { DataSource, Model } from '../../api/index.ts';

/** The files that validators read for a model: its data, and the model that it starts from, if any. */
export function sourcesOf({ spec }: Pick<Model, 'spec'>): readonly DataSource[] {
  const { claim } = spec.architecture.from ?? {};
  const { claim: base, adapter } = spec.architecture.pretrained ?? {};
  return [
    spec.data?.source,
    claim && { claim },
    ...[base, adapter?.claim].map(
      (folder) => folder && { claim: { claimName: folder.claimName, path: folder.path ?? '' } },
    ),
  ].filter((source) => source !== undefined);
}
