import { customResourceDefinition } from '../crd.ts';
import { KINDS, type KindName } from '../kinds.ts';
import { API_VERSION } from '../names.ts';
import type { JsonSchema } from '../structural.ts';
import { commentsOn } from './comments.ts';
import { CONDITION_REASONS } from './condition-reasons.ts';
import { codeList, type Field, fieldsOf, rulesOf } from './fields.ts';

/** The constants in conditions.ts with the condition types of each kind, in addition to those that every kind has. */
const CONSTANTS: Readonly<Partial<Record<KindName, string>>> = {
  ValidatorNode: 'NODE_CONDITIONS',
  ValidatorFleet: 'FLEET_CONDITIONS',
  Model: 'MODEL_CONDITIONS',
  ModelShard: 'SHARD_CONDITIONS',
  Network: 'NETWORK_CONDITIONS',
};

/** Fields with the fields of another kind. */
const DESCRIBED: Readonly<Partial<Record<KindName, ReadonlyMap<string, string>>>> = {
  ValidatorNode: new Map([['data.dialect', 'Fields as in a [Model](model.md#data).']]),
  ValidatorFleet: new Map([
    [
      'template.spec',
      'Fields as in a [ValidatorNode](validatornode.md#spec), but without `identity.secretRef` and `stake.keySecretRef`, since every validator needs keys of its own.',
    ],
  ]),
};

/** A field of a spec with more rows than this gets a heading. */
const MAX_ROWS_WITHOUT_HEADING = 15;

const GENERATED = '<!-- Generated from src/api by `npm run crds`. -->';
const CONVENTIONS = `Numbers with a fraction and amounts of tokens are text, such as \`"0.3"\`. Names are lower-case letters, digits and \`-\`.
A SHA-256 is 64 lower-case hex digits, and an address on a chain is \`0x\` and 40 hex digits, in quotes. Paths must stay within their volume.
The API server refuses an object that breaks a rule, and names the fix.`;

/**
 * The pages about the kinds, by their paths.
 * @param source text of conditions.ts, whose comments describe conditions and reasons
 */
export function referencePages(source: string): ReadonlyMap<string, string> {
  const kinds = Object.keys(KINDS) as readonly KindName[];
  const meanings = (constant: string) => [...commentsOn(source, constant)].map(([name, text]) => [`\`${name}\``, text]);
  const overview = [
    '# Kinds',
    `The kinds of \`${API_VERSION}\`. \`kubectl explain model.spec --recursive\` shows the same fields.`,
    table(['kind', 'short name', 'what it is'], kinds.map(kindRow)),
    CONVENTIONS,
    '## Conditions of all kinds',
    table(['condition', 'True means'], meanings('COMMON_CONDITIONS')),
    '`Reconciling` and `Stalled` have the reason `Reconciled`, or that of `Ready`. While the operator cannot use its authority key, a ValidatorNode is `Stalled` with `KeyMissing`, also if it is ready.',
    '## Reasons',
    'Reasons of conditions never change their meaning, so scripts and alerts can match them.',
    table(['reason', 'meaning'], meanings('REASONS')),
  ];
  const page = (file: string, parts: readonly string[]) =>
    [`docs/reference/${file}`, `${GENERATED}\n${parts.join('\n\n')}\n`] as const;
  return new Map([page('kinds.md', overview), ...kinds.map((kind) => page(fileOf(kind), partsOf(kind, source)))]);
}

const fileOf = (kind: KindName): string => `kinds/${kind.toLowerCase()}.md`;
const schemaOf = (kind: KindName): JsonSchema =>
  customResourceDefinition(kind).spec.versions[0]?.schema.openAPIV3Schema ?? {};

const kindRow = (kind: KindName): readonly string[] => [
  `[${kind}](${fileOf(kind)})`,
  `\`${KINDS[kind].shortNames[0]}\``,
  `${schemaOf(kind).description}${KINDS[kind].namespaced ? '' : ' It is in no namespace.'}`,
];

function partsOf(kind: KindName, source: string): readonly string[] {
  const schema = schemaOf(kind);
  const { spec = {}, status = {} } = schema.properties ?? {};
  const groups = [...Map.groupBy(fieldsOf(spec, DESCRIBED[kind]), ({ path }) => path.split(/\W/)[0])];
  const large = groups.filter(([, fields]) => fields.length > MAX_ROWS_WITHOUT_HEADING);
  const statusFields = fieldsOf(status).filter(({ path }) => !path.startsWith('conditions'));
  const own = CONSTANTS[kind] === undefined ? [] : commentsOn(source, CONSTANTS[kind]);
  const conditions = [['Ready', '[As for all kinds](../kinds.md#conditions-of-all-kinds).'] as const, ...own];
  return [
    `# ${kind}`,
    '## Spec',
    fieldTable(groups.filter((group) => !large.includes(group)).flatMap(([, fields]) => fields)),
    ...large.flatMap(([name, fields]) => [`### ${name}`, fieldTable(fields)]),
    '## Status',
    fieldTable(statusFields.map((field) => ({ ...field, byDefault: '' }))),
    '## Conditions',
    table(
      ['condition', 'True means', '[reasons](../kinds.md#reasons) if it is not'],
      conditions.map(([type, meaning]) => [`\`${type}\``, meaning, reasonsOf(kind, type)]),
    ),
    '## Rules',
    ruleList([...rulesOf({ ...schema, properties: {} }), ...rulesOf(spec, DESCRIBED[kind])]),
  ];
}

function reasonsOf(kind: KindName, type: string): string {
  const { reasons = [], or } = CONDITION_REASONS[kind][type] ?? {};
  return `${codeList([...new Set(reasons)])}${or === undefined ? '' : `, or ${or}`}`;
}

/** The advice at the end of a rule's message, unless it lists the allowed values. */
const FIX = /(: (remove|set|use|run|lower|raise|keep|choose|give|correct) (?!it to one of).*|\. Create [^.:]*\.)$/;

/** Leaves the fixes to the API server, and joins the rules that say the same of several fields. */
function ruleList(messages: readonly string[]): string {
  const rules = messages.map((text) => text.replace(FIX, '.').split(' '));
  return [...Map.groupBy(rules, (words) => words.slice(1).join(' '))]
    .map(([rest, same]) => cell(`- ${same.map(([field]) => field).join(', ')} ${rest}`))
    .join('\n');
}

const fieldTable = (fields: readonly Field[]): string =>
  table(
    ['field', 'value', 'meaning'],
    fields.map(({ path, type, byDefault, meaning }) => [
      `\`${path}\``,
      byDefault ? `${type}; ${byDefault}` : type,
      meaning,
    ]),
  );

function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]): string => `| ${cells.map(cell).join(' | ')} |`;
  return [line(head), `|${'---|'.repeat(head.length)}`, ...rows.map(line)].join('\n');
}

const cell = (text: string): string => text.replaceAll('|', '\\|').replaceAll('<', '&lt;');
