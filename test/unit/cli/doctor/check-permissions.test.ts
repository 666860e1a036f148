import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { checkPermissions } from '../../../../src/cli/doctor/check-permissions.ts';
import { TRAIN_RULES_FILE, trainRules } from '../../../../tools/chart/train-rules.ts';
import { healthy } from './facts.ts';

/** The finding for a user who may do everything but this with pods/portforward. */
const without = (verb: 'get' | 'create', version: string) =>
  checkPermissions({ ...healthy(), version, denied: [`${verb} pods/portforward`] })[0]?.message;

it.each(['v1.34.1-eks-1', 'v1.35.0'])('asks for get on pods/portforward in Kubernetes %s', (version) => {
  expect(without('get', version)).toContain('you may not: get pods/portforward');
});

it('asks for create on pods/portforward from Kubernetes 1.35, and if the version is unknown', () => {
  expect(without('create', 'v1.34.1')).not.toContain('may not');
  for (const version of ['v1.35.0', '']) expect(without('create', version)).toContain('create pods/portforward');
});

it('names each command that needs a missing permission', () => {
  expect(checkPermissions({ ...healthy(), denied: ['get configmaps', 'get pods', 'list pods'] })).toMatchObject([
    {
      level: 'warning',
      message: 'In namespace default you may not: get configmaps, get pods (for pull); list pods (for logs, train).',
    },
  ]);
});

it("has the same table as the chart's role for training (else: npm run chart)", () => {
  expect(readFileSync(TRAIN_RULES_FILE, 'utf8')).toBe(trainRules());
});
