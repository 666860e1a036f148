import { REASONS, type Reason } from '../../api/index.ts';
import { errorMessage } from '../../lib/base/index.ts';
import { ChainError } from '../../market/chain/index.ts';
import { RecordTakenError } from './record.ts';
import { SecretError } from './secrets.ts';

/** Why a chain cannot be used, for a condition. */
export interface Problem {
  readonly reason: Reason;
  readonly message: string;
}

export function problemOf(error: unknown): Problem {
  if (error instanceof SecretError) return { reason: REASONS.SecretInvalid, message: error.message };
  if (error instanceof RecordTakenError) return { reason: REASONS.NameTaken, message: error.message };
  const why = errorMessage(error).slice(0, 800).replace(/\.$/, '');
  switch (error instanceof ChainError ? error.reason : undefined) {
    case 'WrongChain':
    case 'WrongContracts':
      return { reason: REASONS.WrongDeployment, message: `spec.chain does not fit the endpoint: ${why}.` };
    case 'Unsupported':
      return { reason: REASONS.ChainUnsupported, message: `A market cannot work here: ${why}.` };
    case 'Behind':
      return { reason: REASONS.ChainBehind, message: `The endpoint is behind: ${why}.` };
    case 'NoGas':
      return { reason: REASONS.GasLow, message: `A transaction cannot be paid: ${why}.` };
    default:
      return { reason: REASONS.ChainUnreachable, message: `The chain cannot be used: ${why}.` };
  }
}
