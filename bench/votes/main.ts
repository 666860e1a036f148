import { encodeCertificate } from '../../src/network/trust/index.ts';
import { median, type Row, row, writeFigures } from '../figures.ts';
import { commandLine, wholeNumber } from '../parts.ts';
import { type Height, VotingFleet } from './fleet.ts';
import { livenessRows } from './liveness.ts';

const HELP = `Measures how long it takes a simulated network to certify versions of a model, and what factors cost in liveness.

    npm run bench -- votes [--json FILE] [--validators N] [--versions N] [--heights N]

  --json FILE      also write the figures to a file, as a JSON array
  --validators N   number of validators with equal weight (default 1000)
  --versions N     number of versions, of which the median counts (default 3)
  --heights N      number of heights for each figure about factors (default 200)
  --help           show this help`;

const { values } = commandLine(HELP, {
  options: {
    json: { type: 'string' },
    validators: { type: 'string', default: '1000' },
    versions: { type: 'string', default: '3' },
    heights: { type: 'string', default: '200' },
  },
});
const validators = wholeNumber('validators', values.validators);
const versions = wholeNumber('versions', values.versions);
const heightsForFactors = wholeNumber('heights', values.heights);

const fleet = new VotingFleet(validators);
const heights: Height[] = [];
for (let version = 0; version < versions; version++) {
  const height = await fleet.certifyNext();
  if (height === undefined) throw new Error('no certificate after two simulated minutes');
  heights.push(height);
}
const of = (value: (height: Height) => number): number => median(heights.map(value));
const rows: readonly Row<string>[] = [
  row(
    'certified_s',
    of(({ seconds }) => seconds),
    's',
    'simulated time from the proposal until all have the certificate',
  ),
  row(
    'verify_ms',
    of((one) => one.verifyMilliseconds),
    'ms',
    'processor time of one validator for checking all votes',
  ),
  row(
    'protocol_ms',
    of((one) => one.protocolMilliseconds / validators),
    'ms',
    'other processor time of one validator',
  ),
  row(
    'certificate_bytes',
    of(({ certificate }) => encodeCertificate(certificate).length),
    'bytes',
    'encoded certificate',
  ),
  row(
    'signatures',
    of(({ certificate }) => certificate.signatures.length),
    '',
    'signatures in the certificate',
  ),
  ...(await livenessRows(heightsForFactors)),
];
for (const { name, value, unit, detail } of rows) console.log(`${name.padEnd(28)}${value} ${unit}`.padEnd(44) + detail);
if (values.json !== undefined) await writeFigures(values.json, rows);
