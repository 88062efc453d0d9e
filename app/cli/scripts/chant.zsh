#compdef chant
# Zsh completion for chant. Install it as _chant in a directory of $fpath.
_chant() {
	local -a found
	found=(${(f)"$("$words[1]" __complete -- "${(@)words[2,CURRENT]}" 2>/dev/null)"})
	if (($#found)); then
		found=("${(@)found//:/\\:}")
		found=("${(@)found/$'\t'/:}")
		_describe chant found
	else
		_files
	fi
}
if [[ $funcstack[1] == _chant ]]; then _chant "$@"; else compdef _chant chant; fi
