package group

import (
	"os"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/drivers/sealed"
	"github.com/chant-bot/chant/engine/drivers/testenv"
	"github.com/chant-bot/chant/engine/plans/terraform/states"
)

func TestReleasedJournalStillYieldsEveryState(t *testing.T) {
	t.Parallel()
	const fixtures = "../../../../../cmd/chant/testdata/released/"
	secret, err := os.ReadFile(fixtures + "journal.key")
	if err != nil {
		t.Fatal(err)
	}
	key, err := sealed.ParseKey(secret)
	if err != nil {
		t.Fatal(err)
	}
	j := journal{key: key, path: fixtures + "journal.sealed"}
	stored, err := key.Read(j.path, journalPurpose)
	if err != nil {
		t.Fatal(err)
	}
	content, _, err := j.read()
	if err != nil {
		t.Fatal(err)
	}
	testenv.ReadWhole(t, stored, content)
	split, err := states.Split(content.Joined, content.joinable())
	if err != nil || len(content.Members) != 2 {
		t.Fatalf("%d members: %v", len(content.Members), err)
	}
	for i, want := range []string{`"10.0.0.0/16"`, `"app in 10.0.0.0/16"`} {
		if m := content.Members[i]; !strings.Contains(split[m.ID].String(), want) {
			t.Errorf("the state of %s lacks %s: %s", m.Member, want, split[m.ID].String())
		}
	}
}
