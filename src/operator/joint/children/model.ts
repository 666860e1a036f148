import { ANNOTATIONS, API_VERSION } from '../../../api/index.ts';
import { signedModelOf } from '../../../network/joint/index.ts';
import type { TermsModel } from '../../agreements/terms.ts';
import type { Model, Network } from '../../kinds.ts';

/** The Model of an agreed model, with the defaults of all local fields. It has no owner, so that its versions outlast the Network. */
export function buildModel({ metadata }: Network, agreed: TermsModel): Model {
  const form = signedModelOf(agreed, { network: metadata.name });
  return {
    apiVersion: API_VERSION,
    kind: 'Model',
    metadata: {
      name: agreed.name,
      namespace: metadata.namespace,
      annotations: { ...form.metadata.annotations, [ANNOTATIONS.agreedUid]: agreed.uid },
    },
    spec: form.spec,
  };
}
