package setup

import (
	"encoding/base64"
	"fmt"
	"html/template"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/server/credentials"
	"github.com/chant-bot/chant/engine"
)

var awsAccount = regexp.MustCompile(`^\d{12}$`)

func (s Settings) repoOf(e entry) engine.Repo {
	instance := s.Forge.instance()
	name := strings.TrimPrefix(e.Repository, instance.Host+"/")
	return engine.Repo{Instance: instance, Owner: path.Dir(name), Name: path.Base(name)}
}

// nameRoles replaces each AWS account with the roles that the Terraform will create there. They
// cannot be created first, because AWS contacts the issuer, which starts after setup.
func (s *Settings) nameRoles() error {
	s.Credentials = slices.Clone(s.Credentials)
	for i, e := range s.Credentials {
		account := strings.ReplaceAll(e.AWSAccount, "-", "") // as the console shows it
		switch {
		case e.AWSAccount == "":
			continue
		case !awsAccount.MatchString(account):
			return fmt.Errorf("%s in %s: an AWS account ID has 12 digits", e.Repository, e.Env)
		case e.Plan.AWSRole+e.Apply.AWSRole != "":
			return fmt.Errorf("%s in %s: enter either an AWS account ID or the ARNs of existing roles", e.Repository, e.Env)
		}
		arn := "arn:aws:iam::" + account + ":role/" + credentials.AWSRoleName(s.repoOf(e), e.Env, "")
		e.AWSAccount, e.Plan.AWSRole, e.Apply.AWSRole = "", arn+"-plan", arn+"-apply"
		s.Credentials[i] = e
	}
	return nil
}

type trustView struct{ Repository, Env, Terraform string }

// Download returns the Terraform as a data URL. A route for it would outlive the setup session.
func (t trustView) Download() template.URL {
	return template.URL("data:application/octet-stream;base64," + base64.StdEncoding.EncodeToString([]byte(t.Terraform))) //nolint:gosec // only base64 follows the fixed type
}

func (d *doneView) addTrusts(s Settings) {
	for _, e := range s.Credentials {
		if e.Plan.AWSRole+e.Apply.AWSRole != "" {
			d.Trusts = append(d.Trusts, trustView{e.Repository, e.Env, credentials.AWSTrust(s.ExternalURL, s.repoOf(e), e.Env, "")})
		}
	}
	if len(d.Trusts) > 0 && credentials.AWS.Refusal(s.ExternalURL) != "" {
		d.Notes = append(d.Notes, "AWS trusts only a public https external URL without a port; run chant setup to change it")
	}
}
