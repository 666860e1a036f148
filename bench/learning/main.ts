import { writeFigures } from '../figures.ts';
import { commandLine, listed, type PartFigures, Parts, wholeNumber } from '../parts.ts';
import { defaults } from './defaults.ts';
import { faults } from './faults.ts';
import { type FigureName, type Row, table } from './figures.ts';
import { byz33, byzantine, compression, cycles, fedavg, int8, type Settings } from './measures.ts';
import { newcomers } from './newcomers.ts';
import { poison } from './poison.ts';
import { compare } from './processes/compare.ts';
import { DEFAULT_VALIDATORS, PROCESS_FLAGS, PROCESS_HELP, processFlags } from './processes/flags.ts';
import { ownTable } from './processes/own-table.ts';
import { markdownOf, rowsOf } from './processes/report.ts';
import { utilisation } from './processes/utilisation.ts';
import { stragglers } from './stragglers.ts';

const PARTS = {
  cycles: ['mu_err_10', 'mu_err_50', 'mu_err_100', 'mu_err_200', 'mu_af_err_200', 'mu_af_cost_200'],
  fedavg: ['fedavg_gap_iid_100', 'fedavg_gap_single_100'],
  int8: ['int8_cost'],
  byz33: ['byz33_cost_iid'],
  stragglers: ['straggler_steps_lost', 'straggler_error_cost'],
  utilisation: ['utilisation_pct'],
  processes: [
    'mnist_cnn_gap_to_central',
    'mnist_mlp_gap_to_central',
    'digits_cnn_gap_to_central',
    'digits_mlp_gap_to_central',
    'digits_mlp_accuracy',
    'digits_mlp_seconds',
    'digits_mlp_mb',
  ],
  // Parts that print tables only, and run only if they are named.
  defaults: [],
  faults: [],
  compression: [],
  byzantine: [],
  newcomers: [],
  poison: [],
  table: [],
} as const satisfies PartFigures<FigureName>;
type PartName = keyof typeof PARTS;

const HELP = `Measures how well fleets learn, in a simulation with a simulated clock and network, and with validators in separate
processes.

    npm run bench -- learning [--json FILE] [--only NAME[,NAME]] [--nodes N] [--seed N] [--data FILE.csv --label COLUMN]

  --json FILE     also write the figures to a file, as a JSON array
  --only NAMES    run only these comma-separated parts or figures (default: all that have figures)
  --nodes N       largest number of validators; for part processes, their number
  --seed N        seed for random numbers, or the first of several (default 1)
  --data FILE     use your own table; a tenth of its rows is held out
  --label COLUMN  name or number of its label column (default: last)
  --fields YAML   for part table: the section data of a Model, without its source
  --help          show this help

${PROCESS_HELP}

Part table trains the table in --data with four validators, and with scikit-learn's logistic regression.

Parts and their figures (those without figures print tables only; byzantine takes long; hardships is another name for faults):
${listed(PARTS)}

Examples:
  npm run bench -- learning --json figures.json
  npm run bench -- learning --only processes --seed 77 --seeds 3
  npm run bench -- learning --only mu_err_10,int8
  npm run bench -- learning --nodes 20              a small test run
  npm run bench -- learning --only table --data wine.data --fields '{label: first, classes: 3, split: {testRows: 36}}'
  npm run bench -- learning --only processes --runs digits/mlp/iid --updates 20 --nodes 2 --flower none`;

const { values } = commandLine(HELP, {
  options: {
    json: { type: 'string' },
    only: { type: 'string' },
    nodes: { type: 'string' },
    seed: { type: 'string', default: '1' },
    data: { type: 'string' },
    label: { type: 'string' },
    fields: { type: 'string' },
    ...PROCESS_FLAGS,
  },
});

const log = (line: string): void => console.error(line);
const selected = values.only?.split(',').map((name) => (name === 'hardships' ? 'faults' : name));
const withFigures = Object.entries(PARTS).flatMap(([part, figures]) => (figures.length > 0 ? [part] : []));
const parts = new Parts<PartName, Row>(PARTS, (selected ?? withFigures).join(','), log);
const settings: Settings = {
  nodes: wholeNumber('nodes', values.nodes ?? '1000000'),
  seed: wholeNumber('seed', values.seed),
  log,
  ...(values.data === undefined ? {} : { data: values.data }),
  ...(values.label === undefined ? {} : { label: values.label }),
};

const flags = processFlags(values);
/** Tables that are printed at the end. */
const reports: string[] = [];
const runs: Readonly<Record<PartName, () => Promise<readonly Row[]>>> = {
  cycles: () => cycles(settings),
  fedavg: () => fedavg(settings),
  int8: () => int8(settings),
  byz33: () => byz33(settings),
  stragglers: () => stragglers(settings),
  utilisation: () => utilisation({ ...settings, ...flags }),
  processes: async () => {
    const validators = values.nodes === undefined ? DEFAULT_VALIDATORS : settings.nodes;
    const comparisons = await compare({ ...settings, ...flags, validators, only: new Set(selected) });
    reports.push(markdownOf(comparisons));
    return comparisons.flatMap(rowsOf);
  },
  defaults: () => defaults(settings),
  faults: () => faults(settings),
  compression: () => compression(settings),
  byzantine: () => byzantine(settings),
  newcomers: () => newcomers(settings),
  poison: () => poison(settings, flags.seeds),
  table: async () => {
    const { overrides, minutes } = flags;
    await ownTable({ data: values.data, fields: values.fields, updates: overrides.updates, minutes, log });
    return [];
  },
};
for (const part of Object.keys(PARTS) as PartName[]) await parts.run(part, runs[part]);

console.log(table(parts.rows));
if (values.nodes !== undefined)
  console.log(`\nWith --nodes ${values.nodes}, the figures are not comparable with the published ones.`);
for (const report of reports) console.log(`\n${report}`);
if (values.json !== undefined) await writeFigures(values.json, parts.rows);
