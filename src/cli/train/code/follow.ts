/** Follows a Model with code until its rounds are trained and certified, and its gate has decided. */
import {
  type Condition,
  DEFAULT_CODE_TIMEOUT_SECONDS,
  findCondition,
  GRACE_PERIOD_MS,
  MODEL_CONDITIONS,
  type Model,
  REASONS,
  trainingMetricsOf,
  UNTRAINABLE,
} from '../../../api/index.ts';
import type { Connection } from '../../../client/cluster/connection.ts';
import { timedOut } from '../../../client/errors.ts';
import { duration } from '../../../client/numbers.ts';
import { printable } from '../../../client/pod/exchange.ts';
import type { Io } from '../../io.ts';
import { roundText } from '../../render/fleet.ts';
import { trainingMetricsText } from '../../render/metrics.ts';
import type { Report } from '../../up/show-steps.ts';
import { codeEndingOf } from '../ending.ts';
import { Untrainable } from '../follow.ts';
import { ModelWatch } from '../model-watch.ts';
import { runStep } from '../steps.ts';
import { readTraceback } from './traceback.ts';

/** A failure may be that of the earlier code, or of one pod that is replaced. It counts once no round has followed for so long. */
const RETRY_MS = 30_000;
/** The command waits this much longer than a round may take, so that it shows the failure of code that hangs. */
const BEYOND_ROUND_MS = 300_000;
/** How the lines begin that the Python package logs. */
const OF_PACKAGE = 'murmuration: ';
const LOG_ADVICE = /\sSee kubectl logs [^\n]*$/;

export interface CodeFollowOptions {
  /** How long to wait without a round, in milliseconds. Default: a little longer than a round may take. */
  readonly timeout: number | undefined;
  /** Whether this command has created the Model. */
  readonly isNew: boolean;
}

/** Shows rounds, metrics and voters. @returns the Model at the end @throws Untrainable, CommandError */
export const followCode = (connection: Connection, model: Model, options: CodeFollowOptions, io: Io): Promise<Model> =>
  runStep('training', io, (report) => untilCompleted(connection, model, options, report, io), progressText);

async function untilCompleted(
  connection: Connection,
  written: Model,
  { timeout: given, isNew }: CodeFollowOptions,
  report: Report,
  io: Io,
): Promise<Model> {
  const { name } = written.metadata;
  const timeout = given ?? 1000 * (written.spec.code?.timeoutSeconds ?? DEFAULT_CODE_TIMEOUT_SECONDS) + BEYOND_ROUND_MS;
  const watch = new ModelWatch(written, report, io);
  let failingSince: number | undefined;
  let waitingSince: number | undefined;
  let traceback: readonly string[] = [];
  for await (const { model, state } of watch.looks(connection, timeout)) {
    const ending = codeEndingOf(model);
    if (watch.settle(ending) !== undefined) return model;
    const { updates = 0, version } = model.status ?? {};
    if (watch.reach(`${updates} ${version?.age}`)) failingSince = undefined;
    const fault = faultOf(model) ?? (ending && servingFaultOf(model));
    if (fault !== undefined) {
      failingSince ??= io.now();
      // The operator replaces a failed pod, and its log goes with it.
      const read = await readTraceback(connection, model, io.signal);
      if (read.length > 0) traceback = read;
      const neverRan = isNew && updates === 0 && fault.reason === REASONS.CodeFailed && traceback.length > 0;
      if (neverRan || io.now() - failingSince >= RETRY_MS)
        throw failureOf(model, isNew && version === undefined ? withoutPods(fault) : fault, traceback);
    }
    // Each run begins with this wait. The time of its condition does not tell, since that has been False since the last run.
    waitingSince = state.problems.some(isWaitingForCode) ? (waitingSince ?? io.now()) : undefined;
    const isUsualWait = waitingSince !== undefined && io.now() - waitingSince < GRACE_PERIOD_MS;
    watch.note(state.problems.filter((one) => one.reason !== fault?.reason && !(isUsualWait && isWaitingForCode(one))));
    if (fault !== undefined) report.say(`${fault.reason}. Waiting for another attempt.`);
    else report.say(ending?.is === 'waiting' ? ending.text : (watch.awaitedMembers ?? progressText(model)));
  }
  throw timedOut(
    `The Model ${name} has finished no round for ${duration(timeout)}. It keeps running. ${watch.awaitedMembers ?? ''}`.trim(),
    `See why: murmur status ${connection.where}, and murmur logs ${name} ${connection.where}. To wait longer, run this again with a larger --timeout.`,
  );
}

