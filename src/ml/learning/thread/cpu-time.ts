/** CPU time of this thread so far. */
export function cpuSeconds(): number {
  // Linux updates the count of a running thread only every few milliseconds, or when the whole process is asked.
  process.cpuUsage();
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1e6;
}
