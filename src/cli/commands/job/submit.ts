import { specWarnings, WrittenSpec } from '../../../api/index.ts';
import { usageError } from '../../../client/errors.ts';
import { count, duration, plural } from '../../../client/numbers.ts';
import { identityFile, userIdentity } from '../../../client/user/identity.ts';
import { type Call, ChainError, type ChainView, type JobTerms } from '../../../market/chain/index.ts';
import { agreedSpecOf, encodeJobSpec, manifestProblems, shown, vetJobSpec } from '../../../network/joint/index.ts';
import { percent, startOfPeriod, timeText, tokens } from '../../chain/amounts.ts';
import { type ChainFlags, withChain } from '../../chain/connect.ts';
import { pretrainedWarnings, publishedSpec } from '../../chain/job-offer.ts';
import { type Order, orderOf, quorumWarnings, type TermsFlags } from '../../chain/job-terms.ts';
import { checkTokens, inTime, type Rows, transact } from '../../chain/transact.ts';
import { openWallet, type WalletFlags } from '../../chain/wallet.ts';
import type { Io } from '../../io.ts';
import { readText } from '../../network/files.ts';
import { printJson } from '../../render/json.ts';
import { parseManifest } from '../../up/manifest.ts';

export interface SubmitFlags extends ChainFlags, WalletFlags, TermsFlags {
  readonly identity?: string;
}

/** Publishes a job with its budget. The same command never submits twice. */
export async function jobSubmit(file: string, flags: SubmitFlags, io: Io): Promise<void> {
  const { name, spec, bytes } = await readJobSpec(file, flags.pay, io);
  await withChain(flags, io, async (connected) => {
    const { chain, where } = connected;
    const view = await chain.view({ at: 'latest' });
    const order = orderOf(flags, spec, bytes, view);
    const wallet = await openWallet(flags, io);
    const report = (job: number | undefined, isNew: boolean): void => {
      const again = `You have submitted this before, as job ${job}. To submit it once more, add --run ${flags.run + 1}.`;
      if (flags.output === 'json') printJson(io.out, 'JobSubmitted', { job, isNew });
      else
        io.out.write(`${isNew ? `Submitted job ${job}.` : again}\nTo follow it: murmur job status ${job} ${where}\n`);
    };
    const earlier = await chain.jobWithSalt(wallet.address, order.salt);
    if (earlier !== undefined) return report(earlier, false);
    const { salt, terms, funds } = order;
    await checkTokens({ connected, wallet }, funds, view.token);
    const { peerId, file: keyFile } = await userIdentity(identityFile(flags.identity, io));
    const call: Call = {
      do: 'submit',
      salt,
      terms,
      maxFee: view.rules.fee,
      funds,
      peerId,
      spec: publishedSpec(bytes, terms.pay),
    };
    const rows: Rows = [...termsRows(order, view), ['result for', `${peerId}, the key in ${keyFile}`]];
    const warnings = [
      `Up to ${tokens(funds, view.token)} is spent, even if the model learns nothing. The rest returns after the end.`,
      'The spec is public, and stays on the chain.',
      ...(terms.pay === 'gain' ? ['Gain is measured by the validators, and proves less than audits.'] : []),
      ...pretrainedWarnings(spec, flags),
      ...quorumWarnings(view),
    ];
    const plan = { title: `Submit Model ${name} as a job`, contract: 'jobs', rows, warnings, calls: [call] } as const;
    try {
      report((await transact({ connected, wallet, flags }, plan, io))[0]?.job, true);
    } catch (error) {
      if (!(error instanceof ChainError && error.contractError === 'AlreadySubmitted')) throw error;
      // The transaction of an interrupted run was still under way.
      const job = await inTime(flags.timeout, io, async (signal) => {
        for (;;) {
          const found = await chain.jobWithSalt(wallet.address, salt);
          if (found !== undefined) return found;
          await io.wait(1000, signal);
        }
      });
      report(job, false);
    }
  });
}

function termsRows({ terms, budget, funds }: Order, view: ChainView): Rows {
  const { token, period, periodSeconds, rules } = view;
  const end = timeText(startOfPeriod(view, period + terms.periods));
  const unit = terms.pay === 'audits' ? 'audited steps' : 'millionths of validation loss';
  return [
    ['token', token.address],
    ['budget', tokens(budget, token)],
    ['fee', `${percent(rules.fee)} of the pay, at most ${tokens(funds - budget, token)}`],
    ['work', `${count(terms.work)} ${unit} in each period`],
    ['price', `${tokens(terms.firstPrice, token)} for a million, and at most ${tokens(terms.maxPrice, token)}`],
    ['ends', `${end}, after ${plural(terms.periods, 'period')} of ${duration(1000 * periodSeconds)}`],
  ];
}

async function readJobSpec(file: string, pay: JobTerms['pay'], io: Io) {
  const [model, ...others] = parseManifest(await readText(file, io), file).filter(({ kind }) => kind === 'Model');
  if (model === undefined || others.length > 0) {
    throw usageError(`${file} has ${model === undefined ? 'no Model' : 'several Models'}.`, 'A job trains one Model.');
  }
  const { name } = model.metadata;
  const refuse = (problems: readonly string[]) =>
    usageError(`Model ${shown(name)} cannot be a job:\n  ${problems.join('\n  ')}`, `Correct ${file}.`);
  // The name is only a label, and the network gives the Model another.
  const label = /^[a-z0-9][-a-z0-9]{0,39}$/.test(name) ? name : undefined;
  const problems = manifestProblems({ spec: model.spec }, 'job');
  if (problems.length > 0) throw refuse(problems);
  const bytes = encodeJobSpec(model.spec, label);
  const vetted = vetJobSpec(bytes, undefined, pay);
  if ('problems' in vetted) throw refuse(vetted.problems);
  const left = agreedSpecOf(model.spec, 'job').removed.filter((field) => field !== 'network');
  if (left.length > 0) io.err.write(`These fields are left out, since the network sets them: ${left.join(', ')}.\n`);
  for (const warning of specWarnings(WrittenSpec.parse(model.spec), vetted.spec)) io.err.write(`! ${warning}\n`);
  return { name, spec: vetted.spec, bytes };
}
