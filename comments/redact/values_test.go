package redact

import (
	"strings"
	"testing"

	"github.com/chant-bot/chant/engine/digest"
)

func TestValueHidesOnlySecrets(t *testing.T) {
	for _, text := range []string{
		`[{"env":[{"name":"DB_PASSWORD","value":"hunter2"},{"name":"MODE","value":"fast"}],"image":"app:2"}]`,
		`{"ParameterKey":"ApiKey","ParameterValue":"hunter2"}`,
		`{"header_name":"x-auth-token","values":["hunter2"]}`,
		`"[{\"name\":\"TOKEN\",\"value\":\"hunter2\"}]"`,
		`["--password","hunter2","--api-key=hunter2","--no-password","--port","80","--token=$(TOKEN)","--token-file","/t"]`,
		`[{"name":"DB_SECRET","value":"arn:aws:x"},{"name":"USE_TOKEN","value":"true"},{"name":"SECRET_ID","value":"db"}]`,
		`["{ not JSON",1,null,{}]`,
	} {
		v, err := digest.Decode([]byte(text))
		if err != nil {
			t.Fatal(err)
		}
		hidden := Value(v)
		if want := strings.ReplaceAll(text, "hunter2", Mark); hidden.String() != want {
			t.Errorf("got %s, want %s", hidden, want)
		}
		if len(Secrets(v)) != strings.Count(text, "hunter2") || len(Secrets(hidden)) > 0 {
			t.Errorf("%s has %q, and once hidden %q", text, Secrets(v), Secrets(hidden))
		}
	}
}
