import { NETWORK } from '../../../test/unit/validator/flock.ts';
import { grid } from '../../figures.ts';
import { runTwice, type Seen, survive } from './campaign.ts';
import { FAULTS, type Fault } from './faults.ts';
import { StakedFlock, type Staker } from './staked-flock.ts';

const VALIDATORS = 4;

/** Runs the campaign with deposits, and prints what was seen. @returns whether all was as it has to be */
export async function runWithDeposits(rounds: number, progress: (line: string) => void): Promise<boolean> {
  await using staked = await StakedFlock.start(VALIDATORS);
  const stakerAt = (index: number) => staked.stakers[index % VALIDATORS] as Staker;
  await staked.certified(NETWORK);
  await staked.followChain();
  await staked.deposit();
  await staked.certified(staked.market.network);

  const rows: string[][] = [];
  const note = async (
    name: string,
    { what, gap }: Omit<Fault, 'cause'>,
    seen: Seen,
    slashes: readonly string[] = [],
  ) => {
    const slashed = await staked.slash();
    const isRight = seen.gap === gap && slashed.join() === slashes.join();
    const did = seen.gap === undefined ? 'went on' : `stopped: \`${seen.gap}\``;
    rows.push([`\`${name}\``, what, did, String(seen.asked), slashed.join(', ') || 'none', isRight ? 'ok' : 'FAILED']);
    progress(rows.at(-1)?.join(' | ') ?? '');
  };
  for (let round = 0; round < rounds; round++)
    for (const [index, [name, fault]] of Object.entries<Fault>(FAULTS).entries())
      await note(name, fault, await survive(staked, stakerAt(round + index), fault));
  await staked.certified(staked.market.network);
  const copied = { what: 'a second signer runs with the key', gap: 'NoHistory' } as const;
  await note('copy', copied, await runTwice(staked, stakerAt(0), false));
  const confirmed = { what: 'a person confirms the gap of that second signer', gap: 'NoHistory' } as const;
  await note('deliberate', confirmed, await runTwice(staked, stakerAt(0), true), [stakerAt(0).name]);

  console.log(grid(['scenario', 'what was done', 'the signer', 'heights asked again', 'slashed', 'result'], rows));
  console.log(`\n${staked.signatures.votes.length} votes were signed.`);
  return rows.every((row) => row.at(-1) === 'ok');
}
