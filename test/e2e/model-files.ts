import { type Cluster, command } from './cluster.ts';

/** Nodes may not reach the hub. So all get a copy of a folder at the same path. @param name of the volume and of its claim */
export async function provideFiles(cluster: Cluster, folder: string, name: string): Promise<void> {
  const path = `/var/${name}`;
  // The nodes of kind are containers of the same name.
  for (const { metadata } of await cluster.list('nodes')) {
    await command('docker', ['cp', `${folder}/.`, `${metadata.name}:${path}`]);
    await command('docker', ['exec', metadata.name, 'chmod', '-R', 'a+rX', path]);
  }
  const [size, shared] = [{ storage: '1Gi' }, { accessModes: ['ReadOnlyMany'], storageClassName: '' }];
  const specs = {
    PersistentVolume: { ...shared, capacity: size, hostPath: { path, type: 'Directory' } },
    PersistentVolumeClaim: { ...shared, resources: { requests: size }, volumeName: name },
  };
  for (const [kind, spec] of Object.entries(specs))
    await cluster.apply(JSON.stringify({ apiVersion: 'v1', kind, metadata: { name }, spec }));
}
