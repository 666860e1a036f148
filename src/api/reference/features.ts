import { FEATURES, type FeatureName, PAIRS } from '../model/features.ts';

const NAMES = Object.keys(FEATURES) as readonly FeatureName[];
const titleOf = (name: FeatureName): string => FEATURES[name].title;
const line = (cells: readonly string[]): string => `| ${cells.join(' | ')} |`;
const head = (cells: readonly string[]): string => `${line(cells)}\n|${'---|'.repeat(cells.length)}`;

function row(name: FeatureName): string {
  const { title, path, value } = FEATURES[name];
  const verdicts = NAMES.map((other) =>
    other === name ? '' : (PAIRS.find(({ of }) => of.includes(name) && of.includes(other))?.is ?? 'yes'),
  );
  return line([path === undefined ? title : `${title} (\`${path}${value ? `: ${value}` : ''}\`)`, ...verdicts]);
}

/** The content of docs/reference/features.md. */
export const featuresPage = (): string => `# Which features combine

<!-- Generated from src/api/model/features.ts by \`npm run crds\`. -->

${head(['', ...NAMES.map(titleOf)])}
${NAMES.map(row).join('\n')}

${head(['pair', 'verdict', 'reason'])}
${PAIRS.map(({ of, is, says }) => line([of.map(titleOf).join(', '), is, says])).join('\n')}
`;
