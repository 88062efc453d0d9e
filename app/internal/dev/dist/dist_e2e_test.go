//go:build e2e

package dist

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/testenv"
)

func TestUnpackedArchiveHasItsVersionApprovesAndCompletes(t *testing.T) {
	t.Parallel()
	archive, err := Release{Source: "../../../..", Out: t.TempDir(), Version: "v1.2.3", Quick: true}.Build(t.Context(), Host())
	must(t, err)
	dir := t.TempDir()
	output(t, dir, "tar", "xf", archive)
	if got := output(t, dir, "./chant", "version"); !strings.Contains(got, "v1.2.3") {
		t.Errorf("chant version: %s", got)
	}
	output(t, ".", "../../../../.ci/laptop", dir+"/chant")
	for shell, script := range map[string]string{
		"bash": `. completions/chant.bash; COMP_WORDS=(./chant completion ''); COMP_CWORD=2; _chant ./chant; echo "${COMPREPLY[@]}"`,
		"zsh":  `compdef() { :; }; _describe() { echo ${(P)2}; }; . completions/_chant; words=(./chant completion ''); CURRENT=3; _chant`,
		"fish": `set PATH $PWD $PATH; source completions/chant.fish; echo (complete -C 'chant completion ')`,
	} {
		got := strings.Fields(output(t, dir, "env", "HOME="+t.TempDir(), testenv.Program(t, shell), "-c", script))
		if text := strings.Join(got, " "); len(got) != 3 || !strings.Contains(text, "fish") {
			t.Errorf("%s completes %q", shell, text)
		}
	}
}
