import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { Context } from '../models/context.ts';
import { commandLine, refuse, wholeNumber } from '../parts.ts';
import { measureEcho } from './echo.ts';
import { type Case, type Measured, measureFleet, nameOf, VALIDATORS } from './fleet.ts';
import { PROFILE_FLAGS } from './profile.ts';
import { type Result, reportOf } from './report.ts';

const CASES = (['adapter', 'digits'] as const).flatMap((model): Case[] => [
  { model, bits: 8 },
  { model, bits: 32 },
]);

const HELP = `Measures the CPU time of a model that one validator sends to another, by stage. It needs perf of Linux, and root or CAP_PERFMON.

    npm run bench -- messages [--only CASES] [--rounds N] [--models DIR] [--out DIR]

  --only CASES   some of ${CASES.map(nameOf).join(', ')}, with commas (default: all)
  --rounds N     rounds of each validator that are profiled (default 450)
  --models DIR   folder with the task code of the scaling benchmark. If it lacks the task, PyTorch makes it
  --out DIR      folder for the call stacks of each case, in the format of flame graphs
  --help         show this help`;

const { values } = commandLine(HELP, {
  options: {
    only: { type: 'string', default: CASES.map(nameOf).join() },
    rounds: { type: 'string', default: '450' },
    models: { type: 'string', default: join(tmpdir(), 'murmuration-models-results') },
    out: { type: 'string' },
  },
});
const rounds = wholeNumber('rounds', values.rounds);
const cases = [...new Set(values.only.split(','))].map(
  (name) => CASES.find((one) => nameOf(one) === name) ?? refuse(`There is no case "${name}". See --help.`),
);

// Validators inherit the flags of this process.
process.execArgv.push(...PROFILE_FLAGS);
const scratch = mkdtempSync(join(tmpdir(), 'bench-messages-'));
try {
  const [models, out] = [resolve(values.models), resolve(values.out ?? scratch)];
  const log = console.error;
  const context = new Context({ out, scratch, models, python: undefined, isTiny: false, runs: undefined, log });
  const fleets: (Measured & { readonly name: string })[] = [];
  for await (const [which, measured] of measureFleet(context, cases, rounds)) {
    const name = nameOf(which);
    log(`${name}: ${measured.messages} messages`);
    const stacks = [...measured.profile].map(([stack, milliseconds]) => `${stack} ${milliseconds}\n`);
    writeFileSync(join(out, `${name}.folded`), stacks.join(''));
    fleets.push({ ...measured, name });
  }
  const results: Result[] = [];
  for (const fleet of fleets) {
    const bytes = Math.round(fleet.bytes / fleet.messages);
    results.push({ ...fleet, echo: await measureEcho({ processes: VALIDATORS, bytes, rounds }) });
  }
  console.log(reportOf(results));
} finally {
  rmSync(scratch, { recursive: true, force: true });
}
