import { customResourceDefinition } from '../crd.ts';
import { KINDS, type KindName } from '../kinds.ts';
import { API_VERSION } from '../names.ts';
import type { JsonSchema } from '../structural.ts';
import { commentsOn } from './comments.ts';
import { CONDITION_REASONS } from './condition-reasons.ts';
import { type Field, fieldsOf, rulesOf } from './fields.ts';

/** The constants in conditions.ts with the condition types of each kind, in addition to those that every kind has. */
const CONSTANTS: Readonly<Partial<Record<KindName, string>>> = {
  ValidatorNode: 'NODE_CONDITIONS',
  ValidatorFleet: 'FLEET_CONDITIONS',
  Model: 'MODEL_CONDITIONS',
  ModelShard: 'SHARD_CONDITIONS',
  Network: 'NETWORK_CONDITIONS',
};

/** Fields with the fields of another kind. */
const DESCRIBED = new Map([
  [
    'template.spec',
    'As the [spec of a ValidatorNode](#validatornode). It must not name `identity.secretRef` or `stake.keySecretRef`, since every validator needs keys of its own.',
  ],
]);

const HEAD = `<!-- Generated from src/api by \`npm run crds\`. Change the schema there, not here. -->
# Kinds

All fields, rules and conditions of the kinds in \`${API_VERSION}\`. \`kubectl explain model.spec --recursive\` shows the same fields.

Numbers with a fraction are text, such as \`"0.3"\`. Names are lower-case letters, digits and \`-\`. The API server refuses objects that
break a rule, and answers with the text of the rule.
`;

/**
 * The page docs/reference/kinds.md.
 * @param source text of conditions.ts, whose comments describe conditions and reasons
 */
export function referencePage(source: string): string {
  const kinds = Object.keys(KINDS) as readonly KindName[];
  const reasons = [...commentsOn(source, 'REASONS')].map(([reason, meaning]) => `| \`${reason}\` | ${cell(meaning)} |`);
  return [
    HEAD,
    ...kinds.map((kind) => section(kind, source)),
    '## Reasons',
    '',
    'Reasons of conditions never change their meaning, so scripts and alerts can match them.',
    '',
    '| reason | meaning |',
    '|---|---|',
    ...reasons,
    '',
  ].join('\n');
}

function section(name: KindName, source: string): string {
  const { shortNames, namespaced } = KINDS[name];
  const schema = customResourceDefinition(name).spec.versions[0]?.schema.openAPIV3Schema ?? {};
  const { spec = {}, status = {} } = schema.properties ?? {};
  const rules = [...rulesOf({ ...schema, properties: {} }), ...rulesOf(spec, DESCRIBED)];
  return [
    `## ${name}`,
    '',
    `${schema.description} Short name \`${shortNames[0]}\`${namespaced ? '' : ', not in a namespace'}.`,
    '',
    '| field of `spec` | type | default | meaning |',
    '|---|---|---|---|',
    ...fieldsOf(spec, DESCRIBED).map(specRow),
    '',
    ...(rules.length === 0 ? [] : ['Rules:', '', ...rules.map((rule) => `- ${cell(rule)}`), '']),
    '| field of `status` | type | meaning |',
    '|---|---|---|',
    ...fieldsOf(withoutConditions(status)).map(statusRow),
    '',
    '| condition | True means | reasons if it is not |',
    '|---|---|---|',
    ...conditionsOf(name, source).map(([type, meaning]) => conditionRow(name, type, meaning)),
    '',
  ].join('\n');
}

const specRow = ({ path, type, byDefault, meaning }: Field): string =>
  `| \`${path}\` | ${cell(type)} | ${cell(byDefault)} | ${cell(meaning)} |`;
const statusRow = ({ path, type, meaning }: Field): string => `| \`${path}\` | ${cell(type)} | ${cell(meaning)} |`;

function conditionsOf(kind: KindName, source: string): readonly (readonly [string, string])[] {
  const constant = CONSTANTS[kind];
  const own = constant === undefined ? [] : commentsOn(source, constant);
  return [...commentsOn(source, 'COMMON_CONDITIONS'), ...own];
}

function conditionRow(kind: KindName, type: string, meaning: string): string {
  const { reasons = [], or } = CONDITION_REASONS[kind][type] ?? {};
  const list = [...new Set(reasons)].map((reason) => `\`${reason}\``).join(', ');
  return `| \`${type}\` | ${cell(meaning)} | ${list}${or === undefined ? '' : `, or ${or}`} |`;
}

/** They have a table of their own. */
const withoutConditions = (status: JsonSchema): JsonSchema => ({
  ...status,
  properties: Object.fromEntries(Object.entries(status.properties ?? {}).filter(([name]) => name !== 'conditions')),
});

const cell = (text: string): string => text.replaceAll('|', '\\|').replaceAll('<', '&lt;');
