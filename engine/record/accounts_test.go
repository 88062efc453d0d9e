package record_test

import (
	"bytes"
	"slices"
	"testing"

	"github.com/chant-bot/chant/engine/record"
)

func TestANameLeadsToTheOtherNamesOfItsAccount(t *testing.T) {
	t.Parallel()
	var lines [][]byte
	for _, account := range []record.Account{{ID: 1, Name: "github:old"}, {ID: 2, Name: "github:other"}, {ID: 1, Name: "github:new"}, {ID: 1, Name: "gitlab:stranger"}} {
		lines = append(lines, account.Line(), []byte("not JSON"))
	}
	known := record.ParseAccounts(bytes.Join(lines, []byte("\n")))
	for name, want := range map[string][]string{
		"github:old":     {"github:old", "github:new"},
		"github:new":     {"github:new", "github:old"},
		"github:other":   {"github:other"},
		"github:unknown": {"github:unknown"},
	} {
		if got := known.WithOtherNames([]string{name}); !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
	for account, want := range map[record.Account]bool{
		{ID: 2, Name: "github:married"}: true,
		{ID: 1, Name: "github:new"}:     false,
		{ID: 3, Name: "github:first"}:   false,
	} {
		if got := known.Renamed(account); got != want {
			t.Errorf("%v is renamed: %t", account, got)
		}
	}
}
