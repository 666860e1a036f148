import { onTestFinished } from 'vitest';
import { systemClock } from '../../../../src/lib/base/index.ts';
import { featuresIn, featuresOf, type SourceColumn } from '../../../../src/ml/data/index.ts';
import { Drain, serveOpenInference, servePredictions } from '../../../../src/ml/serving/index.ts';
import { createServer } from '../../../../src/validator/json-server.ts';
import { SigningStand, versionOf } from './receipt-stand.ts';

const GAPS = { fill: null, empty: 'feature' } as const;
const COLUMNS: readonly SourceColumn[] = [
  { name: 'weight', kind: 'number', ...GAPS, mean: 70 },
  { name: 'plan', kind: 'category', categories: ['monthly', 'yearly'], open: false, ...GAPS },
];

/** A validator with both protocols. Its model `digits` takes images of 2 x 3 or a table, and answers with the features of each row. */
export function inferenceStand(takes: 'images' | 'table') {
  const stand = new SigningStand(0);
  const table = { columns: featuresIn(COLUMNS), schema: { columns: COLUMNS, label: 'dose' } };
  const input = takes === 'table' ? table : { columns: 6, shape: [2, 3] };
  const { architecture } = stand.model.spec;
  const description = { task: 'regression', architecture, classes: 0, scaling: { factor: 1 }, ...input };
  stand.versions = [versionOf(100, { description })];
  stand.predict = (rows) =>
    rows.map((row) => [...featuresOf([row], { ...input, model: 'digits', vocabulary: undefined })]);
  const http = createServer();
  const codes: number[] = [];
  const routes = {
    model: (name: string) => (name === 'digits' ? stand.model : undefined),
    answer: stand.server.answer.bind(stand.server),
    drain: new Drain(systemClock),
    predicted: (_: string, code: number) => void codes.push(code),
  };
  servePredictions(http, routes);
  serveOpenInference(http, { ...routes, release: '1.2.3', isReady: () => true });
  onTestFinished(() => http.close());
  return { stand, http, codes };
}
