/** The deployment and the policy that a successor agreement is to name. */

import type { Connection } from '../../client/cluster/connection.ts';
import { usageError } from '../../client/errors.ts';
import { deepEqual } from '../../lib/base/index.ts';
import { deploymentOf } from '../../market/chain/index.ts';
import { type AgreedChain, printable } from '../../network/joint/index.ts';
import type { Io } from '../io.ts';
import type { JointNetwork } from '../network/joint-network.ts';
import { type ChainFlags, withChain } from './connect.ts';
import { hasPolicy, type PolicyFlags, policyOf } from './policy.ts';
import { checkDeployment } from './verify.ts';

export interface AgreedChainOptions {
  readonly connection: Connection;
  readonly network: JointNetwork;
  /** That of the agreement in force. */
  readonly present: AgreedChain | undefined;
  readonly flags: ChainFlags & PolicyFlags & { readonly removeChain?: boolean };
}

/** @returns undefined if the flags change neither. @throws CommandError */
export async function wishedChain(options: AgreedChainOptions, io: Io): Promise<AgreedChain | 'none' | undefined> {
  const { connection, network, present, flags } = options;
  if (flags.removeChain === true) {
    if (flags.chain === undefined && !hasPolicy(flags)) return 'none';
    throw usageError('--remove-chain takes no deployment and no policy.', 'Leave out one or the other.');
  }
  if (flags.chain === undefined && !hasPolicy(flags)) return undefined;
  if (flags.chain === undefined && present === undefined) {
    throw usageError('A policy is about the jobs of a chain, and the agreement names none.', 'Add --chain FILE.');
  }
  return withChain({ ...flags, network: network.name }, io, async ({ chain, deployment, file }) => {
    if (file !== undefined) {
      const { warnings } = await checkDeployment(connection, network, chain, file);
      for (const warning of warnings) io.err.write(`! ${printable(warning)}\n`);
    }
    const isSame = present !== undefined && deepEqual(deploymentOf(present), deployment);
    if (file === undefined && !isSame) {
      throw usageError('spec.chain names another deployment than the agreement.', 'Add --chain FILE.');
    }
    const accepts = policyOf(flags, isSame ? present.accepts : undefined, (await chain.view({ at: 'latest' })).token);
    return { ...deployment, ...(accepts && { accepts }) };
  });
}
