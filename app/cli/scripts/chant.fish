# Fish completion for chant. Install it as ~/.config/fish/completions/chant.fish.
function __chant_complete
    set -l words (commandline -opc)
    set -l current (commandline -ct)
    $words[1] __complete -- $words[2..] "$current" 2>/dev/null
end
complete -c chant -f -n '__chant_complete | string length -q' -a '(__chant_complete)'
