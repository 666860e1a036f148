import { type DestinationStream, type Logger, pino } from 'pino';
import { usageError } from '../../client/errors.ts';
import type { Io } from '../io.ts';

const levels = ['trace', 'debug', 'info', 'warn', 'error', 'fatal', 'silent'];

/**
 * The logger of commands that run in pods: one JSON line per message. Level: debug with --debug, else $LOG_LEVEL, else info.
 * @param destination default: stdout
 */
export function podLogger(
  command: string,
  debug: boolean | undefined,
  io: Io,
  destination?: DestinationStream,
): Logger {
  const level = debug === true ? 'debug' : (io.env.LOG_LEVEL ?? 'info');
  if (!levels.includes(level)) {
    throw usageError(
      `LOG_LEVEL is "${level}", which is not a log level.`,
      `Set it to one of ${levels.join(', ')}, or unset it.`,
    );
  }
  const options = {
    level,
    base: { command },
    timestamp: pino.stdTimeFunctions.isoTime,
    formatters: { level: (label: string) => ({ level: label }) },
  };
  return destination === undefined ? pino(options) : pino(options, destination);
}
