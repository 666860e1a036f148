import { deployWorkers, inspectChain, type WorkersDeployment } from '../../../market/chain/index.ts';
import { ether } from '../../chain/amounts.ts';
import { type ChainFlags, withChain } from '../../chain/connect.ts';
import { readDeployment, writeJson } from '../../chain/deployment-file.ts';
import { pendingDeployment } from '../../chain/pending-deployment.ts';
import { agree, checkGas, inTime, type Rows } from '../../chain/transact.ts';
import { openWallet, type WalletFlags } from '../../chain/wallet.ts';
import type { Io } from '../../io.ts';
import { printJson } from '../../render/json.ts';

/** Adds the contract Workers to a deployment and its file, unless it has one. An interrupted run is continued. */
export async function chainDeployWorkers(name: string, flags: ChainFlags & WalletFlags, io: Io): Promise<void> {
  const file = await readDeployment(name, io);
  const { stakes } = file.contracts;
  const workers = await withChain({ ...flags, chain: name }, io, async (connected): Promise<WorkersDeployment> => {
    const { chain, rpc, host } = connected;
    await chain.verify(file);
    if (file.workers !== undefined) return file.workers;
    await chain.probe();
    const wallet = await openWallet(flags, io);
    const { account, address } = wallet;
    const { token } = await chain.view({ at: 'latest' });
    const { balance, workersFee } = await inspectChain({ rpc, account, token: token.address, signal: io.signal });
    const pending = await pendingDeployment(name, [file.chainId, address, stakes], io);
    if (pending.progress === undefined) checkGas(wallet, balance, workersFee);
    const rows: Rows = [
      ['chain', `${file.chainId}, through ${host}`],
      ['beside', `${stakes} (stakes)`],
      ['account', address],
      ['gas', `at most about ${ether(workersFee)}`],
    ];
    const warnings = ['The contract cannot be changed or removed. No independent party has audited it.'];
    await agree({ title: 'Deploy the contract for workers', rows, warnings }, flags.yes, io);
    const record = { progress: pending.progress, save: pending.saver(file.network) };
    const made = await inTime(flags.timeout, io, (signal) => deployWorkers({ rpc, account, stakes, record, signal }));
    await writeJson(name, { ...file, workers: made }, io);
    await pending.remove();
    return made;
  });
  if (flags.output === 'json') return printJson(io.out, 'Deployed', { file: name, ...file, workers });
  io.out.write(`The contract for workers is ${workers.contract}. Give ${name} to those who want to enlist.\n`);
}
