package httpd

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"testing"

	"github.com/chant-bot/chant/app/internal/host/stagetest"
	"github.com/chant-bot/chant/app/internal/loop/commands"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/server/api"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/central"
	"github.com/chant-bot/chant/engine/drivers/git/gittest"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/record"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/sql/store"
)

// declareUnderRules gives every repository the environments dev, prod and staging. No rule selects dev, and staging runs in CI.
func (s *site) declareUnderRules() (remote string) {
	remote, _ = s.declare(nil, "net")
	gittest.Write(s.t, remote, gittest.Commit{Branch: "main", Files: map[string][]byte{"chant.workspace.json": []byte(`{"name": "w", "schema": 1, "x-bot": {"greenOnMerge": true,
		"envs": [{"name": "dev", "branch": "main", "gate": "dev"}, {"name": "prod", "branch": "main"}, {"name": "staging", "branch": "main", "gate": "staging", "execution": "ci"}]}}`)}})
	server := repository.Server{Scans: &stagetest.Scans{}, Rules: central.Set{
		{Envs: []string{"prod", "staging"}, CentralRule: project.CentralRule{
			Name: "two-people", Contact: "<b>#platform", MinApprovals: 2, ApprovalFrom: []string{s.instance.Principal("lead")},
			Signers: []project.Signer{{Key: "SHA256:key"}},
		}},
		{Envs: []string{"prod"}, CentralRule: project.CentralRule{Name: "tags", Contact: "#security", WarnOnly: true, Policy: "hash"}},
	}}
	open := s.server.Roots.Open
	s.server.Roots.Open = func(ctx context.Context, key string) (*repository.Client, error) {
		client, err := open(ctx, key)
		return repository.OnServer(client, server), err
	}
	return remote
}

func TestThePageAndTheAPIListTheServersRules(t *testing.T) {
	t.Parallel()
	s, mine := newEstate(t, engine.GitHub)
	path := repositoryURL(store.Repo{Repo: mine})
	s.operator().get(path).lacks(t, "rule")
	s.call("alice", "/rules").want(t, http.StatusOK, `{"items":[],"problems":[]}`)

	remote := s.declareUnderRules()
	page := s.operator().get(path)
	for _, row := range []string{
		`>two-people</strong></td>.*>prod<.*>2 approvals and an approval from lead<.*>&lt;b&gt;#platform<`,
		`>tags<.*only warns.*>prod<.*>a plan that passes its policy<.*>#security<`,
		`>two-people<.*>staging<`, `Nothing applies in <strong>staging</strong>: .*cannot be enforced in CI`,
	} {
		if page.find("("+row+")") == "" {
			t.Errorf("nothing matches %s:\n%s", row, page.body)
		}
	}
	page.lacks(t, "Nothing applies in <strong>prod")
	page.lacks(t, `data-label="in">dev`)

	all := s.call("alice", "/rules")
	all.want(t, http.StatusOK, `"requires":"2 approvals and an approval from lead"`)
	all.lacks(t, "hidden")
	all.lacks(t, "SHA256")
	envs := decode[api.Rules](t, all).Items
	if len(envs) != 2 || envs[0].Stopped != "" || len(envs[0].Rules) != 2 || !envs[0].Rules[1].WarnOnly || !strings.Contains(envs[1].Stopped, "in CI") {
		t.Errorf("rules: %+v", envs)
	}
	s.call("alice", "/rules?env=dev").want(t, http.StatusOK, `"items":[]`)
	s.call("alice", "/rules?repository=acme/hidden").want(t, http.StatusNotFound, "not-found")
	first := decode[api.Rules](t, s.call(operatorToken, "/rules?limit=3"))
	rest := decode[api.Rules](t, s.call(operatorToken, "/rules?cursor="+first.NextCursor))
	if len(first.Items) != 3 || len(rest.Items) != 1 || rest.Items[0].Repository.Name != "acme/mine" || rest.Items[0].Env != "staging" {
		t.Errorf("pages: %+v and %+v", first, rest)
	}

	gittest.Write(t, remote, gittest.Commit{Branch: ledger.Branch, Files: map[string][]byte{record.AppliesPath("", "prod", strings.Repeat("a", 40)): []byte("{}")}})
	s.operator().get(path).want(t, http.StatusOK, "Nothing applies in <strong>prod</strong>: someone else edited the ledger")
	s.call("alice", "/rules?env=prod").want(t, http.StatusOK, `"stopped":"someone else edited the ledger`)

	failure := errors.New("status 502")
	s.server.Roots.Open = func(context.Context, string) (*repository.Client, error) { return nil, failure }
	s.call("alice", "/rules").want(t, http.StatusServiceUnavailable, "cannot read the rules of acme/mine")
	failure = forges.ErrNotFound
	s.call("alice", "/rules").want(t, http.StatusOK, `"message":"Cannot read the repository.`)
}

func TestAFinalDenialAsksForNoWaiver(t *testing.T) {
	t.Parallel()
	s, _, line, alice := newWaitingSite(t)
	const finding = "0123456789abcdef"
	s.offer(commands.Offers{Gates: []commands.GateOffer{{Line: line, Waivable: []string{finding}, Missing: []gate.Need{
		{Member: "net", Rule: central.Prefix + "tags", Finding: finding, Denied: true, Owners: []string{project.Nobody}},
	}}}}, nil)
	page := alice.get("/runs/2")
	page.want(t, http.StatusOK, "Nobody can waive this")
	page.lacks(t, "needs a waiver")
	page.lacks(t, `class="waive"`)
}
