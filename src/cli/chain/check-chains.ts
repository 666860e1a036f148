/** Says whether each Network can use its chain, from its conditions. Pure. */
import { findCondition, NETWORK_CONDITIONS, type Network, REASONS } from '../../api/index.ts';
import { printable } from '../../network/joint/index.ts';
import type { Facts } from '../doctor/facts.ts';
import { type Finding, findingsOf } from '../doctor/finding.ts';

const { ok, warning, error } = findingsOf('chain');
const { BondsSafe, ChainConnected, GasAvailable, StatementsSettled } = NETWORK_CONDITIONS;

export function checkChains({ networks, where }: Facts): readonly Finding[] {
  // The check of the owners says why they cannot be read.
  return 'unknown' in networks
    ? []
    : networks.value.flatMap((network) => [...checkOne(network, where), ...checkPayRules(network)]);
}

function checkPayRules({ metadata, status }: Network): readonly Finding[] {
  if (status?.chain?.payRules !== 1) return [];
  return [
    warning(
      `Network ${metadata.name} pays by the rules of 0.3.0: a key that lies or never rests can take the pay of others, and a job pays without a result.`,
      'Upgrade validators with more than two thirds of the deposits. The rules then change by themselves.',
    ),
  ];
}

function checkOne(network: Network, where: string): readonly Finding[] {
  const { name } = network.metadata;
  const [connected, ...others] = [ChainConnected, GasAvailable, StatementsSettled, BondsSafe].map((type) =>
    findCondition(network, type),
  );
  if (network.spec.chain === undefined && connected === undefined) return [];
  const see = `See kubectl describe net ${name} ${where}.`;
  // Bonds are most at risk while the chain cannot be read.
  const unmet = others
    .filter((one) => connected?.status === 'True' || one?.type === BondsSafe)
    .flatMap((one) => (one?.status === 'False' ? warning(`Network ${name}: ${printable(one.message)}`, see) : []));
  if (connected?.status === 'False') {
    const isCutOff = connected.reason === REASONS.ChainUnreachable;
    const policy = 'If the port of the endpoint is not 443, add it to networkPolicy.operator.rpcPorts of the chart.';
    return [
      error(`Network ${name} does not follow its chain. ${printable(connected.message)}`, isCutOff ? policy : see),
      ...unmet,
    ];
  }
  if (connected?.status !== 'True')
    return [warning(`The operator has not read the chain of network ${name} yet.`, see), ...unmet];
  return unmet.length === 0 ? [ok(`Network ${name} follows its chain.`)] : unmet;
}
