/** Reads from a unit of `murmur systemd` what systemd would start. */
import { readFileSync } from 'node:fs';
import { basename } from 'node:path';

export function readUnit(file: string) {
  const text = readFileSync(file, 'utf8').replace(/%[%n]/g, (found) => (found === '%%' ? '%' : basename(file)));
  const values = (key: string): readonly string[] => text.match(new RegExp(`(?<=^${key}=).*`, 'gm')) ?? [];
  const words = (key: string): readonly string[] =>
    values(key)
      .flatMap((value) => value.match(/"(\\.|[^"\\])*"|\S+/g) ?? [])
      .map((word) => (word.startsWith('"') ? (JSON.parse(word) as string) : word));
  const [program = '', ...args] = words('ExecStart');
  return {
    program,
    args: args.map((word) => word.replaceAll('$$', '$')),
    user: values('User')[0],
    cwd: values('WorkingDirectory')[0],
    env: Object.fromEntries(words('Environment').map((word) => word.split(/=(.*)/s, 2))) as Record<string, string>,
  };
}
