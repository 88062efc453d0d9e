package gcp

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/kinds/cloudtest"
	"github.com/chant-bot/chant/app/internal/kinds/kindtest"
	"github.com/chant-bot/chant/app/internal/kinds/rest"
	"github.com/chant-bot/chant/engine"
)

func document(kind, name, spec string) string {
	return fmt.Sprintf("---\napiVersion: %s.%sv1beta1\nkind: %s\nmetadata: {name: %s, labels: {v: one}}\nspec: {%s}\n", apis[kind].host, domain, kind, name, spec)
}

func newStep(t *testing.T) *cloudtest.Step {
	t.Helper()
	return cloudtest.NewStep(t, Kind(), map[string]string{"manifest": "gcp"}, "gcp/m.yaml")
}

func TestConformance(t *testing.T) {
	t.Parallel()
	s, topics := newStep(t), "/v1/projects/proj/topics/"
	kindtest.Run(t, kindtest.Fixture{
		Kind: Kind(), Credentials: s.Credentials(),
		Step: func(member, value string) (map[string]string, map[string]string) {
			return s.Input, map[string]string{"gcp/m.yaml": strings.Replace(document("PubSubTopic", member, ""), "v: one", "v: "+value, 1)}
		},
		Resource: kindtest.Addition{
			Name: "extra",
			Step: func(member string) (map[string]string, map[string]string) {
				return s.Input, map[string]string{"gcp/m.yaml": document("PubSubTopic", member, "") + document("PubSubTopic", "extra", "")}
			},
			Exists: func(*testing.T, engine.Target) bool { return !s.Get(topics + "extra").IsAbsent() },
		},
		Field: kindtest.Addition{
			Name: "messageRetentionDuration",
			Step: func(member string) (map[string]string, map[string]string) {
				return s.Input, map[string]string{"gcp/m.yaml": document("PubSubTopic", member, "messageRetentionDuration: 600s")}
			},
			Exists: func(_ *testing.T, at engine.Target) bool { return rest.Contains(s.Get(topics+at.Member), "600s") },
		},
		Deployed: func(_ *testing.T, at engine.Target) string {
			return rest.Text(s.Get(topics + at.Member).Get("labels").Get("v"))
		},
		Drift: func(_ *testing.T, at engine.Target, value string) {
			s.Set(topics+at.Member, `{"labels": {"v": "`+value+`"}}`)
		},
	})
}

func TestEveryKindConverges(t *testing.T) {
	t.Parallel()
	s := newStep(t)
	manifest := "\ufeff# a header\n" + document("PubSubSubscription", "mail", "topicRef: {name: events}, retainAckedMessages: false") +
		document("RunService", "web", "location: l, template: {serviceAccountRef: {name: app}, containers: [{image: one}]}") +
		document("StorageBucket", "files", "location: eu, lifecycleRule: [{action: {type: Delete}, condition: {age: 7, withState: ARCHIVED}}]") +
		document("SecretManagerSecret", "pin", "replication: {automatic: true}") + document("PubSubTopic", "events", "") + document("IAMServiceAccount", "app", "displayName: one")
	deploy := func(manifest string, writes int, want ...string) {
		t.Helper()
		got, out := s.Deploy(manifest)
		again, _ := s.Deploy(strings.ReplaceAll(manifest, "\n", "\r\n"))
		if out.Error != "" || again != "" || len(s.Writes()) != writes || slices.ContainsFunc(want, func(line string) bool { return !strings.Contains(got, line) }) {
			t.Fatalf("planned:\n%s\nthen:\n%s\nwrote %q: %s", got, again, s.Writes(), out.Error)
		}
	}
	deploy(manifest, 6, `mail topic="projects/proj/topics/events"`, `template.serviceAccount="app@proj.iam.gserviceaccount.com"`, `"isLive":false`, "replication.automatic={}")
	s.Set("/v1/projects/proj/topics/events", `{"labels": {"by": "policy"}}`)
	manifest = strings.ReplaceAll(manifest, "one", "two")
	deploy(manifest, 12, `update app displayName="two"`, `update web template.containers=[{"image":"two"}]`)
	deploy(strings.Replace(manifest, "ARCHIVED", "ANY", 1), 13, `"condition":{"age":7}`)
	if labels := s.Get("/v1/projects/proj/topics/events").Get("labels"); labels.Len() != 2 {
		t.Errorf("the write changed more than the plan showed: %s", labels)
	}
	s.Refuses(strings.Replace(manifest, "location: eu", "location: us", 1), "m.yaml:13: location of StorageBucket/proj/files cannot be changed")
}

