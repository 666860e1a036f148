/** What the copy button of a block takes. */

/** The commands of a transcript, without their prompts and their output. Undefined for a block that is no transcript. */
export function commandsIn(block: string): string | undefined {
  // A command goes on after a backslash.
  const commands = [...block.matchAll(/^\$ ((?:.*\\\n)*.*)/gm)].map(([, command]) => command);
  return commands.length === 0 ? undefined : commands.join('\n');
}
