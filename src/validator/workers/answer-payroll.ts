import { decodeChecked, encode } from '../../lib/codec/index.ts';
import {
  PAYROLL_MESSAGE,
  PAYROLL_PROTOCOL,
  PAYROLL_TIMEOUT_MS,
  type PayrollReply,
  payrollReply,
  payrollRequest,
  Refusal,
  refusingMalformed,
} from '../../network/overlay/index.ts';
import type { ValidatorContext } from '../context/context.ts';
import type { Payroll } from './payroll.ts';

export function answerPayroll(
  { overlay, charter }: Pick<ValidatorContext, 'overlay' | 'charter'>,
  payroll: Payroll,
  present: () => PayrollReply['present'],
): void {
  const limits = { maxRequestBytes: PAYROLL_MESSAGE.maxBytes, timeoutMs: PAYROLL_TIMEOUT_MS, maxConcurrentPerPeer: 2 };
  overlay.handle(PAYROLL_PROTOCOL, limits, async (bytes, from) => {
    if (charter()?.members.find(({ peerId }) => peerId === from)?.role !== 'observer')
      throw new Refusal('not-allowed', 'only the operator may set the pay of workers');
    const request = await refusingMalformed(() => decodeChecked(bytes, payrollRequest, PAYROLL_MESSAGE));
    return encode(payrollReply.encode({ ...(await payroll.answer(request)), present: present() }));
  });
}
