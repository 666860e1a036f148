/** Validates names, labels and similar values, with the messages of the API server. Each function returns a list of problems. */

const LABEL = '[a-z0-9]([-a-z0-9]*[a-z0-9])?';
const SUBDOMAIN = `${LABEL}(\\.${LABEL})*`;
const LABEL_1035 = '[a-z]([-a-z0-9]*[a-z0-9])?';
const KEY = '([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9]';
const ENDS = 'and must start and end with an alphanumeric character';

interface Rule {
  readonly message: string;
  readonly pattern: string;
  readonly examples: readonly string[];
  readonly maxLength: number;
  readonly unit: 'bytes' | 'characters';
}

const label: Rule = {
  message: `a lowercase RFC 1123 label must consist of lower case alphanumeric characters or '-', ${ENDS}`,
  pattern: LABEL,
  examples: ['my-name', '123-abc'],
  maxLength: 63,
  unit: 'bytes',
};
const subdomain: Rule = {
  message: `a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, '-' or '.', ${ENDS}`,
  pattern: SUBDOMAIN,
  examples: ['example.com'],
  maxLength: 253,
  unit: 'characters',
};
const label1035: Rule = {
  message:
    "a DNS-1035 label must consist of lower case alphanumeric characters or '-', start with an alphabetic character, and end with an alphanumeric character",
  pattern: LABEL_1035,
  examples: ['my-name', 'abc-123'],
  maxLength: 63,
  unit: 'characters',
};
const labelValue: Rule = {
  message: `a valid label must be an empty string or consist of alphanumeric characters, '-', '_' or '.', ${ENDS}`,
  pattern: `(${KEY})?`,
  examples: ['MyValue', 'my_value', '12345'],
  maxLength: 63,
  unit: 'bytes',
};
const keyName: Rule = {
  message: `must consist of alphanumeric characters, '-', '_' or '.', ${ENDS}`,
  pattern: KEY,
  examples: ['MyName', 'my.name', '123-abc'],
  maxLength: 63,
  unit: 'bytes',
};

const regexText = ({ message, pattern, examples }: Rule): string =>
  `${message} (e.g. ${examples.map((one) => `'${one}', `).join(' or ')}regex used for validation is '${pattern}')`;

function ruleProblems(rule: Rule, value: string): readonly string[] {
  const tooLong = value.length > rule.maxLength ? [`must be no more than ${rule.maxLength} ${rule.unit}`] : [];
  return new RegExp(`^${rule.pattern}$`).test(value) ? tooLong : [...tooLong, regexText(rule)];
}

export const labelProblems = (value: string): readonly string[] => ruleProblems(label, value);
export const subdomainProblems = (value: string): readonly string[] => ruleProblems(subdomain, value);
export const label1035Problems = (value: string): readonly string[] => ruleProblems(label1035, value);
export const labelValueProblems = (value: string): readonly string[] => ruleProblems(labelValue, value);

/** For keys of labels and annotations, and for finalizers: `name` or `example.com/name`. */
export function qualifiedNameProblems(value: string): readonly string[] {
  const parts = value.split('/');
  const [prefix = '', name = ''] = parts.length === 1 ? ['', parts[0]] : parts;
  if (parts.length > 2) {
    return [
      `a valid label key ${regexText(keyName)} with an optional DNS subdomain prefix and '/' (e.g. 'example.com/MyName')`,
    ];
  }
  const ofPrefix = parts.length === 1 ? [] : prefix === '' ? ['must be non-empty'] : subdomainProblems(prefix);
  const ofName = [...(name === '' ? ['must be non-empty'] : []), ...ruleProblems(keyName, name)];
  return [...ofPrefix.map((what) => `prefix part ${what}`), ...ofName.map((what) => `name part ${what}`)];
}
