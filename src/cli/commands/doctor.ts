import { withConnection } from '../../client/cluster/connection.ts';
import { CommandError, failed, reasonOf } from '../../client/errors.ts';
import { plural } from '../../client/numbers.ts';
import type { ChainFlags } from '../chain/connect.ts';
import { examineContracts } from '../chain/examine-contracts.ts';
import { examine } from '../doctor/examine.ts';
import { type Finding, findingsOf } from '../doctor/finding.ts';
import { readFacts } from '../doctor/read-facts.ts';
import type { Io } from '../io.ts';
import { findingsText } from '../render/findings.ts';
import { printJson } from '../render/json.ts';

/** Checks what fleets need from the cluster. @throws CommandError (code 1) if something must be fixed */
export async function doctor(flags: ChainFlags, io: Io): Promise<void> {
  const findings = await collectFindings(flags, io);
  if (flags.output === 'json') printJson(io.out, 'Findings', { findings });
  else io.out.write(`${findingsText(findings).join('\n')}\n`);
  const errors = findings.filter(({ level }) => level === 'error').length;
  if (errors > 0) throw failed(`${plural(errors, 'problem')} to fix, see above.`);
}

/** A cluster that does not answer is a finding too. */
async function collectFindings(flags: ChainFlags, io: Io): Promise<readonly Finding[]> {
  try {
    return await withConnection(flags, io, async (connection) => {
      const facts = await readFacts(connection, io);
      const networks = 'value' in facts.networks ? facts.networks.value : [];
      const contracts = await Promise.all(networks.map((one) => examineContracts(connection, one, flags, io)));
      return [...examine(facts), ...contracts.flat()];
    });
  } catch (error) {
    if (!(error instanceof CommandError) || error.kind !== 'failed') throw error;
    return [findingsOf('cluster').error(reasonOf(error), error.fix ?? 'Check the connection to the cluster.')];
  }
}
