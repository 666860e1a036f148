import { readFileSync } from 'node:fs';
import { errorCode } from '../lib/disk/index.ts';

/** The files with quota and period in cgroup v2 and v1. */
const QUOTA_FILES = [['cpu.max'], ['cpu/cpu.cfs_quota_us', 'cpu/cpu.cfs_period_us']];

/** The CPU limit of this container in cores; infinite without one. `os.availableParallelism` gives only whole cores. */
export function readCpuLimit(cgroup = '/sys/fs/cgroup'): number {
  for (const files of QUOTA_FILES) {
    try {
      const [quota, period] = files.flatMap((file) => readFileSync(`${cgroup}/${file}`, 'utf8').split(' '));
      // Without a limit, the quota is `max` or -1.
      if (Number(quota) > 0) return Number(quota) / Number(period);
    } catch (error) {
      if (errorCode(error) !== 'ENOENT' && errorCode(error) !== 'EACCES') throw error;
    }
  }
  return Number.POSITIVE_INFINITY;
}
