package cfn

import (
	"crypto/sha256"
	"fmt"
	"regexp"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
)

var roleARN = regexp.MustCompile(`^arn:aws[a-z-]*:iam::\d{12}:role/[!-~]+$`)

func (s step) role() *string {
	if s.Role == "" {
		return nil
	}
	return &s.Role
}

// roleHash returns a hash of the step's service role, for the source hash. So an approval covers the role even if the
// plan hides it, or the stack has it already.
func (s step) roleHash() string {
	if s.Role == "" {
		return ""
	}
	return fmt.Sprintf(" role:%x", sha256.Sum256([]byte(s.Role)))
}

// compareRole shows a new service role in the stack's entry.
func (c *client) compareRole(d *diff) {
	deployed := ""
	if d.live.deployed() {
		deployed = aws.ToString(d.live.RoleARN)
	}
	switch {
	case c.Role == deployed:
	case c.Role == "":
		c.report.warn("Stack " + c.Stack + " keeps the service role " + deployed + `, because CloudFormation cannot remove one. Set "roleArn" to that role or another.`)
	case len(d.entries) == 0:
		c.report.warn("Stack " + c.Stack + " gets the service role " + c.Role + " with its next change, because a change set cannot change only the role.")
	default:
		a := changeset.Attribute{Path: "RoleARN", After: digest.StringOf(c.Role)}
		if deployed != "" {
			a.Before = digest.StringOf(deployed)
		}
		if d.entry(stackAddress(c.Stack)) == nil {
			d.entries = append(d.entries, d.stackEntry(c.Stack))
		}
		e := d.entry(stackAddress(c.Stack))
		e.Attributes = append(e.Attributes, a)
	}
}
