import { partsOf, permissionsOf, TRAINING_COMMANDS } from '../../src/cli/doctor/permissions.ts';

export const TRAIN_RULES_FILE = 'charts/murmuration/templates/_train-rules.tpl';

/** The content of {@link TRAIN_RULES_FILE}: a rule for each resource that the commands for training use. */
export function trainRules(): string {
  const byResource = Map.groupBy(
    permissionsOf(TRAINING_COMMANDS).map(partsOf),
    ({ group, resource }) => `apiGroups: ["${group}"], resources: [${resource}]`,
  );
  return [
    '{{- define "murmuration.trainRules" -}}',
    '# Generated from src/cli/doctor/permissions.ts by `npm run chart`.',
    ...[...byResource].map(
      ([resource, parts]) => `- {${resource}, verbs: [${parts.map(({ verb }) => verb).join(', ')}]}`,
    ),
    '{{- end }}\n',
  ].join('\n');
}
