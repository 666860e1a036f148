import { existsSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { enlistedName } from '../../../../api/index.ts';
import { failed, usageError } from '../../../../client/errors.ts';
import { realDisk, syncFolder } from '../../../../lib/disk/index.ts';
import {
  type Address,
  ChainError,
  formatAmount,
  signEnlistment,
  type WorkersView,
} from '../../../../market/chain/index.ts';
import { generateIdentity, parseIdentity } from '../../../../network/membership/index.ts';
import { keyOfWork, type WorkFile, workFileText } from '../../../../worker/index.ts';
import { tokens } from '../../../chain/amounts.ts';
import { type ChainFlags, withChain } from '../../../chain/connect.ts';
import { checkTokens, type Sending, transact } from '../../../chain/transact.ts';
import { openWallet, type WalletFlags } from '../../../chain/wallet.ts';
import type { Io } from '../../../io.ts';
import { replaceKeyFile, writeKeyFile } from '../../../keys/key-file.ts';
import { readText } from '../../../network/files.ts';
import { printJson } from '../../../render/json.ts';
import { chooseOffer, depositFor, enlistReview, isNamed } from '../../../worker/chain/offers.ts';
import { workersContractOf, workFileIn } from '../../../worker/chain/work-file.ts';

const OTHER_FILE = 'Choose another file with --out.';

export interface EnlistFlags extends ChainFlags, WalletFlags {
  readonly model?: string | undefined;
  readonly out: string;
  readonly deposit?: string;
}

/** Makes the deposit of a new worker. With the file of an earlier run, it goes on, and never deposits twice. */
export async function workerEnlist(flags: EnlistFlags, io: Io): Promise<void> {
  const { out } = flags;
  const earlier = await readEarlier(out, io);
  await withChain(flags, io, async (connected) => {
    const contract = workersContractOf(connected.file);
    const wallet = await openWallet(flags, io);
    const owner = wallet.address;
    if (earlier && (earlier.contract !== contract || earlier.chainId !== connected.deployment.chainId))
      throw failed(`${out} belongs to another market.`, OTHER_FILE);
    if (earlier && earlier.owner !== owner) throw failed(`${out} belongs to the wallet ${earlier.owner}.`, OTHER_FILE);
    const read = (keys: readonly Address[]) => connected.chain.workers(contract, { at: 'latest', keys, owner });
    let view = await read(earlier ? [keyOfWork(earlier)] : []);
    if (earlier) view = { ...view, offers: view.offers.filter(({ model }) => model === earlier.model) };
    if (earlier && !view.offers.some((offer) => isNamed(offer, flags.model)))
      throw failed(`${out} belongs to another Model, or to an offer that is closed.`, OTHER_FILE);
    const isMade = earlier !== undefined && view.deposits.some(({ key }) => key === keyOfWork(earlier));
    const key = keyOfWork(isMade ? earlier : await makeDeposit({ connected, wallet, flags }, view, earlier, io));
    report(isMade ? view : await read([key]), key, flags, io);
  });
}

async function readEarlier(out: string, io: Io): Promise<WorkFile | undefined> {
  if (out === '-') throw usageError('The key must be on disk before the deposit is made.', 'Name a file with --out.');
  if (!existsSync(resolve(io.folder, out))) return undefined;
  const file = workFileIn(await readText(out, io));
  if (file === undefined) throw failed(`${out} exists, and is no work file.`, OTHER_FILE);
  return file;
}

async function makeDeposit(
  sending: Sending & { readonly flags: EnlistFlags },
  view: WorkersView,
  earlier: WorkFile | undefined,
  io: Io,
): Promise<WorkFile> {
  const { connected, wallet, flags } = sending;
  const { contract, token } = view;
  const offer = chooseOffer(view, flags.model);
  const { model, price } = offer;
  const amount = depositFor(offer, flags.deposit, token);
  await checkTokens(sending, amount, token);
  const terms = { ...connected.deployment, contract, model, price, owner: wallet.address };
  const file = { ...terms, identity: earlier?.identity ?? (await generateIdentity()).key };
  const identity = parseIdentity(file.identity);
  const proof = await signEnlistment(file, identity);
  const call = { do: 'enlist', contract, model, price, amount, peerId: identity.peerId, proof } as const;
  const review = enlistReview(view, offer, amount, (await connected.chain.balances(offer.employer)).token);
  const beforeSending = async (): Promise<void> => {
    if (earlier === undefined) await writeKeyFile(flags.out, workFileText(file), io, 'work file');
    else if (earlier.price !== price) await replaceKeyFile(flags.out, workFileText(file), io, 'work file');
    await syncFolder(realDisk, dirname(resolve(io.folder, flags.out)));
  };
  try {
    await transact(sending, { ...review, contract: { workers: contract }, calls: [call], beforeSending }, io);
  } catch (error) {
    // The transaction of an earlier run has arrived meanwhile.
    if (!(error instanceof ChainError && error.contractError === 'AlreadyDeposited')) throw error;
  }
  return file;
}

function report({ deposits, token }: WorkersView, key: Address, { out, output }: EnlistFlags, io: Io): void {
  const deposit = deposits.find((it) => it.key === key);
  if (deposit === undefined)
    throw failed('The endpoint does not show the deposit yet.', 'Run the same command again: it pays nothing twice.');
  const { state, peerId, amount } = deposit;
  if (state !== 'Active')
    throw failed(`The deposit of ${out} is ${state.toLowerCase()}, and a file gets only one.`, OTHER_FILE);
  const name = enlistedName(key);
  if (output === 'json') {
    printJson(io.out, 'WorkerEnlisted', {
      name,
      key,
      peerId,
      deposit: formatAmount(amount, token.decimals),
      file: out,
    });
    return;
  }
  io.out.write(
    `Worker ${name} is enlisted with ${tokens(amount, token)}. Keep ${out} secret.\n` +
      `Next, on any computer and without the wallet: murmur worker run ${out}\n`,
  );
}
