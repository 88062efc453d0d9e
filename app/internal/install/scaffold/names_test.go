package scaffold

import "testing"

func TestNamesKeepAccentedLetters(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{"Moë": "moe", "Zu\u0308rich": "zurich", "Große_Łódź": "grosse-lodz", "ÆRØ": "aero", "東京": ""} {
		if got := slug(text, 40); got != want {
			t.Errorf("%s: %q, want %q", text, got, want)
		}
	}
}
