import { Counter, type Registry } from 'prom-client';

/** The metrics of one validator's own part in audits. Those of the operator show the credited work. */
export function auditMetrics(registry: Registry) {
  const counter = (name: string, help: string) =>
    new Counter({ name, help, labelNames: ['model', 'outcome'] as const, registers: [registry] });
  return {
    commitments: counter(
      'murmuration_audit_commitments_total',
      'Commitments of other validators, by outcome: accepted, limited (more claims than are possible or can be checked), repeated, incomparable or invalid.',
    ),
    draws: counter(
      'murmuration_audit_draws_total',
      'Claims of other validators that were drawn here, by outcome: passed, worthless, unanswered, invalid or wrong.',
    ),
    openings: counter(
      'murmuration_audit_openings_total',
      'Own claims that auditors have asked for, by outcome: opened, gone (the update cannot be repeated) or busy (the auditor asks too often).',
    ),
  };
}
