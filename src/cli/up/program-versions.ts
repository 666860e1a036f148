/** Versions of kind, helm and kubectl, shown by the step `tools`. */
import { quiet, type ToolOptions, tryTool } from './run-program.ts';

const versionArgs = {
  kind: ['version'],
  helm: ['version', '--short'],
  kubectl: ['version', '--client'],
} as const;

/** `kind 0.33.0`; only the name if the version is unknown. */
export async function versionOf(name: keyof typeof versionArgs, path: string, options: ToolOptions): Promise<string> {
  const answer = await tryTool([path, ...versionArgs[name]], quiet(options));
  const version = /v(\d+\.\d+\.\d+)/.exec(answer.result)?.[1];
  return version === undefined ? name : `${name} ${version}`;
}
