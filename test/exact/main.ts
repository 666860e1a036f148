import { createHash } from 'node:crypto';
import { parseArgs } from 'node:util';
import { ARITHMETIC } from '../../src/lib/base/index.ts';
import type { Case } from './case.ts';
import { COMPRESSION, FUNCTIONS } from './functions.ts';
import { LAYER_CASES } from './layers.ts';
import { PRETRAINED_CASES } from './pretrained.ts';

/** To add cases, list them here, and write digests.json again. */
const CASES: readonly Case[] = [FUNCTIONS, COMPRESSION, ...LAYER_CASES, ...PRETRAINED_CASES];

const HELP = `Prints digests of training steps and answers. On every machine they must be those of test/exact/digests.json.

    npm run test:exact -- [--only NAME[,NAME]] [--inexact]

  --only NAMES  run only the cases whose names begin with one of these comma-separated texts
  --inexact     use the arithmetic of models without audits
  --help        show this help

Examples:
  node test/exact/main.ts | diff - test/exact/digests.json
  "$(tools/qemu-arm64.sh)" test/exact/main.ts --only simd    on emulated arm64`;

const { values } = parseArgs({
  options: {
    only: { type: 'string', default: '' },
    inexact: { type: 'boolean', default: false },
    help: { type: 'boolean', default: false },
  },
});
if (values.help) {
  console.log(HELP);
  process.exit(0);
}
const chosen = CASES.filter(({ name }) => values.only.split(',').some((start) => name.startsWith(start)));
if (chosen.length === 0) throw new Error(`--only matches no case. Use ${CASES.map(({ name }) => name).join(', ')}.`);
const digests: Record<string, string> = {};
for (const { name, run } of chosen) {
  for (const [result, parts] of Object.entries(await run(!values.inexact))) {
    const hash = createHash('sha256');
    for (const { buffer, byteOffset, byteLength } of parts) hash.update(new Uint8Array(buffer, byteOffset, byteLength));
    digests[`${name}: ${result}`] = hash.digest('hex').slice(0, 16);
  }
}
console.log(JSON.stringify({ arithmetic: ARITHMETIC, digests }, undefined, 2));
