package guards

import (
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/engine/applygates"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
)

// ManualGates are the gates of a run that has no pull request: a release, a fan-out, a run or an Op.
type ManualGates struct {
	*stage.Stage
	Client  *repository.Client
	Project string
	Policy  Policy
	Binds   *project.Declaration  // the trusted declaration
	Authors applygates.Deployment // needed under the review rule
}

// Question returns the question at a named gate, with the environment's approvers and that gate's declared
// requirements.
func (m ManualGates) Question(op, name string, d digest.Digest, description string) Question {
	p := m.Policy
	p.Identity = m.Binds.Identity
	rule := p.Rule(op, name)
	if m.Authors.Unknown != "" {
		p.Refuse = []string{"requireReview"}
	}
	p.Env.Gate = name
	p.Env.WaveGate = ""
	q := GateQuery(m.Stage, p, op, d)
	q.Rule = rule
	review := m.review()
	who := m.Client.Approvers(p.Env, review)
	repository.WithoutOwners(who)
	return Question{Client: m.Client, Project: m.Project, Query: q, Approvers: who, Description: description, review: review, unknownAuthors: m.Authors.Unknown}
}

// review returns the review rule for some roots, or for all. It is nil if the rule is off.
func (m ManualGates) review(roots ...string) *gate.ReviewRule {
	if !m.Policy.ReviewRules {
		return nil
	}
	return m.Authors.Rule(roots...)
}

// Composition returns the question at a component's gate step. There is no plan yet, so the approval is of the
// component's declaration and sources.
func (m ManualGates) Composition(c *project.Component, g *project.GateStep, source digest.Digest) (Question, error) {
	composed, err := c.DeployDigest(m.Policy.Env.Name, m.Policy.Env.Vars, source.String())
	if err != nil {
		return Question{}, err
	}
	return m.Question(c.Name, g.Name, composed, "").AtStep(g), nil
}

// ManualPolicy returns the policy for the gates of a run that has no pull request.
func ManualPolicy(d *project.Declaration, env string) (Policy, error) {
	for _, e := range d.Envs(env) {
		if e.Name != env {
			continue
		}
		p := PolicyOf(d, e)
		p.OnlyEnv = false // every env has these ops and gates
		return p, nil
	}
	return Policy{}, repository.Refusef("env %s is not declared on the trusted branch; merge its declaration first", env)
}
