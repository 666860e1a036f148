/** Lists proposals, and finds the one that a command names. A long search of logs goes on from one command to the next. */
import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { failed } from '../../client/errors.ts';
import { cacheFolder } from '../../client/folders.ts';
import { errorMessage } from '../../lib/base/index.ts';
import { readIfThere, realDisk, replaceFile } from '../../lib/disk/index.ts';
import type { Chain, Journal, Proposal } from '../../market/chain/index.ts';
import type { Io } from '../io.ts';
import { timeText } from './amounts.ts';
import { chooseProposal } from './proposals.ts';

export interface ProposalList {
  readonly proposals: readonly Proposal[];
  /** If the search is not finished: the time until which proposals may be missing. */
  readonly missingUntil: string | undefined;
}

/** A command also works without its cache. */
function cursorOf({ deployment: { chainId, contracts } }: Chain, io: Io): Journal {
  const path = join(cacheFolder(io.env), 'proposals', `${chainId}-${contracts.governance}.json`);
  const warn = (error: unknown): undefined =>
    void io.err.write(`The search for proposals cannot use its cache: ${errorMessage(error)}\n`);
  return {
    load: () => readIfThere(realDisk, path).then((bytes) => bytes && new TextDecoder().decode(bytes), warn),
    save: (text) =>
      replaceFile(realDisk, path, Buffer.from(text), { temporary: `${path}.${randomUUID()}` }).catch(warn),
  };
}

export async function listProposals(chain: Chain, io: Io): Promise<ProposalList> {
  let missingUntil: string | undefined;
  const onGap = (time: number): void => {
    missingUntil = timeText(time);
  };
  const proposals = await chain.proposals({ cursor: cursorOf(chain, io), onGap });
  return { proposals, missingUntil };
}

export const gapText = (until: string): string =>
  `The endpoint limits its logs, so proposals until ${until} may be missing. Run the command again to search on, or choose another with --rpc.`;

/** @param start an id, or its first digits. @throws CommandError */
export async function namedProposal(chain: Chain, start: string, io: Io): Promise<Proposal> {
  const whole = /^(?:0x)?([0-9a-f]{64})$/i.exec(start)?.[1];
  if (whole !== undefined) {
    const found = await chain.proposal(BigInt(`0x${whole}`));
    return chooseProposal(found === undefined ? [] : [found], start);
  }
  const { proposals, missingUntil } = await listProposals(chain, io);
  // Somebody may have made a newer proposal that begins with the same digits.
  if (missingUntil !== undefined)
    throw failed(gapText(missingUntil), 'Or use the whole id of `murmur govern list -o json`, which needs no search.');
  return chooseProposal(proposals, start);
}
