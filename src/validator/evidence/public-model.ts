import { ModelSpec, urlsOf, viewOf, withValue } from '../../api/index.ts';
import { redactedUrl } from '../../ml/data/index.ts';
import type { FalseClaim } from '../../network/audit/index.ts';

/**
 * A model as evidence may show it: other owners and clients get it. Addresses lose passwords and queries, and what no update depends on
 * is left out, such as the names of Secrets.
 * @param commit of the pretrained model, as the charter has pinned it
 */
export function publicModel({ name, spec, probeSeed }: FalseClaim['model'], commit?: string): FalseClaim['model'] {
  const parsed = ModelSpec.safeParse(spec).data;
  if (parsed?.data === undefined) return { name, spec: {}, probeSeed };
  let shown: FalseClaim['model']['spec'] = viewOf(parsed, 'evidence');
  for (const [path, url] of urlsOf(shown)) shown = withValue(shown, path, redactedUrl(url));
  return { name, spec: shown, probeSeed, ...(commit !== undefined && { commit }) };
}
