package cfn

import (
	"cmp"
	"context"
	"slices"

	"github.com/chant-bot/chant/engine"
)

// linkSeparator joins a stack and an output in kinds.Links. An export's name cannot contain it.
const linkSeparator = "/"

// outputLink names what an evaluated Fn::GetStackOutput reads, or is "" if a plan cannot read it.
func outputLink(arg value) string {
	if !arg.Get("RoleArn").IsAbsent() || slices.ContainsFunc(items(arg), func(v value) bool { return !isText(v) }) {
		return ""
	}
	return text(arg.Get("StackName")) + linkSeparator + text(arg.Get("OutputName"))
}

// readStackOutputs returns the value of each Fn::GetStackOutput, by its argument.
func (c *client) readStackOutputs(ctx context.Context, d *diff) (fields, error) {
	values, seen := fields{}, map[string]bool{}
	for _, arg := range argsOf(d.exact.used(), fnStackOutput) {
		if seen[arg.String()] {
			continue
		}
		seen[arg.String()] = true
		name, output, region := literal(arg.Get("StackName")), literal(arg.Get("OutputName")), cmp.Or(text(arg.Get("Region")), d.where.Region)
		if outputLink(arg) == "" {
			c.report.warn("The output " + output + " of " + name + " is read during the apply. The approval covers the reference, not its value.")
			continue
		}
		if region != d.where.Region {
			c.report.warn("Stack " + name + " is in another region. If this project deploys it, pass " + output + ` through "inputs", so that this stack follows its changes.`)
		}
		outputs, err := step{Stack: name, Region: region}.outputs(ctx, engine.Target{Credentials: c.credentials})
		if err != nil {
			return nil, err
		}
		found, ok := outputs[output]
		if !ok {
			return nil, userError("%s: stack %s has no output %s in %s; correct the name, or deploy that stack first", d.source.at("GetStackOutput"), name, output, region)
		}
		values[arg.String()] = found.Value
		if found.Sensitive {
			values[arg.String()], d.readsSecrets = call(fnSecret, found.Value), true
			c.Secrets = append(c.Secrets, text(found.Value))
		}
	}
	return values, nil
}
