// Writes the chart's README.md and the rules of its role for training, and the operator's part of manifests/operator/install.yaml.
// `npm run crds` writes the CRDs in the latter. Run it in the project's folder after a change of the chart: npm run chart
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { INSTALL_FILE, withOperator } from '../../src/api/generate.ts';
import { operatorObjects, POLICY_FILE, policyObjects, renderArguments } from './operator-objects.ts';
import { readmeOfChart } from './readme.ts';
import { TRAIN_RULES_FILE, trainRules } from './train-rules.ts';

const CHART = 'charts/murmuration';
writeFileSync(TRAIN_RULES_FILE, trainRules());
const helm = execFileSync('tools/get.sh', ['helm'], { encoding: 'utf8' }).trim();
const rendered = execFileSync(helm, renderArguments(CHART), { encoding: 'utf8' });
writeFileSync(INSTALL_FILE, withOperator(operatorObjects(rendered)));
writeFileSync(POLICY_FILE, policyObjects(rendered));
writeFileSync(`${CHART}/README.md`, readmeOfChart(CHART));
process.stdout.write(`wrote ${TRAIN_RULES_FILE}, ${INSTALL_FILE}, ${POLICY_FILE} and ${CHART}/README.md\n`);
