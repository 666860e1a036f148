/** Shell completion scripts. Each calls the program, so that the completions always match its version. */

/** Shells for which there is a script. */
export const shells = ['bash', 'zsh', 'fish'] as const;
export type Shell = (typeof shells)[number];

// Works in bash 3.2 of macOS too. COMP_WORDS has ~ as it was typed.
const bash = `_murmur() {
  local word meaning program=\${COMP_WORDS[0]/#\\~/$HOME}
  COMPREPLY=()
  while IFS=$'\\t' read -r word meaning; do
    COMPREPLY+=("$word")
  done < <("$program" __complete -- "\${COMP_WORDS[@]:1:COMP_CWORD}" 2> /dev/null)
}
complete -o default -F _murmur murmur ./murmur kubectl-murmur
`;

const zsh = `#compdef murmur kubectl-murmur
_murmur() {
  local word meaning
  local -a found
  while IFS=$'\\t' read -r word meaning; do
    found+=("\${word//:/\\\\:}:$meaning")
  done < <("\${(Q)words[1]/#\\~/$HOME}" __complete -- "\${(@Q)words[2,CURRENT]}" 2> /dev/null)
  if (( \${#found} )); then _describe murmur found; else _files; fi
}
(( $+functions[compdef] )) || { autoload -Uz compinit && compinit; }
compdef _murmur murmur ./murmur kubectl-murmur
`;

const fish = `function __murmur_complete
  set -l words (commandline -opc)
  set -l current (commandline -ct)
  set -l program (string replace -r '^~' $HOME -- $words[1])
  set -l found ($program __complete -- $words[2..-1] "$current" 2> /dev/null)
  if test (count $found) -gt 0
    printf '%s\\n' $found
  else
    __fish_complete_path "$current"
  end
end
complete -c murmur -f -a '(__murmur_complete)'
complete -c kubectl-murmur -f -a '(__murmur_complete)'
`;

export const completionScripts: Readonly<Record<Shell, string>> = { bash, zsh, fish };
