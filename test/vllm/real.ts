import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';

/** A Python with the packages vllm and peft. They take several GB, so tests do not install them. */
export const { VLLM_PYTHON } = process.env;

/** A folder with the command `vllm`, which runs main.py. */
export function realVllm(): string {
  const bin = mkdtempSync(join(tmpdir(), 'vllm-bin-'));
  const script = `#!/bin/sh\nexec "${VLLM_PYTHON}" -B "${import.meta.dirname}/main.py" "$@"\n`;
  writeFileSync(join(bin, 'vllm'), script, { mode: 0o755 });
  onTestFinished(() => rmSync(bin, { recursive: true }));
  return bin;
}
