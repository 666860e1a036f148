import { type Declared, declared, isDeprecated, ofOperator, ofValidator } from './registries.ts';

const cell = (text: string): string => text.replaceAll('|', '\\|').replaceAll('<', '&lt;');
const labelsOf = ({ labelNames }: Declared): string => labelNames.map((name) => `\`${name}\``).join(', ');

/** Metrics of this project; those of the Node process are described by prom-client. */
const isOurs = ({ name }: Declared): boolean => !/^(nodejs|process)_/.test(name);

function table(metrics: readonly Declared[]): readonly string[] {
  const rows = metrics
    .filter((metric) => isOurs(metric) && !isDeprecated(metric))
    .toSorted((a, b) => (a.name < b.name ? -1 : 1))
    .map((metric) => `| \`${metric.name}\` | ${metric.type} | ${labelsOf(metric)} | ${cell(metric.help)} |`);
  return ['| metric | type | labels | meaning |', '|---|---|---|---|', ...rows];
}

function deprecated(metrics: readonly Declared[], of: string): readonly string[] {
  return metrics
    .filter((metric) => isOurs(metric) && isDeprecated(metric))
    .map(({ name, help }) => `| \`${name}\` | ${of} | \`${/use (\w+)/.exec(help)?.[1]}\` |`)
    .toSorted();
}

/** The page docs/reference/metrics.md. */
export function reference(): string {
  const [operator, validator] = [declared(ofOperator()), declared(ofValidator())];
  return [
    '<!-- Generated from the code: npx vitest run --project unit test/unit/lib/metrics/reference.test.ts -u -->',
    '# Metrics',
    '',
    'All metrics of the operator and of validators. [monitoring.md](../operations/monitoring.md) describes how to read them, and the alerts and dashboards',
    'that use them. Both also have the metrics `process_*` and `nodejs_*` of their Node process: CPU, memory, event loop, garbage collection.',
    '',
    '## Operator',
    '',
    'Only the operator that leads has the metrics of fleets, validators, models and shards.',
    '',
    ...table(operator),
    '',
    '## Validators',
    '',
    'Metrics with `local` are about what the validator has itself. The operator has those of the whole network.',
    '',
    ...table(validator),
    '',
    '## Deprecated names',
    '',
    'These names of release 0.1.0 still work, and have the same values as their successors.',
    '',
    '| name | of | use |',
    '|---|---|---|',
    ...deprecated(operator, 'operator'),
    ...deprecated(validator, 'validators'),
    '',
  ].join('\n');
}
