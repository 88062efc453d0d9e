package ledger

import (
	"testing"

	"github.com/chant-bot/chant/engine/drivers/git/gittest"
)

func plans(contents map[string]string) Decide {
	return func(*Snapshot) ([]File, error) {
		files := []File{{Path: "lines", Content: []byte("approved"), Append: true}}
		for name, text := range contents {
			files = append(files, File{Path: name, Content: []byte(text), Instead: &File{Path: name + ".refused", Content: []byte("refused")}})
		}
		return files, nil
	}
}

func TestOnlyTheFileThatTheRemoteRefusesIsLeftOut(t *testing.T) {
	t.Parallel()
	for name, open := range map[string]func(testing.TB, string) *Ledger{"server": server, "checkout": checkout} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			remote := gittest.Bare(t)
			gittest.Hook(t, remote, "pre-receive", `read old new ref; ! git log -p $new --not --all | grep -q flagged`)
			l := open(t, remote)
			w, err := l.Update(t.Context(), "plans", plans(map[string]string{"good": "plain", "bad": "flagged"}))
			if err != nil || !w.Pushed || w.Warning != "" {
				t.Fatalf("%+v, %v", w, err)
			}
			for path, want := range map[string]string{"lines": "approved", "good": "plain", "bad": "", "bad.refused": "refused"} {
				if got := read(t, l, path); got != want {
					t.Errorf("%s has %q, want %q", path, got, want)
				}
			}
			if w := add(t, l, "next"); !w.Pushed {
				t.Errorf("a later write: %+v", w)
			}
		})
	}
}

func TestACheckoutKeepsEveryFileIfTheRemoteRefusesAnyPush(t *testing.T) {
	t.Parallel()
	remote := gittest.Bare(t)
	gittest.Hook(t, remote, "pre-receive", "exit 1")
	l := checkout(t, remote)
	w, err := l.Update(t.Context(), "plans", plans(map[string]string{"good": "plain"}))
	if err != nil || w.Pushed || w.Warning == "" || read(t, l, "good") != "plain" || read(t, l, "good.refused") != "" {
		t.Errorf("%+v, %v", w, err)
	}
}
