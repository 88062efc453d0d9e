package hosting

import "testing"

func TestFactsHaveTheNamesAndEncodingsOfEarlierReleases(t *testing.T) {
	t.Parallel()
	for got, want := range map[string]string{
		UnreadFact().Name():                            "unread",
		OvertakenFact("prod", "").Name():               "overtaken:prod:",
		PullFact[Text]("current", 7, "dev", "").Name(): "current:7:dev:",
	} {
		if got != want {
			t.Errorf("got the name %q, want %q", got, want)
		}
	}
	wantEncoding(t, Text("a b"), `a b`)
	wantEncoding(t, "a b", `"a b"`)
	wantEncoding(t, int64(7), `7`)
}

func wantEncoding[T comparable](t *testing.T, value T, want string) {
	t.Helper()
	fact := NewFact[T]("test")
	if got, err := fact.Encode(value); err != nil || got != want {
		t.Errorf("%v is stored as %q, %v; want %q", value, got, err, want)
	}
	if got, err := fact.Decode(want); err != nil || got != value {
		t.Errorf("%q is read as %v, %v; want %v", want, got, err, value)
	}
}
