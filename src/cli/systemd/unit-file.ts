/** The text of the systemd unit of an embedded cluster. Pure. */
import { usageError } from '../../client/errors.ts';

/** systemd sets it to the name of the unit. A flag would not do, since earlier releases have to start with the same unit. */
export const UNIT_VARIABLE = 'MURMURATION_UNIT';

export interface UnitOptions {
  /** Name of the cluster. */
  readonly name: string;
  readonly user: string;
  /** Starts `murmur`. Its paths are absolute, as are the others. */
  readonly program: readonly [string, ...string[]];
  /** The folders that it writes to. They need not exist. */
  readonly writable: readonly string[];
  /** Folder of the cluster, by which commands recognise its unit. */
  readonly folder: string;
  /** Everybody on the machine can read them. */
  readonly env: Readonly<Record<string, string>>;
}

/**
 * Limits what pods can do to the machine. Left out: MemoryDenyWriteExecute, since Node compiles code; PrivateDevices and ProtectClock,
 * which hide GPUs; ProtectHome and PrivateTmp, since training code uses the packages and files of its user.
 */
const HARDENING = `UMask=0077
NoNewPrivileges=yes
CapabilityBoundingSet=
ProtectSystem=full
ProtectControlGroups=yes
ProtectHostname=yes
ProtectKernelLogs=yes
ProtectKernelModules=yes
ProtectKernelTunables=yes
LockPersonality=yes
RestrictAddressFamilies=AF_UNIX AF_INET AF_INET6 AF_NETLINK
RestrictNamespaces=yes
RestrictRealtime=yes
RestrictSUIDSGID=yes
SystemCallArchitectures=native
SystemCallFilter=@system-service
SystemCallErrorNumber=EPERM`;

/** @throws CommandError if a path or value cannot be written in a unit */
export function unitFile({ name, user, program, writable, folder, env }: UnitOptions): string {
  const [node, ...words] = program;
  refuse(node, /['"\\\p{Cc}]/u);
  refuse(folder, /["\\\p{Cc}]/u);
  // Variables are replaced in arguments, but not in the path of the program.
  const args = [...words, 'cluster', '--name', name].map((one) => word(one.replaceAll('$', '$$$$')));
  const variables = Object.entries(env);
  return `# Written by \`murmur systemd\`. Make your own changes with \`systemctl edit\`.
[Unit]
Description=Murmuration: the embedded cluster ${name}
Wants=network-online.target
After=network-online.target time-sync.target
RequiresMountsFor=${word(folder)}
StartLimitIntervalSec=0

[Service]
Type=exec
User=${user}
WorkingDirectory=${folder.replaceAll('%', '%%')}
ExecStart=${[word(node), ...args].join(' ')}
${variables.map(([key, value]) => `Environment=${word(`${key}=${value}`)}`).join('\n')}
Environment=${UNIT_VARIABLE}=%n
EnvironmentFile=-/etc/default/%N
SyslogIdentifier=%N
Restart=always
RestartSec=5
# The cluster stops its pods in order, and restarts one that has run out of memory.
KillMode=mixed
TimeoutStopSec=60
OOMPolicy=continue

ReadWritePaths=${[...new Set(writable)].map((path) => word(`-${path}`)).join(' ')}
${HARDENING}

[Install]
WantedBy=multi-user.target
`;
}

/** One word of a setting that takes a list. See systemd.syntax(7). */
function word(text: string): string {
  refuse(text, /\p{Cc}/u);
  const escaped = text.replace(/["\\]/g, '\\$&').replaceAll('%', '%%');
  return /^[\w@+=:,./-]+$/.test(text) ? text : `"${escaped}"`;
}

function refuse(text: string, characters: RegExp): void {
  const [found] = characters.exec(text) ?? [];
  if (found === undefined) return;
  throw usageError(
    `${JSON.stringify(text)} has the character ${JSON.stringify(found)}, which systemd does not accept there.`,
    'Use a path or value without it.',
  );
}
