# Bash completion for chant. Load it with: source <(chant completion bash)
_chant() {
	local word
	COMPREPLY=()
	while IFS= read -r word; do
		COMPREPLY+=("${word%%$'\t'*}")
	done < <("$1" __complete -- "${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null)
}
complete -o default -F _chant chant
