import { failed } from '../../client/errors.ts';
import { type CheckOptions, checkBackends } from '../gpu-check/check-backends.ts';
import type { Io } from '../io.ts';
import { findingsText } from '../render/findings.ts';
import { jsonText } from '../render/json.ts';

/** What the Job of `murmur doctor --gpu` runs. Its JSON is one line, since a pod's log mixes it with standard error. */
export async function checkGpu(flags: CheckOptions & { readonly output?: string }, io: Io): Promise<void> {
  const findings = await checkBackends(flags, io);
  if (flags.output === 'json') io.out.write(jsonText('Findings', { findings }, 0));
  else io.out.write(`${findingsText(findings).join('\n')}\n`);
  if (findings.some(({ level }) => level === 'error')) throw failed('The check has failed, see above.');
}
