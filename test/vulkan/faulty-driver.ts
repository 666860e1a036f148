import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** Builds faulty-driver.c around the software device. Its `manifest` belongs into VK_DRIVER_FILES. */
export function faultyDriver(folder: string): {
  readonly manifest: string;
  fail(fault: 'lost' | 'full', nth?: number): void;
} {
  const real = JSON.parse(readFileSync(process.env.VK_DRIVER_FILES!, 'utf8'));
  const [library, manifest] = [join(folder, 'driver.so'), join(folder, 'driver.json')];
  const defines = [`-DDRIVER="${real.ICD.library_path}"`, `-DFAULTS="${folder}"`];
  execFileSync('cc', ['-shared', '-fPIC', ...defines, '-o', library, join(import.meta.dirname, 'faulty-driver.c')]);
  writeFileSync(manifest, JSON.stringify({ ...real, ICD: { ...real.ICD, library_path: library } }));
  return { manifest, fail: (fault, nth = 1) => writeFileSync(join(folder, fault), Buffer.alloc(nth)) };
}
