import type { Network, ValidatorNode } from '../../../api/index.ts';
import { deepEqual } from '../../../base/index.ts';
import { type Address, type Call, type ChainView, formatAmount, lowerCase } from '../../../chain/index.ts';
import { percent, readTokens, tokens, WHOLE } from '../../chain/amounts.ts';
import { type ChainFlags, withChain } from '../../chain/connect.ts';
import { chainOfNetwork, waitForNetwork } from '../../chain/network-chain.ts';
import { doubleVoteCost, keyNamed, NOTICE_PERIODS, type StakeKey, stakeKeysOf } from '../../chain/stake-keys.ts';
import { checkTokens, type Rows, transact } from '../../chain/transact.ts';
import { openWallet, type WalletFlags } from '../../chain/wallet.ts';
import { withConnection } from '../../cluster/connection.ts';
import { failed, usageError } from '../../errors.ts';
import type { Io } from '../../io.ts';
import { isObserved } from '../../network/joint-network.ts';
import { duration } from '../../render/duration.ts';
import { printJson } from '../../render/json.ts';

/** Validators consent within seconds of reading their charter. */
const CONSENT_MS = 120_000;

export interface DepositFlags extends ChainFlags, WalletFlags {
  readonly amount: string;
}

interface Terms {
  readonly view: ChainView;
  readonly amount: bigint;
  readonly owner: Address;
  /** The gas account. */
  readonly operator: Address;
}

/** Deposits for validators that have no deposit yet. */
export async function stakeDeposit(names: readonly string[], flags: DepositFlags, io: Io): Promise<void> {
  const { keys, operator, withdrawal, deployment, where } = await readCluster(names, flags, io);
  await withChain(flags, io, async (connected) => {
    if (!deepEqual(connected.deployment, deployment)) {
      throw usageError(`The Network uses another deployment than ${flags.chain}.`, 'Leave out --chain.');
    }
    const view = await connected.chain.view({ at: 'latest', keys: keys.flatMap(({ key }) => key ?? []) });
    const amount = readTokens('--amount', flags.amount, view.token);
    const wallet = await openWallet(flags, io);
    if (withdrawal !== wallet.address) {
      throw failed(
        `The validators consent only to deposits of ${withdrawal}. This wallet is ${wallet.address}.`,
        `Use that wallet, or name this one: murmur chain connect FILE --withdrawal-address ${wallet.address} ${where}`,
      );
    }
    const terms = { view, amount, owner: wallet.address, operator };
    const steps = keys.map((one) => ({ name: one.name, call: callFor(one, terms) }));
    const namesOf = (what: Call['do'] | undefined) =>
      steps.filter(({ call }) => call?.do === what).map(({ name }) => name);
    const [deposited, calls] = [namesOf('deposit'), steps.flatMap(({ call }) => call ?? [])];
    const total = amount * BigInt(deposited.length);
    await checkTokens({ connected, wallet }, total, view.token);
    // Otherwise, each deposit would get an approval of its own.
    if (deposited.length > 1 && (await connected.chain.allowance(wallet.address, 'stakes')) === 0n) {
      calls.unshift({ do: 'approve', contract: 'stakes', amount: total });
    }
    const rows: Rows = [['operator', `${operator}, the gas account. It cannot move deposits or pay`]];
    const review =
      total === 0n
        ? { title: `Name a new operator for ${namesOf('setOperator').join(', ')}`, rows }
        : {
            title: `Deposit for ${deposited.join(', ')}`,
            rows: [...amountRows(terms, total), ...rows],
            warnings: risks(terms, total),
          };
    if (calls.length > 0) await transact({ connected, wallet, flags }, { ...review, contract: 'stakes', calls }, io);
    const existing = steps.map(({ name }) => name).filter((name) => !deposited.includes(name));
    if (flags.output === 'json') {
      return printJson(io.out, 'Deposited', { amount: formatAmount(amount, view.token.decimals), deposited, existing });
    }
    if (existing.length > 0)
      io.out.write(`A key gets only one deposit, and these have had theirs: ${existing.join(', ')}.\n`);
    if (total > 0n) io.out.write(`Deposited ${tokens(amount, view.token)} for each of ${deposited.join(', ')}.\n`);
  });
}

