package cfn

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/aws/smithy-go"
	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/app/internal/kinds/awsenv"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/exec"
)

// reporter words log lines, warnings and errors, without secrets.
type reporter struct {
	*plan

	vars     awsenv.Vars
	source   *template
	sink     engine.Sink // may be nil
	warnings []string
}

func (rep *reporter) mask(s string) string {
	return exec.Mask(s, slices.AppendSeq(slices.Clone(rep.Secrets), maps.Values(rep.secretValues())))
}

func (rep *reporter) log(line string) {
	if rep.sink != nil {
		rep.sink(rep.mask(line))
	}
}

func (rep *reporter) warn(line string) {
	rep.warnings = append(rep.warnings, rep.mask(line))
	rep.log("Warning: " + line)
}

// explain words an error for users, without secrets.
func (rep *reporter) explain(ctx context.Context, err error) error {
	if err == nil {
		return nil
	}
	message := err.Error()
	op, called := errors.AsType[*smithy.OperationError](err)
	answer, answered := errors.AsType[smithy.APIError](err)
	_, told := errors.AsType[*engine.Told](err)
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case errors.Is(err, kinds.ErrNoPreview):
		return err
	case called && says(err, "AccessDenied"):
		message = fmt.Sprintf("%s %s was denied: %s; grant it to these credentials (see docs/reference/cloudformation.md)", op.Service(), op.Operation(), answer.ErrorMessage())
	case says(err, "ChangeSetNotFound"):
		message = errMoved.Error()
	case says(err, "ValidationError") && rep.File != "":
		var words []string
		if found := culprit.FindStringSubmatch(answer.ErrorMessage()); found != nil {
			words = strings.Split(found[1], "/")
		}
		message = fmt.Sprintf("%s: CloudFormation rejected stack %s: %s; correct the template or its inputs", rep.source.at(words...), rep.Stack, strings.TrimSuffix(answer.ErrorMessage(), "."))
	case called || answered:
		message += "; check the credentials, region and endpoint, and try again"
	case !told:
		return err
	}
	return userError("%s", rep.mask(message))
}

// secretValues returns the parameters that come from the credentials.
func (rep *reporter) secretValues() map[string]string {
	values := map[string]string{}
	for name, variable := range rep.SecretInputs {
		values[name] = rep.vars[text(variable)]
	}
	return values
}
