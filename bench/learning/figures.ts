import * as shared from '../figures.ts';

/** Goals for the figures. */
const GOALS = {
  mu_err_10: { most: 0.173 },
  mu_err_50: { most: 0.094 },
  mu_err_100: { most: 0.089 },
  mu_err_200: { most: 0.087 },
  mu_af_err_200: { most: 0.106 },
  mu_af_cost_200: { most: 0.02 },
  fedavg_gap_iid_100: { most: 0.005 },
  fedavg_gap_single_100: { most: 0.02 },
  int8_cost: { most: 0.001 },
  byz33_cost_iid: { most: 0.02 },
  straggler_steps_lost: { most: 0.03 },
  straggler_error_cost: { most: 0.01 },
  utilisation_pct: { least: 95 },
  mnist_cnn_gap_to_central: {},
  mnist_mlp_gap_to_central: {},
  digits_cnn_gap_to_central: {},
  digits_mlp_gap_to_central: {},
  digits_mlp_accuracy: {},
  digits_mlp_seconds: {},
  digits_mlp_mb: {},
} as const satisfies Readonly<Record<string, shared.Goal>>;

export type FigureName = keyof typeof GOALS;
export type Row = shared.Row<FigureName>;

const COLUMNS: shared.Columns<Row> = {
  ...shared.measured,
  beside: ({ peer, peerValue }) => (peer === undefined ? '' : `${peerValue}, ${peer}`),
  ...shared.judged<FigureName>(GOALS),
  detail: ({ detail }) => detail,
};

export const table = (rows: readonly Row[]): string => shared.table(rows, COLUMNS);
