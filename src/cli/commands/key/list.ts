import { isServer, keySecretName, type ValidatorNode } from '../../../api/index.ts';
import { withConnection } from '../../../client/cluster/connection.ts';
import { listedKinds } from '../../../client/cluster/list.ts';
import { compareNames } from '../../../lib/base/index.ts';
import type { ClusterFlags, OutputFlags } from '../../flags.ts';
import type { Io } from '../../io.ts';
import { addressOf, type KeyKind, keyKinds } from '../../keys/formats.ts';
import { printJson } from '../../render/json.ts';
import { type Column, table } from '../../render/table.ts';

export interface KeyListFlags extends ClusterFlags, OutputFlags {}

/** A key of a validator, without anything secret. */
interface ListedKey {
  readonly validator: string;
  readonly key: KeyKind;
  readonly secret: string;
  /** Public stake key in hex, or peer id. Missing until the operator has recorded it. */
  readonly name?: string;
  /** Ethereum address of a stake key. */
  readonly address?: string;
  /** Whether the stake key is reserved for this validator. */
  readonly reserved?: boolean;
  readonly stake?: number;
  /** How much the reputation of the validator lets its stake count, 0.25 to 1. */
  readonly factor?: number;
  /** Its stake in the voting set times its factor. */
  readonly votingWeight?: number;
}

const columns: readonly Column<ListedKey>[] = [
  { head: 'VALIDATOR', cell: ({ validator }) => validator },
  { head: 'KEY', cell: ({ key }) => key },
  { head: 'SECRET', cell: ({ secret }) => secret },
  { head: 'RESERVED', cell: ({ reserved }) => (reserved === undefined ? '-' : reserved ? 'yes' : 'no') },
  { head: 'PUBLIC', cell: ({ name }) => name ?? '-' },
  { head: 'STAKE', cell: ({ stake }) => String(stake ?? '-') },
  { head: 'FACTOR', cell: ({ factor }) => String(factor ?? '-') },
  { head: 'WEIGHT', cell: ({ votingWeight }) => String(votingWeight ?? '-') },
];

/** Lists the keys of all validators of a namespace. It reads no Secrets. */
export async function keyList(flags: KeyListFlags, io: Io): Promise<void> {
  const { namespace, nodes } = await withConnection(flags, io, async ({ client, namespace }) => {
    const { items } = await client.list(listedKinds.nodes, { namespace, signal: io.signal });
    return { namespace, nodes: items };
  });
  const keys = [...nodes]
    .sort((a, b) => compareNames(a.metadata.name, b.metadata.name))
    .flatMap((node) =>
      keyKinds.filter((kind) => kind !== 'stake' || !isServer(node)).map((kind) => listed(node, kind)),
    );
  if (flags.output === 'json') return printJson(io.out, 'KeyList', { namespace, keys });
  if (keys.length === 0) io.err.write(`Namespace ${namespace} has no validators.\n`);
  else io.out.write(`${table(columns, keys).join('\n')}\n`);
}

function listed(node: ValidatorNode, key: KeyKind): ListedKey {
  const { stake, peerId } = node.status ?? {};
  const name = key === 'stake' ? stake?.publicKey : peerId;
  return {
    validator: node.metadata.name,
    key,
    secret: keySecretName(node, key),
    ...(name === undefined ? {} : { name }),
    ...(key === 'stake' && name !== undefined ? { address: `0x${addressOf(name)}` } : {}),
    ...(key === 'stake' && stake !== undefined ? { reserved: stake.reserved } : {}),
    ...(key === 'stake' && stake?.factor !== undefined
      ? { stake: node.spec.stake.amount, factor: Number(stake.factor), votingWeight: Number(stake.votingWeight) }
      : {}),
  };
}