const isWaitingForCode = ({ reason }: { readonly reason: string }): boolean => reason === REASONS.WaitingForCode;

/** Ready names only one cause, so the other conditions are searched too. */
const faultOf = ({ status }: Model): Condition | undefined =>
  status?.conditions?.find(({ reason }) => reason === REASONS.VolumeFull || UNTRAINABLE.some((one) => one === reason));

/** It counts only at the end, since the training goes on. */
const servingFaultOf = ({ status }: Model): Condition | undefined =>
  status?.conditions?.find(({ reason }) => reason === REASONS.ServingFailed);

/** A new Model that cannot be trained is removed, so its pod has no log to read, and the next one never starts. */
const withoutPods = (fault: Condition): Condition => ({
  ...fault,
  message: fault.message.replace(/ The next pod starts at [\d:]+ UTC\./, '').replace(LOG_ADVICE, ''),
});

function failureOf(model: Model, { reason, message }: Condition, traceback: readonly string[]): Untrainable {
  const { name } = model.metadata;
  // The pod will soon be gone, so its log is shown in place of the advice to read it. The package logs the message too.
  const said = printable(traceback.length === 0 ? message : message.replace(LOG_ADVICE, ''));
  const lines = traceback.filter(
    (line) => !(line.startsWith(OF_PACKAGE) && said.includes(line.slice(OF_PACKAGE.length))),
  );
  const log = lines.length === 0 ? [] : ['The log of the code ends with:', ...lines.map((line) => `  ${line}`)];
  const other =
    reason === REASONS.ServingFailed
      ? `Correct that, and run this again. The training has ended: murmur versions ${name}`
      : 'Then run this again.';
  const fix = reason === REASONS.CodeFailed ? fixOf(name, message, traceback) : other;
  const goesOn = reason === REASONS.CodeFailed && model.status?.version !== undefined && model.status.commonRounds;
  const others = goesOn ? ['If the code works on a quorum of the validators, they go on without the others.'] : [];
  return new Untrainable('failed', [`Model ${name}: ${reason}: ${said}`, ...log, ...others].join('\n'), fix);
}

/** `murmur network train` gets here too, and has neither of these flags. */
function fixOf(name: string, message: string, traceback: readonly string[]): string {
  const train = `murmur train PATH --name ${name}`;
  if (message.includes('resources.limits.memory'))
    return 'Raise that limit in runtimes of the ValidatorFleet, and run this again.';
  if (message.includes('code.timeoutSeconds'))
    return `Correct the code, or give it more time: ${train} --round-timeout DURATION`;
  if (traceback.some((line) => line.includes('error: the following arguments are required')))
    return `Give the script its arguments: ${train} -- ARGUMENTS`;
  return 'Correct the code, and run this again.';
}

/** `round 20/20   accuracy 0.960, loss 0.140   certified by 4 of 4` */
function progressText(model: Model): string {
  const { version, code } = model.status ?? {};
  const isCompleted = findCondition(model, MODEL_CONDITIONS.Learning)?.reason === REASONS.RoundsCompleted;
  const round = code?.round ?? (isCompleted ? code?.rounds : undefined);
  if (round === undefined) return 'waiting for the code to start';
  if (round === 0 && !isCompleted) return 'waiting for the first round';
  const isOfRun = version?.certifiedBy !== undefined && version.age > (code?.firstAge ?? 0);
  const voters = isOfRun ? `certified by ${version.certifiedBy}` : '';
  const figures = trainingMetricsText(trainingMetricsOf(model), code);
  return [roundText(round, code?.rounds), figures, voters].filter(Boolean).join('   ');
}
