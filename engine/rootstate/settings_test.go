package rootstate

import "testing"

func TestSettingsEdits(t *testing.T) {
	t.Parallel()
	edit := func(before, after string) SettingsEdit {
		return SettingsEdit{Settings{"v": before[:1], "w": before[1:]}, Settings{"v": after[:1], "w": after[1:]}}
	}
	raise := edit("11", "21")
	for name, c := range map[string]struct {
		later             SettingsEdit
		reverts, restores bool
	}{
		"undone":                    {edit("21", "11"), true, true},
		"undone after another edit": {edit("25", "15"), true, true},
		"undone with another edit":  {edit("21", "15"), false, true},
		"raised again":              {edit("21", "31"), false, false},
		"another value":             {edit("21", "25"), false, false},
	} {
		if reverts, restored := c.later.Reverts(raise), raise.RestoredBy(c.later); reverts != c.reverts || len(restored) > 0 != c.restores {
			t.Errorf("%s: reverts %t, restores %v", name, reverts, restored)
		}
	}
	added := SettingsEdit{After: raise.After}
	if !raise.Reaches(Settings{"v": "2"}) || raise.Reaches(raise.Before) || added.Reaches(raise.After) {
		t.Error("an edit reaches only the roots that have its new value, and adding a root reaches none")
	}
	if restored := added.RestoredBy(edit("21", "2")); len(restored) > 0 {
		t.Errorf("deleting a value of a new root restores %v", restored)
	}
}
