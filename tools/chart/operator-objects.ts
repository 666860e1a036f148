import { parseAllDocuments, stringify } from 'yaml';

const NAMESPACE = 'murmuration-system';

/** Arguments for helm that render everything except the CRDs. */
export const renderArguments = (chart: string): readonly string[] => [
  ...['template', 'murmuration', chart],
  ...['--namespace', NAMESPACE],
  ...['--set', 'crds.install=false'],
  '--skip-tests',
];

/** Labels that say that Helm manages an object. */
const OF_HELM: ReadonlySet<string> = new Set(['helm.sh/chart', 'app.kubernetes.io/managed-by']);

/**
 * The objects of the chart for installation with kubectl, as YAML.
 * @param rendered output of `helm template` with {@link renderArguments}
 */
export function operatorObjects(rendered: string): string {
  const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: NAMESPACE } };
  return yamlOf([namespace, ...objectsIn(rendered).filter((object) => !isPolicy(object))]);
}

/** Has the objects that Kubernetes 1.29 would refuse, and the role that is safe only with them. */
export const POLICY_FILE = 'manifests/operator/admission/policy.yaml';

/** The content of {@link POLICY_FILE}. */
export const policyObjects = (rendered: string): string =>
  `# Generated from the chart: npm run chart\n${yamlOf(objectsIn(rendered).filter(isPolicy))}`;

type Rendered = { readonly kind: string; readonly metadata: { readonly name: string } };

const isPolicy = ({ kind, metadata }: Rendered): boolean =>
  kind.startsWith('ValidatingAdmissionPolicy') || metadata.name === 'murmuration-train';

const objectsIn = (rendered: string): readonly Rendered[] =>
  parseAllDocuments(rendered).flatMap((document) => (document.toJS() as Rendered | null) ?? []);

const yamlOf = (objects: readonly Rendered[]): string =>
  objects.map((object) => stringify(plain(object), { lineWidth: 0 })).join('---\n');

/**
 * Leaves out the labels of Helm, and the image of validators: by default it is the operator's, so that it has to be changed in one
 * place only.
 */
function plain(value: unknown): unknown {
  if (Array.isArray(value)) return value.filter((item) => !String(item).startsWith('--image=')).map(plain);
  if (typeof value !== 'object' || value === null) return value;
  const fields = Object.entries(value).filter(([name]) => !OF_HELM.has(name));
  return Object.fromEntries(fields.map(([name, inner]) => [name, plain(inner)]));
}
