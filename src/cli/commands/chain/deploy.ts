import { randomBytes } from 'node:crypto';
import { withConnection } from '../../../client/cluster/connection.ts';
import { usageError } from '../../../client/errors.ts';
import { duration } from '../../../client/numbers.ts';
import {
  amountOfWeight,
  type ChainFacts,
  type DeployOptions,
  deployContracts,
  inspectChain,
} from '../../../market/chain/index.ts';
import { tokenIn } from '../../chain/addresses.ts';
import { ether, percent, tokenSummary, tokens } from '../../chain/amounts.ts';
import { type ChainFlags, explained, hostOf, neededRpc } from '../../chain/connect.ts';
import { checkIsFree, writeJson } from '../../chain/deployment-file.ts';
import { type DepositTermFlags, depositTermsOf } from '../../chain/deposit-terms.ts';
import { chooseNetwork, type Founding, foundingOf, modelsWithVersions } from '../../chain/founders.ts';
import { pendingDeployment } from '../../chain/pending-deployment.ts';
import { type BondFlags, bondsOf, changeValue } from '../../chain/rule-changes.ts';
import { checkNextDeployment } from '../../chain/successor.ts';
import { agree, checkGas, inTime, type Rows } from '../../chain/transact.ts';
import { openWallet, type WalletFlags } from '../../chain/wallet.ts';
import type { Io } from '../../io.ts';
import { printJson } from '../../render/json.ts';

const MAX_PERIOD_MS = 30 * 86_400_000;
const MAX_SHOWN_FOUNDERS = 48;

export interface DeployFlags extends ChainFlags, WalletFlags, BondFlags, DepositTermFlags {
  /** See tokenIn. */
  readonly token?: string;
  readonly out: string;
  /** Milliseconds. */
  readonly period: number;
  /** Basis points. */
  readonly fee: number;
  readonly keepName?: boolean;
}

type Settings = Omit<DeployOptions, 'rpc' | 'account' | 'network'>;

/** Deploys the contracts for a network in the cluster. An interrupted deployment is continued. */
export async function chainDeploy(flags: DeployFlags, io: Io): Promise<void> {
  const { out, period } = flags;
  const rpc = neededRpc(flags, io);
  const host = hostOf(rpc);
  if (period % 1000 !== 0 || period > MAX_PERIOD_MS) {
    throw usageError('A period is whole seconds, and at most 30 days.', 'Correct --period.');
  }
  checkIsFree(out, io);
  const token = await tokenIn(flags.token, rpc, io);
  const { name, models, keptName, ...founding } = await withConnection(flags, io, async (connection) => {
    const network = await chooseNetwork(connection, flags.network);
    const keptName = await checkNextDeployment(connection, network, flags.keepName);
    const isRenamed = network.object?.spec.owner === undefined && keptName === undefined;
    const models = isRenamed ? await modelsWithVersions(connection, network.name) : [];
    return { name: network.name, models, keptName, ...(await foundingOf(connection, network)) };
  });
  const wallet = await openWallet(flags, io);
  const { account, address } = wallet;
  const file = await explained(host, async () => {
    const facts = await inspectChain({ rpc, account, token, signal: io.signal });
    const settings = settingsOf(flags, facts, founding);
    const id = founding.id ?? keptName;
    const pending = await pendingDeployment(out, [facts.chainId, address, id, settings], io);
    const network = pending.network ?? id ?? randomBytes(32).toString('hex');
    if (pending.progress === undefined) checkGas(wallet, facts.balance, facts.deploymentFee);
    const title = `${pending.progress === undefined ? 'Deploy' : 'Go on deploying'} the contracts for network ${name}`;
    const rows: Rows = [
      ['chain', `${facts.chainId}, through ${host}`],
      ['account', address],
      ...rowsOf(settings, facts, founding),
    ];
    const warnings = [
      'The contracts cannot be changed or removed. No independent party has audited them.',
      ...(models.length === 0
        ? []
        : [`These Models have versions, and must be deleted before you connect: ${models.join(', ')}.`]),
    ];
    await agree({ title, rows, warnings }, flags.yes, io);
    const record = { progress: pending.progress, save: pending.saver(network) };
    const made = await inTime(5 * flags.timeout, io, (signal) =>
      deployContracts({ rpc, account, network, signal, record, ...settings }),
    );
    const whole = { ...made, endpoints: founding.endpoints };
    await writeJson(out, whole, io);
    await pending.remove();
    return whole;
  });
  if (flags.output === 'json') return printJson(io.out, 'Deployed', { file: out, ...file });
  const next =
    founding.id === undefined
      ? `murmur chain connect ${out} --withdrawal-address ${address}`
      : `murmur network propose --chain ${out}`;
  io.out.write(
    `Wrote the deployment to ${out}. It has no secrets, and is needed to withdraw: keep it.\nNext: ${next}\n`,
  );
}

function settingsOf(flags: DeployFlags, { token }: ChainFacts, founding: Founding): Settings {
  const { unit, hasFixedDeposits, bonds } = depositTermsOf(flags, founding, token);
  return {
    token: token.address,
    unit,
    hasFixedDeposits,
    periodSeconds: flags.period / 1000,
    fee: flags.fee,
    bonds: bondsOf(flags, bonds, token),
    founders: founding.founders.map(({ key, limit }) => ({ key, limit })),
  };
}

function rowsOf(
  { unit, hasFixedDeposits, periodSeconds, fee, bonds }: Settings,
  { token, deploymentFee }: ChainFacts,
  { founders }: Founding,
): Rows {
  const deposit = (limit: number) =>
    `${hasFixedDeposits ? 'exactly' : 'up to'} ${tokens(amountOfWeight(limit, unit), token)}`;
  const more = founders.length - MAX_SHOWN_FOUNDERS;
  return [
    ['token', `${tokenSummary(token).symbol}, ${token.address}`],
    ['period', duration(1000 * periodSeconds)],
    ['unit', `${tokens(unit, token)} has a weight of 1`],
    ['fee', percent(fee)],
    ['bonds', changeValue({ rule: 'bonds', bonds }, token)],
    ...founders
      .slice(0, MAX_SHOWN_FOUNDERS)
      .map(({ name, key, limit }) => ['founder', `${name}, ${key}, ${deposit(limit)}`] as const),
    ...(more > 0 ? [['founder', `and ${more} more`] as const] : []),
    ['gas', `at most about ${ether(deploymentFee)}`],
  ];
}
