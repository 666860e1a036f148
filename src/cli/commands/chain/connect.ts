import { type ChainSpec, KINDS, Network, type SeatSpec } from '../../../api/index.ts';
import { type Connection, withConnection } from '../../../client/cluster/connection.ts';
import { failed, usageError } from '../../../client/errors.ts';
import { duration } from '../../../client/numbers.ts';
import { deepEqual, isRecord } from '../../../lib/base/index.ts';
import {
  type ChainView,
  type DeploymentFile,
  deploymentOf,
  dueDeposit,
  formatAmount,
} from '../../../market/chain/index.ts';
import { accountIn } from '../../chain/addresses.ts';
import { readTokens, tokenSummary, tokens } from '../../chain/amounts.ts';
import { ensureGasAccount, mayHaveKey, storeRpc } from '../../chain/chain-secrets.ts';
import { type ChainFlags, hostOf, withChain } from '../../chain/connect.ts';
import { readDeployment, writeJson } from '../../chain/deployment-file.ts';
import { LEAVING_RISK } from '../../chain/exposures.ts';
import { type ChosenNetwork, chooseNetwork, modelsWithVersions } from '../../chain/founders.ts';
import { waitForNetwork } from '../../chain/network-chain.ts';
import { hasPolicy, type PolicyFlags, policyOf, policyRows } from '../../chain/policy.ts';
import { validatorsOf } from '../../chain/stake-keys.ts';
import { agree, type Rows } from '../../chain/transact.ts';
import { checkDeployment } from '../../chain/verify.ts';
import type { Io } from '../../io.ts';
import { changeSpec, isObserved, NetworkKind } from '../../network/joint-network.ts';
import { type SeatFlags, seatSpecs } from '../../network/seat-specs.ts';
import { printJson } from '../../render/json.ts';

export interface ConnectFlags extends ChainFlags, PolicyFlags, SeatFlags {
  /** An address, or a keystore. */
  readonly withdrawalAddress?: string | undefined;
  readonly slashing?: ChainSpec['slashing'];
  /** `none` restores the default. */
  readonly maxBond?: string;
  readonly gasSecret?: string;
  readonly operatorRpc?: string;
  readonly yes?: boolean;
  /** Milliseconds. */
  readonly timeout: number;
}

/** Writes `spec.chain` of a Network. What the flags do not name stays as it is. */
export async function chainConnect(fileName: string, flags: ConnectFlags, io: Io): Promise<void> {
  const file = await readDeployment(fileName, io);
  const withdrawalAddress = flags.withdrawalAddress && (await accountIn(flags.withdrawalAddress, io));
  await withChain({ ...flags, chain: fileName }, io, (connected) =>
    withConnection(flags, io, async (connection) => {
      const network = await chooseNetwork(connection, flags.network);
      const { name, object } = network;
      const { view, warnings: found } = await checkDeployment(connection, network, connected.chain, file);
      // The operator may reach the chain under another address than MURMURATION_RPC.
      const keepsRpc = object?.spec.chain?.chainId === file.chainId && flags.rpc === undefined;
      const rpc = flags.operatorRpc ?? (keepsRpc ? undefined : connected.rpc);
      const host = rpc === undefined ? 'the same endpoint as before' : hostOf(rpc);
      const seats = await seatsOf(connection, network, flags);
      const chain = chainSpecOf(network, file, view, rpc, { ...flags, withdrawalAddress });
      const spec = { ...object?.spec, chain, ...(seats && { seats }) };
      const wanted = validNetwork(name, connection.namespace, spec);
      const warnings = [
        ...found,
        ...(await checkChange(connection, network, file)),
        "Stake keys consent to deposits of the withdrawal address. Its owner gets all of the validators' pay.",
      ];
      const rows = reviewRows(chain, view, host, object?.spec.owner !== undefined);
      await agree({ title: `Connect network ${name} to a deployment`, rows, warnings }, flags.yes, io);
      const gasAccount = await ensureGasAccount(connection, chain.gasAccount.secretRef.name);
      if (rpc !== undefined && chain.rpcSecretRef) await storeRpc(connection, chain.rpcSecretRef.name, rpc);
      if (object === undefined) await connection.client.create(NetworkKind, wanted, { fieldManager: 'murmur' });
      else await changeSpec(connection, name, (now) => ({ chain: patchOf(now.chain, chain), ...(seats && { seats }) }));
      if (object?.spec.owner === undefined && spec.seats?.some(({ address, service }) => address ?? service)) {
        const result = (one: Network) => (isObserved(one) ? one.status?.endpoints : undefined);
        const what = () => 'found the addresses of the seats';
        const endpoints = await waitForNetwork(connection, name, { what, timeout: flags.timeout, result }, io);
        if (!deepEqual(endpoints, file.endpoints)) await writeJson(fileName, { ...file, endpoints }, io);
      }
      if (flags.output === 'json') {
        return printJson(io.out, 'ChainConnected', { namespace: connection.namespace, network: name, gasAccount });
      }
      io.out.write(
        `Network ${name} names the deployment. Its gas account is ${gasAccount}.\n` +
          `Send it the chain's own currency for gas, and ${tokens(view.rules.bonds.job, view.token)} for each validator and job, for bonds.\n` +
          `Then make the deposits: murmur stake deposit ${view.hasFixedDeposits ? '' : '--amount N '}--wallet FILE ${connection.where}\n`,
      );
    }),
  );
}

