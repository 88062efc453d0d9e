package green

import (
	"slices"
	"strings"
	"testing"
	"time"
)

func TestPrunableSparesWhatADecisionNeeds(t *testing.T) {
	t.Parallel()
	sha := func(c rune) string { return strings.Repeat(string(c), 40) }
	before := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	// 9 is the newest. 8 and 2 are revoked, 4 has a recent date, 3 a recent tag, and 0 no tag.
	tags := []Tag{{Name: RevokedPrefix + sha('8'), Commit: sha('8')}, {Name: RevokedPrefix + sha('2'), Commit: sha('2')}}
	var line []Commit
	for _, c := range "9876543210" {
		commit, tag := Commit{SHA: sha(c), At: before.Add(-time.Hour)}, Tag{Name: GreenPrefix + sha(c), Commit: sha(c)}
		switch c {
		case '4':
			commit.At = before
		case '3':
			tag.Message = "green\n\n" + `{"at": "2026-01-01T00:00:00Z"}`
		case '0':
			tag = Tag{}
		}
		line, tags = append(line, commit), append(tags, tag)
	}
	for needed, want := range map[rune][]string{'9': {sha('1'), sha('5'), sha('6')}, '6': {sha('1'), sha('5')}, '4': {sha('1')}, '1': nil} {
		if got := Prunable(line, tags, map[string]bool{sha(needed): true}, before); !slices.Equal(got, want) {
			t.Errorf("with %c needed: %v, want %v", needed, got, want)
		}
	}
}
