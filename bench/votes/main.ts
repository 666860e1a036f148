import { encodeCertificate } from '../../src/network/trust/index.ts';
import { median, type Row, row, writeFigures } from '../figures.ts';
import { commandLine, Parts, wholeNumber } from '../parts.ts';
import { type Height, VotingFleet } from './fleet.ts';
import { livenessRows } from './liveness.ts';
import { sizeRows } from './size.ts';

const HELP = `Measures how long it takes a simulated network to certify versions of a model, what factors cost in liveness,
and what votes and reports cost one validator.

    npm run bench -- votes [--json FILE] [--only PARTS] [--sizes LIST] [--validators N] [--versions N] [--heights N]

  --json FILE      also write the figures to a file, as a JSON array
  --only PARTS     some of certifying, factors and size, with commas (default: all)
  --sizes LIST     numbers of validators for the part size (default 4,8,100,1000)
  --validators N   number of validators with equal weight (default 1000)
  --versions N     number of versions, of which the median counts (default 3)
  --heights N      number of heights for each figure about factors (default 200)
  --help           show this help`;

const { values } = commandLine(HELP, {
  options: {
    json: { type: 'string' },
    only: { type: 'string' },
    sizes: { type: 'string', default: '4,8,100,1000' },
    validators: { type: 'string', default: '1000' },
    versions: { type: 'string', default: '3' },
    heights: { type: 'string', default: '200' },
  },
});
const validators = wholeNumber('validators', values.validators);
const versions = wholeNumber('versions', values.versions);
const heightsForFactors = wholeNumber('heights', values.heights);
const sizes = values.sizes.split(',').map((size) => wholeNumber('sizes', size));

async function certifyingRows(): Promise<readonly Row<string>[]> {
  const fleet = new VotingFleet(validators);
  const heights: Height[] = [];
  for (let version = 0; version < versions; version++) {
    const height = await fleet.certifyNext();
    if (height === undefined) throw new Error('no certificate after two simulated minutes');
    heights.push(height);
  }
  const of = (value: (height: Height) => number): number => median(heights.map(value));
  return [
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
  ];
}

const parts = new Parts<string, Row<string>>({ certifying: [], factors: [], size: [] }, values.only, console.error);
await parts.run('certifying', certifyingRows);
await parts.run('factors', () => livenessRows(heightsForFactors));
await parts.run('size', () => sizeRows(sizes));
const { rows } = parts;
for (const { name, value, unit, detail } of rows) console.log(`${name.padEnd(28)}${value} ${unit}`.padEnd(44) + detail);
if (values.json !== undefined) await writeFigures(values.json, rows);