function chainSpecOf(
  { name, object }: ChosenNetwork,
  file: DeploymentFile,
  view: ChainView,
  rpc: string | undefined,
  flags: ConnectFlags,
): ChainSpec {
  const present = object?.spec.chain;
  if (object?.spec.owner !== undefined && hasPolicy(flags)) {
    throw usageError(
      'In a joint network, the policy is part of the agreement.',
      'Use these flags with `murmur network propose --chain`.',
    );
  }
  const withdrawalAddress = flags.withdrawalAddress ?? present?.withdrawalAddress;
  if (withdrawalAddress === undefined || /^0x0{40}$/.test(withdrawalAddress)) {
    throw usageError(
      'The deposits need an owner.',
      'Add --withdrawal-address with the file or the address of your wallet.',
    );
  }
  const accepts = policyOf(flags, present?.accepts, view.token);
  const maxBond = flags.maxBond === undefined ? present?.maxBond : maxBondOf(flags.maxBond, view);
  // A contract for workers belongs to one deployment, and its prices to one token.
  const workers = present && deepEqual(deploymentOf(present), deploymentOf(file)) ? present.workers : undefined;
  const isInSecret = rpc === undefined ? present?.rpc === undefined : mayHaveKey(rpc);
  // The operator needs the endpoint of the earlier chain until its debts there are paid.
  const isSecretInUse = object?.status?.debts !== undefined && present?.chainId !== file.chainId;
  const rpcSecretRef = isSecretInUse
    ? { name: `${name}-rpc-${file.chainId}` }
    : (present?.rpcSecretRef ?? { name: `${name}-rpc` });
  return {
    ...(isInSecret ? { rpcSecretRef } : { rpc: rpc ?? present?.rpc }),
    ...deploymentOf(file),
    gasAccount: { secretRef: { name: flags.gasSecret ?? present?.gasAccount.secretRef.name ?? `${name}-gas` } },
    withdrawalAddress,
    slashing: flags.slashing ?? present?.slashing ?? 'Report',
    ...(maxBond && { maxBond }),
    ...(accepts && { accepts }),
    ...(workers && { workers }),
  };
}

const maxBondOf = (text: string, { token }: ChainView): string | undefined =>
  text === 'none' ? undefined : formatAmount(readTokens('--max-bond', text, token), token.decimals);

/** A merge patch that also removes what is no longer there. */
function patchOf(before: unknown, after: unknown): unknown {
  if (!isRecord(before) || !isRecord(after)) return after ?? null;
  return Object.fromEntries(Object.keys({ ...before, ...after }).map((key) => [key, patchOf(before[key], after[key])]));
}

async function seatsOf(
  connection: Connection,
  { name, object }: ChosenNetwork,
  flags: SeatFlags,
): Promise<SeatSpec[] | undefined> {
  if ((flags.seats ?? flags.address ?? flags.expose) === undefined) return undefined;
  if (object?.spec.owner === undefined)
    return seatSpecs(name, await validatorsOf(connection, name), object?.spec.seats, flags);
  throw usageError(
    'In a joint network, the seats are part of the agreement.',
    'Change them with `murmur network init`.',
  );
}

function validNetwork(name: string, namespace: string, spec: object): Network {
  const { apiVersion, kind } = KINDS.Network;
  const { data, error } = Network.safeParse({ apiVersion, kind, metadata: { name, namespace }, spec });
  if (data !== undefined) return data;
  const problems = error.issues.map(({ path, message }) => `${path.join('.')}: ${message}`);
  throw usageError(`The Network is not valid:\n  ${problems.join('\n  ')}`, 'Correct the flags.');
}

/** @returns warnings. @throws CommandError if the operator would refuse the change */
async function checkChange(
  connection: Connection,
  { name, object }: ChosenNetwork,
  file: DeploymentFile,
): Promise<string[]> {
  const present = object?.spec.chain;
  if (present !== undefined && deepEqual(deploymentOf(present), deploymentOf(file))) return [];
  const isRenamed = object?.spec.owner === undefined && object?.status?.chain?.network !== file.network;
  const models = isRenamed ? await modelsWithVersions(connection, name) : [];
  if (models.length > 0) {
    throw failed(
      `Votes carry the name of the deployment, so the versions of these Models would be lost: ${models.join(', ')}.`,
      `${present === undefined ? 'Save' : 'To keep them, see docs/market/moving.md. Or save'} them with \`murmur pull\`, and delete them: kubectl delete model ${models.join(' ')} ${connection.where}`,
    );
  }
  return present === undefined
    ? []
    : [
        `This replaces the deployment ${present.contracts.stakes}. Keep its file, to withdraw your deposits there.`,
        LEAVING_RISK,
        ...(present.workers ? ['Enlisted workers get no more tasks. You must hire them again.'] : []),
        ...(object?.status?.debts?.awaits.map((what) => `The operator first waits for ${what}.`) ?? []),
      ];
}

function reviewRows(chain: ChainSpec, view: ChainView, host: string, isJoint: boolean): Rows {
  const { symbol, address } = tokenSummary(view.token);
  const amounts = new Set(view.keys.map(({ key, limit }) => dueDeposit(view, { key, limit })));
  const due = [...amounts].filter((amount) => amount > 0n).map((amount) => tokens(amount, view.token));
  return [
    ['chain', `${chain.chainId}, through ${host}`],
    ['contract', `${chain.contracts.stakes} (stakes)`],
    ['token', `${symbol}, ${address}`],
    ['period', duration(1000 * view.periodSeconds)],
    ...(due.length > 0 ? [['deposit', `${due.join(' or ')} for a seat`] as const] : []),
    ...(chain.maxBond === undefined ? [] : [['bonds', `up to ${chain.maxBond} ${symbol} each`] as const]),
    ['withdrawal', chain.withdrawalAddress ?? ''],
    [
      'double votes',
      chain.slashing === 'Submit' ? 'are submitted, also those of your own validators' : 'are only reported',
    ],
    ...(isJoint ? [] : policyRows(chain.accepts, symbol)),
  ];
}