function readCluster(names: readonly string[], flags: DepositFlags, io: Io) {
  return withConnection(flags, io, async (connection) => {
    const { network, spec, deployment } = await chainOfNetwork(connection, flags.network);
    const all = await stakeKeysOf(connection, network);
    if (all.length === 0) throw failed(`Network ${network.metadata.name} has no validators.`, 'Create some first.');
    if (spec.withdrawalAddress === undefined) {
      throw failed('The Network names no owner of deposits.', 'Run `murmur chain connect` with --withdrawal-address.');
    }
    const withdrawal = lowerCase(spec.withdrawalAddress);
    let silent: readonly string[] = [];
    const result = async (now: Network) => {
      const all = await stakeKeysOf(connection, now);
      const keys = names.length === 0 ? all : [...new Set(names)].map((name) => keyNamed(all, name));
      const operator = isObserved(now) ? now.status?.chain?.gasAccount?.address : undefined;
      silent = keys
        .filter(({ node }) => !node.status?.stake?.deposit && !consentOf(node, withdrawal))
        .map(({ name }) => name);
      return silent.length === 0 && operator !== undefined ? { keys, operator: lowerCase(operator) } : undefined;
    };
    const what = () => `reported ${silent.length === 0 ? 'the gas account' : `the consent of ${silent.join(', ')}`}`;
    const timeout = Math.min(flags.timeout, CONSENT_MS);
    const found = await waitForNetwork(connection, network.metadata.name, { what, timeout, result }, io);
    return { ...found, withdrawal, deployment, where: connection.where };
  });
}

function consentOf({ status }: ValidatorNode, owner: Address) {
  const consent = status?.stake?.consent;
  return consent !== undefined && lowerCase(consent.owner) === owner ? consent : undefined;
}

/** @returns undefined if there is nothing to do. @throws CommandError */
function callFor({ name, node, key }: StakeKey, { view, amount, owner, operator }: Terms): Call | undefined {
  const { limit = 0, deposit } = view.keys.find((one) => one.key === key) ?? {};
  if (key !== undefined && deposit !== undefined) {
    const isStale = deposit.state === 'Active' && deposit.owner === owner && deposit.operator !== operator;
    return isStale ? { do: 'setOperator', key, operator } : undefined;
  }
  const [publicKey, consent] = [node.status?.stake?.publicKey, consentOf(node, owner)];
  if (publicKey === undefined || consent === undefined) {
    throw failed(
      `${name} has not consented to a deposit of ${owner} yet.`,
      'It does so once it runs and the operator has read the chain. Check `murmur status`, and try again.',
    );
  }
  if (limit === 0) {
    throw failed(
      `The key of ${name} is not admitted on the chain.`,
      'A key that is not a founder is admitted by the next statement. Try again after the next period, or name only the other validators.',
    );
  }
  const { unit, token } = view;
  if (amount < unit || amount / unit > limit) {
    throw usageError(
      `The deposit of ${name} must be from ${tokens(unit, token)} to ${tokens(unit * BigInt(limit), token)}.`,
      'Choose another --amount.',
    );
  }
  const [identity, signature] = [consent.identity, consent.signature].map((text) => text.replace(/^0x/, ''));
  return {
    do: 'deposit',
    stakeKey: publicKey,
    identity: `0x${identity}`,
    operator,
    amount,
    signature: Buffer.from(signature ?? '', 'hex'),
  };
}

const amountRows = ({ view: { token, unit }, amount }: Terms, total: bigint): Rows => [
  ['token', token.address],
  ['each', `${tokens(amount, token)}, which is a weight of ${amount / unit}`],
  ['total', tokens(total, token)],
];

function risks({ view, amount }: Terms, total: bigint): string[] {
  const { keys, token, periodSeconds, rules } = view;
  const all = keys.reduce(
    (sum, { deposit }) => sum + (deposit && deposit.state !== 'Withdrawn' ? deposit.principal : 0n),
    total,
  );
  const share = percent(Number((amount * BigInt(WHOLE)) / all));
  const cost = tokens(doubleVoteCost(amount, all, rules.penalties), token);
  return [
    `A key with this deposit has ${share} of all deposits. If it votes twice, even by accident, it loses ${cost}, and more if others do too.`,
    `False training or a forged answer costs ${percent(rules.penalties.verdict)}.`,
    `A deposit cannot be raised. It returns ${duration(1000 * NOTICE_PERIODS * periodSeconds)} after notice.`,
    'No independent party has audited the contracts.',
  ];
}
