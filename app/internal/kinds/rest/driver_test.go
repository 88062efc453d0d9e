package rest

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/digest"
)

func TestAPlanShowsNoSecretOfALiveResource(t *testing.T) {
	for live, want := range map[string]string{
		`{"containers": [{"image": "app:1", "env": [{"name": "DB_PASSWORD", "value": "hunter2"}]}]}`: `{"containers": [{"image": "app:2"}]}`,
		`{"env": [{"name": "API_TOKEN", "value": "hunter2"}]}`:                                       `{"image": "app:2", "env": [{"name": "API_TOKEN", "value": "new"}]}`,
		`{"args": ["--password", "hunter2"]}`:                                                        `{"args": ["app:2"]}`,
		`{"users": [{"password": "hunter2"}], "url": "db://me:hunter2@db"}`:                          `{"image": "app:2", "users": [], "url": "db://db"}`,
	} {
		both, err := digest.Decode([]byte("[" + want + "," + live + "]"))
		if err != nil {
			t.Fatal(err)
		}
		_, attributes := Dialect{Same: func(string, digest.Value, digest.Value) bool { return false }}.Merge(both.At(0), both.At(1))
		shown, err := json.Marshal(session{}.shown(Change{Attributes: attributes}))
		if err != nil || strings.Contains(string(shown), "hunter2") || !strings.Contains(string(shown), "app:2") {
			t.Errorf("%s: %v", shown, err)
		}
	}
}
