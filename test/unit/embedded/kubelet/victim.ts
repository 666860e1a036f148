/** A cluster that a test kills: `node victim.ts FOLDER`. It prints `ready` when its containers run. */
import { image, startCluster } from './cluster.ts';

const cluster = await startCluster({ folder: process.argv[2] as string });
const run = (name: string, more: object): void => cluster.run(name, { containers: [{ name: 'main', image, ...more }] });
run('well', { args: ['setInterval(() => {}, 1000)'] });
run('stuck', { args: ["console.log('stuck'); for (;;);"] });
run('shell', { command: ['/bin/sh', '-c', 'trap "" TERM; sleep 1000 & wait'] });
for (const name of ['well', 'stuck', 'shell']) await cluster.until(name, (pod) => pod?.status?.phase === 'Running');
while (!(await cluster.logs('stuck')).includes('stuck')) await new Promise((resolve) => setTimeout(resolve, 20));
console.log('ready');
