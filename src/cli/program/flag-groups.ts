/** Puts the flags of large commands under headings. A flag has the same heading in all of them. */
import type { Command } from 'commander';

/** A shorter list is read at a glance. */
const MIN_FLAGS = 16;

const GROUPS: Readonly<Record<string, string>> = {
  'Reading the file:':
    'label labels classes format sheet text column ignore keep categories words missing missing-values column-encoding dialect decimal',
  'Other names, spellings and units:': 'header rename map factor unknown absent mapping no-mapping',
  'Held-out rows:': 'test-rows group time test-file no-given-sets no-find-groups',
  'Training:': 'task base class-weights workers no-gate no-common-rounds min-rows chat-template max-length',
  'A second table:': 'own own-label own-dialect',
  'Signed answers:': 'verify save-receipts authority',
  'What other owners learn:': 'statistics no-statistics secure-sum',
  'Reaching other owners:': 'seats address expose node-port proxy no-proxy ca-file',
  'Jobs that you take:': 'min-price min-gain-price min-pay max-weights max-jobs hosts min-storage-pay',
  'Chain and wallet:': 'chain rpc operator-rpc wallet wallet-secret password-file gas-secret',
  'Cluster:': 'namespace kubeconfig context embedded network api-key-file',
};

/** In these commands, a flag has another meaning than its name has elsewhere. */
const OWN_MEANINGS: Readonly<Record<string, readonly string[]>> = {
  predict: ['text', 'column', 'sheet', 'decimal', 'keep'],
};

/** Flags that have a heading keep it, and one that would be alone under its heading stays under "Options". */
export function groupFlags(command: Command): void {
  for (const child of command.commands) groupFlags(child);
  const shown = command.options.filter(({ hidden }) => !hidden);
  if (shown.length < MIN_FLAGS) return;
  const free = shown.filter((flag) => !flag.helpGroupHeading && !OWN_MEANINGS[command.name()]?.includes(flag.name()));
  for (const [heading, names] of Object.entries(GROUPS)) {
    const flags = free.filter((flag) => names.split(' ').includes(flag.name()));
    if (flags.length > 1) for (const flag of flags) flag.helpGroup(heading);
  }
}
