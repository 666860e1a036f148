import { addressOfSpender } from '../abi.ts';
import { type Call, isWorkersCall } from '../calls.ts';
import { addressOfKey } from '../keys.ts';
import { readPays } from '../read/job.ts';
import type { Reader } from '../read/reader.ts';
import * as record from '../read/records.ts';
import { periodAt, type Setup } from '../read/setup.ts';
import type { Address } from '../types.ts';
import { isWorkersCallDone } from './worker-requests.ts';

/** Whether a call would change nothing. The contracts accept most such calls, and each would cost gas. */
export async function isDone(reader: Reader, setup: Setup, from: Address, call: Call): Promise<boolean> {
  if (isWorkersCall(call)) return isWorkersCallDone(reader.withWorkers(call.contract), from, call);
  const depositOf = (key: Address) => reader.read('stakes', 'depositOf', [key], record.deposit);
  const jobOf = (id: number) => reader.read('jobs', 'jobOf', [id], record.job);
  const bondOf = (id: number, key: Address) => reader.read('jobs', 'bondOf', [id, key], record.bond);
  const holdingOf = (id: number, key: Address) => reader.read('storage', 'holdingOf', [id, key], record.holding);
  switch (call.do) {
    case 'giveNotice':
      return !['None', 'Active'].includes((await depositOf(call.key)).state);
    case 'withdraw':
      return (await depositOf(call.key)).state === 'Withdrawn';
    case 'setOperator':
      return (await depositOf(call.key)).operator === call.operator.toLowerCase();
    case 'slash':
      return (await depositOf(addressOfKey(call.evidence.a.vote.voter))).state === 'Slashed';
    case 'settle':
      return (await reader.read('jobs', 'nextPeriod', [], record.number)) > call.certified.statement.period;
    case 'collect': {
      const [job, collected] = await Promise.all([
        jobOf(call.job),
        reader.read('jobs', 'collectedBy', [call.job, call.key], record.amount),
      ]);
      if (job.collected >= job.assigned) return true;
      const pays = await readPays(reader, call.job, job);
      return !pays.some(({ key, amount }) => key === call.key.toLowerCase() && amount > collected);
    }
    case 'payOut':
      return (await reader.read(call.contract, 'owed', [call.account], record.amount)) === 0n;
    case 'payOutTo':
      return (await reader.read(call.contract, 'owed', [from], record.amount)) === 0n;
    case 'take':
      return (await bondOf(call.job, call.key)).state !== 'None';
    case 'returnBond':
      return (await bondOf(call.job, call.key)).state !== 'Held';
    case 'close':
      return (await jobOf(call.job)).closedAt !== 0;
    case 'cancel': {
      const { end } = await jobOf(call.job);
      return end !== 0 && end <= periodAt(setup, reader.block.time) + 1;
    }
    case 'approve': {
      const spender = addressOfSpender(setup.addresses, call.contract);
      return (await reader.read('token', 'allowance', [from, spender], record.amount)) === call.amount;
    }
    case 'reclaim':
      return (await reader.read('storage', 'offerOf', [call.job], record.offer)).vacant === 0;
    case 'hold':
      return (await holdingOf(call.job, call.key)).state !== 'None';
    case 'finish':
      return (await holdingOf(call.job, call.key)).state !== 'Open';
    case 'answer':
    case 'forfeit':
      return (
        (await reader.read('storage', 'challengeOf', [call.job, call.key, call.index], record.challenge)).state !==
        'Open'
      );
    default:
      // The contracts refuse to repeat the others.
      return false;
  }
}
