import { ModelSpec } from '../../api/index.ts';
import type { FalseClaim } from '../../audit/index.ts';
import { redactedUrl } from '../../data/index.ts';

/**
 * A model as evidence may show it: other owners and clients get it. Addresses lose passwords and queries, and what no update depends on
 * is left out, such as the names of Secrets.
 * @param commit of the pretrained model, as the charter has pinned it
 */
export function publicModel({ name, spec, probeSeed }: FalseClaim['model'], commit?: string): FalseClaim['model'] {
  const parsed = ModelSpec.safeParse(spec).data;
  if (parsed?.data === undefined) return { name, spec: {}, probeSeed };
  const { network, task, architecture, data, learning, versions } = parsed;
  const { from, pretrained } = architecture;
  const shown = {
    network,
    task,
    architecture: {
      ...architecture,
      from: from && withPublicUrl(from),
      pretrained: pretrained && { ...pretrained, endpoint: undefined, tokenSecretRef: undefined },
    },
    data: { ...data, source: withPublicUrl(data.source) },
    learning,
    versions,
  };
  return { name, spec: shown, probeSeed, ...(commit !== undefined && { commit }) };
}

const withPublicUrl = <T extends { readonly url?: string | undefined }>(source: T): T =>
  source.url === undefined ? source : { ...source, url: redactedUrl(source.url) };
