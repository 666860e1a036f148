import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { ValidatorNodeSpec } from '../../src/api/index.ts';
import { withVllm } from '../../src/operator/node/children/vllm.ts';

/** Runs the operator's container on this machine until the test ends. @param bin has `vllm` @returns the shared folder */
export function startSidecar(bin = join(import.meta.dirname, 'scripted')): string {
  const folder = mkdtempSync(join(tmpdir(), 'vllm-'));
  for (const volume of ['models', 'run']) mkdirSync(join(folder, volume));
  const spec = ValidatorNodeSpec.parse({ vllm: { image: 'any' } });
  const { command = [], env = [] } = withVllm({ containers: [] }, spec).initContainers![0]!;
  const child = spawn(command[0]!, [...command.slice(1), folder], {
    env: {
      ...Object.fromEntries(env.map(({ name, value }) => [name, value])),
      HOME: folder,
      PATH: `${bin}:${process.env.PATH}`,
    },
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  const ended = once(child, 'exit');
  onTestFinished(async () => {
    child.kill();
    await ended;
    rmSync(folder, { recursive: true });
  });
  return folder;
}
