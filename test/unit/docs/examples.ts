import { globSync, readFileSync } from 'node:fs';
import { parse } from 'yaml';
import { API_VERSION, type KindName } from '../../../src/api/index.ts';

interface Example {
  readonly kind: KindName;
  readonly spec: object;
}

/** The objects in the guides, with titles. A block with only a `spec` is a Model if it has data or an architecture. */
export const examples = globSync([
  'docs/{guides,pretrained,tutorials}/*.md',
  'docs/operations/{backup,sleep}.md',
]).flatMap((page) =>
  [...readFileSync(page, 'utf8').matchAll(/```yaml\n([^`]+)/g)]
    .map(([, text = '']) => parse(text))
    .filter(({ apiVersion = API_VERSION }) => apiVersion === API_VERSION)
    .filter(({ kind, spec }) => kind ?? spec.data ?? spec.architecture)
    .map((shown, i): [string, Example] => [
      `example ${i + 1} of ${page}`,
      { apiVersion: API_VERSION, kind: 'Model', metadata: { name: 'example' }, ...shown },
    ]),
);
