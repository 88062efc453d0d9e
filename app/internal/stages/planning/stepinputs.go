package planning

import (
	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/app/internal/util/failure"
	"github.com/chant-bot/chant/engine/project"
)

func (in PlanInput) kindOf(step project.Step) (kinds.Kind, error) {
	kind, err := in.kinds.Of(step)
	switch {
	case err != nil:
		return kind, &failure.Refusal{Message: err.Error()}
	case in.instance != nil && !kind.Instances:
		return kind, failure.Refusef("%s:%d: a %s step cannot deploy a separate copy for a pull request; move it to a component that the change does not reach", step.File, step.Line, step.Kind)
	}
	return kind, nil
}
