import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { INSTALL_FILE, withOperator } from '../../../src/api/generate.ts';
import { operatorObjects, POLICY_FILE, policyObjects, renderArguments } from '../../../tools/chart/operator-objects.ts';
import { findHelm } from './helm.ts';

const helm = await findHelm();

test.runIf(helm.found)(
  'the file for installation with kubectl is what the chart renders (else: npm run chart)',
  async () => {
    const path = helm.found ? helm.path : '';
    const { stdout } = await promisify(execFile)(path, renderArguments('charts/murmuration'));
    expect(withOperator(operatorObjects(stdout)) === (await readFile(INSTALL_FILE, 'utf8'))).toBe(true);
    expect(await readFile(POLICY_FILE, 'utf8')).toBe(policyObjects(stdout));
  },
);
