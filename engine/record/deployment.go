package record

import (
	"errors"
	"fmt"
	"slices"
	"time"
)

// Deployment is one fan-out, component run or Op. It is written before each step that changes something, so
// that a crash leaves a record, and again at the end.
type Deployment struct {
	Version   int    `json:"version"`
	Env       string `json:"env"`
	Commit    string `json:"commit"`
	Timestamp string `json:"timestamp"` // of the start
	// Command is "fan-out", "run", or "run" and the name of an Op.
	Command string `json:"command"`
	// Rules is the commit from which the approval requirements were read.
	Rules string         `json:"rules,omitempty"`
	Steps []DeployedStep `json:"steps"`
	Gates []DeployedGate `json:"gates,omitempty"`
}

// DeployedStep is a step of a deployment that has started.
type DeployedStep struct {
	Root    string  `json:"root"`
	Outcome Outcome `json:"outcome"`
	// Gates are the indexes, in the deployment's list, of the gates that it passed.
	Gates     []int            `json:"gates,omitempty"`
	Resources []ResourceChange `json:"resources,omitempty"`
}

// DeployedGate is a gate that was open for a deployment.
type DeployedGate struct {
	Gate

	At         time.Time `json:"at"`
	ApprovedBy []string  `json:"approvedBy"`
	// Under the review rule, Authors could not approve, and each of Merges needed approvers who did not write it.
	Authors []string        `json:"authors,omitempty"`
	Merges  []DeployedMerge `json:"merges,omitempty"`
}

// DeployedMerge is a commit that a deployment adds or undoes.
type DeployedMerge struct {
	Commit  string   `json:"commit"`
	Authors []string `json:"authors"`
	// Changed and Needs are copied from its [Merge] record, if it has one.
	Changed []string `json:"changed,omitempty"`
	Needs   []string `json:"needs,omitzero"`
}

// DeploymentPath returns the ledger path of a deployment.
func DeploymentPath(prefix, env, commit, token string) string {
	return sharded(prefix+"_deployments/", env, commit+"-"+token)
}

// JSON returns the record as stored.
func (d Deployment) JSON() []byte {
	d.Version = Version
	return encode(d)
}

// ParseDeployment reads the record of a deployment.
func ParseDeployment(data []byte) (Deployment, error) {
	var d Deployment
	err := decode(data, &d)
	if err == nil {
		err = errors.Join(version(d.Version), sha("commit", d.Commit))
	}
	if d.Rules != "" {
		err = errors.Join(err, sha("rules", d.Rules))
	}
	for _, s := range d.Steps {
		if slices.ContainsFunc(s.Gates, func(i int) bool { return i < 0 || i >= len(d.Gates) }) {
			err = errors.Join(err, fmt.Errorf("steps: %q names a gate that is not listed", s.Root))
		}
	}
	if err != nil {
		return Deployment{}, fmt.Errorf("reading a deployment: %w", err)
	}
	return d, nil
}

// Changes returns what the deployment did to each resource, with the approvers.
func (d Deployment) Changes() Changes {
	c := Changes{Env: d.Env, Commit: d.Commit, Timestamp: d.Timestamp, Cause: d.Command}
	for _, s := range d.Steps {
		var approvers []string
		for _, i := range s.Gates {
			approvers = append(approvers, d.Gates[i].ApprovedBy...)
		}
		slices.Sort(approvers)
		approvers = slices.Compact(approvers)
		root := RootChanges{Root: s.Root, Outcome: s.Outcome}
		for _, r := range s.Resources {
			r.Approvers = approvers
			root.Resources = append(root.Resources, r)
		}
		c.Roots = append(c.Roots, root)
	}
	return c
}

// LastDeployments has the newest [Deployment] of each root. The review rule checks the authors of the commits since
// then.
type LastDeployments struct {
	Version int                       `json:"version"`
	Roots   map[string]LastDeployment `json:"roots"`
}

// LastDeployment is the commit that a deployment left a root at.
type LastDeployment struct {
	Commit string `json:"commit"`
	// Applied is the commit of the root's last apply or release at the time of the deployment. A later apply or release
	// makes this entry obsolete.
	Applied string `json:"applied,omitempty"`
}

// LastDeploymentsPath returns the ledger path of an environment's LastDeployments.
func LastDeploymentsPath(prefix, env string) string {
	return prefix + "_last-deployments/" + envSegment(env) + ".json"
}

// JSON returns the record as stored.
func (l LastDeployments) JSON() []byte {
	l.Version = Version
	return encode(l)
}

// ParseLastDeployments reads an environment's LastDeployments.
func ParseLastDeployments(data []byte) (LastDeployments, error) {
	var l LastDeployments
	err := decode(data, &l)
	if err == nil {
		err = version(l.Version)
	}
	for root, last := range l.Roots {
		err = errors.Join(err, sha("roots."+root+".commit", last.Commit))
	}
	if err != nil {
		return LastDeployments{}, fmt.Errorf("reading the last deployments: %w", err)
	}
	return l, nil
}
