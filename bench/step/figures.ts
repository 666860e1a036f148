import * as shared from '../figures.ts';

/** Goals for the ratios, or for the figures if there is no ratio. */
const GOALS = {
  dense_32_steps_s: { least: 2 },
  dense_128_steps_s: { least: 1 },
  dense_1024_steps_s: { least: 0.5 },
  convolution_steps_s: { least: 2 },
  convolution_28_steps_s: { least: 1 },
  large_dense_steps_s: { least: 0.3 },
  large_images_28_steps_s: { least: 0.3 },
  large_images_64_steps_s: { least: 0.3 },
  exact_small_step_times: {},
  exact_small_answer_times: {},
  exact_dense_step_times: {},
  exact_dense_answer_times: {},
  exact_convolution_step_times: {},
  exact_convolution_answer_times: {},
  exact_tfjs_dense_step_times: {},
  exact_tfjs_dense_answer_times: {},
  exact_tfjs_convolution_step_times: {},
  exact_tfjs_convolution_answer_times: {},
  memory_times: { most: 6 },
} as const satisfies Readonly<Record<string, shared.Goal>>;

export type FigureName = keyof typeof GOALS;
export type Row = shared.Row<FigureName>;
export const row = shared.row<FigureName>;

const COLUMNS: shared.Columns<Row> = {
  ...shared.measured,
  beside: ({ peer, peerValue, unit }) => (peer === undefined ? '' : `${peerValue} ${unit}, ${peer}`),
  ratio: ({ ratio }) => String(ratio ?? ''),
  ...shared.judged(GOALS, ({ value, ratio = value }) => ratio),
  model: ({ detail }) => detail,
};

export const table = (rows: readonly Row[]): string => shared.table(rows, COLUMNS);
