package gcp

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/app/internal/kinds/cloudtest"
	"github.com/chant-bot/chant/engine/digest"
)

func pruningStep(t *testing.T) *cloudtest.Step {
	t.Helper()
	s := newStep(t)
	s.Input["delete"] = "owned-only"
	return s
}

func TestAnEmptyManifestDeletesEveryKind(t *testing.T) {
	t.Parallel()
	s := pruningStep(t)
	s.Next(document("PubSubTopic", "events", "") + document("RunService", "web", "location: l") + document("IAMServiceAccount", "app", "") +
		document("PubSubSubscription", "mail", "topicRef: {name: events}") + document("StorageBucket", "files", "") + document("SecretManagerSecret", "pin", ""))
	s.Set("/v1/projects/other/subscriptions/audit", `{"topic": "projects/proj/topics/events"}`)
	s.Inject(cloudtest.Fault{Method: http.MethodDelete, Path: "/secrets/", Served: true})
	s.Wrote("# nothing\n", "-web -pin -mail -events -files -app@proj.iam.gserviceaccount.com")
	s.Warned("no step declares: PubSubSubscription/other/audit.", "destroys all of its versions")
}

func TestWhatIsNotDeleted(t *testing.T) {
	t.Parallel()
	s := pruningStep(t)
	subscription := document("PubSubSubscription", "mail", "topicRef: {external: events}")
	abandoned := strings.Replace(document("StorageBucket", "files", ""), "labels:", "annotations: {"+deletionPolicy+": abandon}, labels:", 1)
	s.Next(document("PubSubTopic", "events", "") + subscription + abandoned)
	s.Set("/v1/projects/other/subscriptions/audit", `{"topic": "projects/proj/topics/events"}`)
	s.Claim(subscription)
	s.Wrote(document("PubSubTopic", "new", ""), "new")
	s.Warned("step other declares PubSubSubscription/proj/mail", "its deletion-policy is abandon")
	s.Wrote(strings.ReplaceAll("# a comment\n"+document("PubSubTopic", "new", ""), "\n", "\r"), "")
	s.Input["project"] = "elsewhere"
	s.Wrote("", "")
}

func TestWhatConfigConnectorDeclaresIsNotDeleted(t *testing.T) {
	t.Parallel()
	s := pruningStep(t)
	s.Next(document("PubSubTopic", "events", "") + document("PubSubSubscription", "mail", "topicRef: {name: events}") + document("StorageBucket", "mail", ""))
	s.ClaimAlias(kinds.ConnectorAlias("PubSubSubscription", "mail"))
	s.Wrote("# nothing\n", "-mail")
	s.Warned("step other declares PubSubSubscription/proj/mail")
	if s.Get("/v1/projects/proj/subscriptions/mail").IsAbsent() {
		t.Error("the subscription is gone")
	}
}

func TestADeleteFails(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ manifest, changed, want string }{
		{document("StorageBucket", "a", ""), "/storage/v1/b/a", "HTTP 412"},
		{document("SecretManagerSecret", "a", ""), "/v1/projects/proj/secrets/a", "HTTP 412"},
		{document("RunService", "a", "location: l"), "/v2/projects/proj/locations/l/services/a", "HTTP 412"},
		{document("StorageBucket", "a", ""), "/storage/v1/b/a/o/file", "BucketNotEmpty"},
		{document("RunService", "stuck", "location: l"), "/other", "Stuck"},
	} {
		s := pruningStep(t)
		s.Next(c.manifest)
		s.BeforeWrites = func() { s.Set(c.changed, `{"etag": "new"}`) }
		if _, out := s.Deploy(""); !strings.Contains(out.Error, c.want) || !strings.Contains(out.Error, `"delete": "never"`) {
			t.Errorf("%s: got %q, want %s", c.changed, out.Error, c.want)
		}
	}
}

func TestDroppedFields(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ kind, before, after, want string }{
		{"StorageBucket", "lifecycleRule: [{action: {type: Delete}}]", "", "lifecycle="},
		{"StorageBucket", "versioning: {enabled: true}", "", "versioning.enabled=false"},
		{"StorageBucket", "website: {mainPageSuffix: a, notFoundPage: b}", "website: {mainPageSuffix: a}", "website.notFoundPage="},
		{"StorageBucket", "cors: [{origin: [a], method: [PUT]}]", "cors: [{origin: [a]}]", "cors[0].method="},
		{"PubSubSubscription", "ackDeadlineSeconds: 60", "", "ackDeadlineSeconds=10"},
		{"PubSubSubscription", "expirationPolicy: {ttl: ''}", "", `expirationPolicy={"ttl":"2678400s"}`},
		{"SecretManagerSecret", "annotations: {a: b, A: c}", "annotations: {a: b}", "annotations.A="},
		{"RunService", "location: l, template: {containers: [{image: a, env: [{name: A, value: b}]}]}", "location: l, template: {containers: [{image: a}]}", "template.containers[0].env="},
	} {
		s := newStep(t)
		s.Next(document(c.kind, "a", c.before))
		got, out := s.Deploy(document(c.kind, "a", c.after))
		if again, _ := s.Deploy(document(c.kind, "a", c.after)); got != "update a "+c.want+"\n" || again+out.Error != "" {
			t.Errorf("%s: planned %q, then %q: %s", c.before, got, again, out.Error)
		}
	}
}

func TestFieldsThatStayAreNamed(t *testing.T) {
	t.Parallel()
	s := newStep(t)
	s.Set("/storage/v1/b/a", `{"location": "EU", "storageClass": "STANDARD", "lifecycle": {"rule": [{}]}, "retentionPolicy": {"isLocked": true, "retentionPeriod": "9"}}`)
	s.Next(document("StorageBucket", "a", "location: EU, retentionPolicy: {retentionPeriod: 9}"))
	s.Warned("leaves out: lifecycleRule.")
	s.Wrote(document("StorageBucket", "a", ""), "")
	s.Warned("location, retentionPolicy")
	if len(s.Last.Warnings) != 1 {
		t.Errorf("warned %q", s.Last.Warnings)
	}
}

func TestAnotherKindIsRefusedWithoutAProject(t *testing.T) {
	t.Parallel()
	repo := fstest.MapFS{"gcp/m.yaml": {Data: []byte(document("PubSubTopic", "a", "") + document("SQLInstance", "b", ""))}}
	_, err := Kind().Inputs(repo, ".", map[string]digest.Value{"manifest": digest.StringOf("gcp")})
	if got := fmt.Sprint(err); !errors.Is(err, errors.ErrUnsupported) || !strings.Contains(got, `gcp/m.yaml:7: kind "SQLInstance"`) || !strings.Contains(got, "kubectl-apply") {
		t.Errorf("got %v", err)
	}
}