func TestVolumesAndExports(t *testing.T) {
	t.Parallel()
	s := newStep(t)
	service := func(volume string) string {
		return document("SecretManagerSecret", "pin", "") + document("PubSubTopic", "events", "") +
			document("PubSubSubscription", "rows", "topicRef: {name: events}, bigqueryConfig: {tableRef: {external: p.d.t}}") +
			document("RunService", "web", "location: l, template: {volumes: [{name: v, "+volume+"}], containers: [{volumeMounts: [{name: v, mountPath: /v}]}]}")
	}
	for volume, want := range map[string]string{
		"emptyDir: {medium: MEMORY}":                                                           `[{"emptyDir":{"medium":"MEMORY"},"name":"v"}]`,
		"cloudSqlInstance: {instances: [{external: 'p:l:db'}]}":                                `[{"cloudSqlInstance":{"instances":["p:l:db"]},"name":"v"}]`,
		"secret: {secretRef: {name: pin}, items: [{path: p, versionRef: {external: latest}}]}": `[{"name":"v","secret":{"items":[{"path":"p","version":"latest"}],"secret":"projects/proj/secrets/pin"}}]`,
	} {
		_, out := s.Deploy(service(volume))
		got := s.Get("/v2/projects/proj/locations/l/services/web").Get("template").Get("volumes").String()
		if again, _ := s.Deploy(service(volume)); out.Error != "" || got != want || again != "" {
			t.Errorf("%s: stored %s, then planned %q: %s", volume, got, again, out.Error)
		}
	}
	if got := s.Get("/v1/projects/proj/subscriptions/rows").Get("bigqueryConfig").String(); got != `{"table":"p.d.t"}` {
		t.Errorf("stored %s", got)
	}
	s.Refuses(service("cloudSqlInstance: {instances: [{name: db}]}"), "a kind that chant does not deploy")
}

func TestAFailedServiceIsWrittenAgain(t *testing.T) {
	t.Parallel()
	s := newStep(t)
	for range 2 {
		if _, out := s.Deploy(document("RunService", "broken", "location: l")); !strings.Contains(out.Error, "No quota") {
			t.Fatalf("%+v", out)
		}
	}
}

func TestBadInput(t *testing.T) {
	t.Parallel()
	s := newStep(t)
	s.Input["project"] = "proj"
	for want, manifest := range map[string]string{
		`m.yaml:2: kind "SQLInstance"`:     document("SQLInstance", "a", ""),
		"m.yaml:5: spec.versioning.enable": document("StorageBucket", "a", "versioning: {enable: true}"),
		"names no single object":           document("PubSubSubscription", "a", "topicRef: {name: typo}"),
		"names project other":              document("PubSubTopic", "a", "projectRef: {external: other}"),
		"invalid project, location or":     document("PubSubTopic", "a/b", ""),
		"grant them this permission":       document("PubSubTopic", "denied", ""),
		"declared twice":                   strings.Repeat(document("PubSubTopic", "a", ""), 2),
	} {
		s.Refuses(manifest, want)
	}
	s.Input["endpoint"] = s.URL + "/other"
	s.Refuses(document("PubSubTopic", "a", ""), "GCP_ENDPOINT_URL")
}

func TestTokens(t *testing.T) {
	t.Parallel()
	login := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"access_token": "for-%s", "expires_in": 3600}`, r.FormValue("refresh_token"))
	}))
	defer login.Close()
	if _, err := tokens(t.Context(), nil); err == nil {
		t.Error("an empty set has an identity")
	}
	get, err := tokens(t.Context(), rest.Vars{"GOOGLE_CREDENTIALS": `{"type": "authorized_user", "refresh_token": "user", "token_uri": "` + login.URL + `"}`})
	if err != nil {
		t.Fatal(err)
	}
	if got, err := get(t.Context()); got != "for-user" {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestPassingFaults(t *testing.T) {
	t.Parallel()
	s, refusal := newStep(t), cloudtest.Fault{Method: http.MethodPost, Path: "/services", Status: http.StatusForbidden}
	manifest := document("IAMServiceAccount", "app", "") + document("RunService", "web", "location: l, template: {serviceAccountRef: {name: app}}")
	s.Inject(cloudtest.Fault{Method: http.MethodPost, Path: "/serviceAccounts", Served: true}, refusal, refusal)
	if _, out := s.Deploy(manifest); out.Error != "" || len(s.Writes()) != 2 {
		t.Errorf("wrote %q: %s", s.Writes(), out.Error)
	}
	for want, faults := range map[string][]cloudtest.Fault{
		"HTTP 403": {refusal}, // the account is not new
		"HTTP 409": {{Method: http.MethodPost}, {Method: http.MethodPost, Status: http.StatusConflict}},
	} {
		s.Inject(faults...)
		if _, out := s.Deploy(strings.Replace(manifest, "web", "other", 1)); !strings.Contains(out.Error, want) {
			t.Errorf("got %+v, want %s", out, want)
		}
	}
}
