import { KINDS, type Network } from '../../api/index.ts';
import { type Connection, withConnection } from '../../client/cluster/connection.ts';
import { clientKind, listFleets } from '../../client/cluster/list.ts';
import { CommandError, failed, reasonOf, usageError } from '../../client/errors.ts';
import { plural } from '../../client/numbers.ts';
import type { ChainFlags } from '../chain/connect.ts';
import { examineContracts } from '../chain/examine-contracts.ts';
import { checkRollback, rollbackTarget } from '../doctor/check-rollback.ts';
import { examine } from '../doctor/examine.ts';
import { type Finding, findingsOf } from '../doctor/finding.ts';
import { readFacts, readInstalled } from '../doctor/read-facts.ts';
import type { GpuFlags } from '../gpu-check/plan-jobs.ts';
import type { Io } from '../io.ts';
import { findingsText } from '../render/findings.ts';
import { printJson } from '../render/json.ts';

type DoctorFlags = ChainFlags & GpuFlags & { readonly rollback?: string };

/** Checks what fleets need from the cluster. @throws CommandError (code 1) if something must be fixed */
export async function doctor(flags: DoctorFlags, io: Io): Promise<void> {
  if (flags.image !== undefined && flags.gpu === undefined) throw usageError('--image is for --gpu.', 'Add --gpu.');
  if (flags.rollback !== undefined && flags.gpu !== undefined)
    throw usageError('--rollback and --gpu are different checks.', 'Run one after the other.');
  const findings = await collectFindings(flags, io);
  if (flags.output === 'json') printJson(io.out, 'Findings', { findings });
  else io.out.write(`${findingsText(findings).join('\n')}\n`);
  const errors = findings.filter(({ level }) => level === 'error').length;
  if (errors > 0) throw failed(`${plural(errors, 'problem')} to fix, see above.`);
}

/** A cluster that does not answer is a finding too. */
async function collectFindings(flags: DoctorFlags, io: Io): Promise<readonly Finding[]> {
  const release = flags.rollback === undefined ? undefined : rollbackTarget(flags.rollback);
  try {
    return await withConnection(flags, io, async (connection) => {
      if (flags.gpu !== undefined) return gpuFindings(connection, flags, io);
      if (release !== undefined) {
        const { client, namespace } = connection;
        const listed = await listFleets(client, namespace, io.signal);
        // Networks that may not be listed must not pass for none.
        const { items } = await client.list(clientKind<Network>(KINDS.Network), { namespace, signal: io.signal });
        return checkRollback(release, { ...listed, networks: items }, namespace);
      }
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

/** The pods of an embedded cluster are processes of this machine, so that is checked. */
async function gpuFindings(connection: Connection, flags: GpuFlags, io: Io): Promise<readonly Finding[]> {
  if (connection.embedded !== undefined) {
    io.note('An embedded cluster runs no Jobs and no images, so this machine is checked.');
    return (await import('../gpu-check/check-backends.ts')).checkBackends({}, io);
  }
  const { planJobs } = await import('../gpu-check/plan-jobs.ts');
  const { runJob } = await import('../gpu-check/run-job.ts');
  const findings: Finding[] = [];
  for (const pod of planJobs(await readInstalled(connection, io.signal), flags))
    findings.push(...(await runJob(connection, pod, io)));
  return findings;
}
