/** What differs in `murmur worker run` between an invited and an enlisted worker. */
import { enlistedName } from '../../api/index.ts';
import { usageError } from '../../client/errors.ts';
import { systemClock } from '../../lib/base/index.ts';
import type { WorkerInvitation } from '../../network/membership/index.ts';
import {
  type ContributionFile,
  Employment,
  keyOfWork,
  runEnlisted,
  runWorker,
  type WorkerOptions,
  type WorkFile,
} from '../../worker/index.ts';
import { readTokens } from '../chain/amounts.ts';
import type { OutputFlags } from '../flags.ts';
import type { Io } from '../io.ts';

export interface EngagementFlags extends OutputFlags {
  readonly rpc?: string;
  readonly minPrice?: string;
  readonly writeOff?: boolean;
}

export interface Engagement {
  readonly title: string;
  run(options: Omit<WorkerOptions, 'invitation' | 'offered'>): Promise<void>;
  /** Adds the pay, if there is any, to a line of totals. */
  withPay(line: string): string;
  /** Fields of `-o json`. */
  summary(): object;
}

/** @throws CommandError */
export function invited(invitation: WorkerInvitation, { rpc, minPrice, writeOff }: EngagementFlags): Engagement {
  if ((rpc ?? minPrice ?? writeOff) !== undefined)
    throw usageError('An invited worker is not paid.', 'Leave out --rpc, --min-price and --write-off.');
  const { network, model, name, until } = invitation;
  return {
    title: `Worker ${name} of model ${model}, invited until ${until.toISOString()}.`,
    run: (options) => runWorker({ ...options, invitation }),
    withPay: (line) => line,
    summary: () => ({ network, model, name }),
  };
}

/** Connects to the chain. @throws CommandError */
export async function enlisted(
  file: WorkFile,
  own: { readonly store: ContributionFile; readonly note: (line: string) => void },
  flags: EngagementFlags,
  io: Io,
): Promise<Engagement> {
  // It loads the client of Kubernetes, which would count against the memory of invited workers too.
  const { explained, withDeployment } = await import('../chain/connect.ts');
  return withDeployment(file, flags, io, async ({ chain, host }) => {
    const key = keyOfWork(file);
    const view = await chain.workers(file.contract, { at: 'latest', keys: [key] });
    const minPrice = flags.minPrice === undefined ? file.price : readTokens('--min-price', flags.minPrice, view.token);
    const writeOff = flags.writeOff === true;
    const employment = new Employment({ ...own, chain, file, minPrice, writeOff, clock: systemClock }, view);
    const [name, { network, model } = {}] = [enlistedName(key), employment.place];
    return {
      title: `Worker ${name}${model === undefined ? '' : ` of model ${model}`}, whose pay goes to ${file.owner}.`,
      run: (options) => explained(host, () => runEnlisted(file, employment, options)),
      withPay: (line) => `${line} ${employment.payText}`,
      summary: () => ({ network, model, name, pay: employment.pay }),
    };
  });
}
