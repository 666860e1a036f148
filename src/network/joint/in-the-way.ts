import { agreedUidOf, type Model } from '../../api/index.ts';
import type { Agreement } from './agreement.ts';

/** A Model that cannot stay as it is when a network joins an agreement. */
export interface ModelInTheWay {
  readonly name: string;
  /** It has stored versions, which validators would delete. */
  readonly losesVersions: boolean;
}

/**
 * A joint network has only the models of its agreement, so its other Models would stop. And the agreed ones need their names.
 * @param models all Models of the namespace
 */
export function modelsInTheWay(
  agreement: Pick<Agreement, 'models'>,
  network: string,
  models: readonly Pick<Model, 'metadata' | 'spec' | 'status'>[],
): readonly ModelInTheWay[] {
  return models.flatMap((model) => {
    const { name } = model.metadata;
    const namesake = agreement.models.find((one) => one.name === name);
    if (model.spec.network !== network) return namesake === undefined ? [] : [{ name, losesVersions: false }];
    if (namesake !== undefined && namesake.uid === agreedUidOf(model)) return [];
    return [{ name, losesVersions: model.status?.version !== undefined }];
  });
}
