package terraform

import (
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/hooks"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/terragrunt"

	"github.com/chant-bot/chant/engine/drivers/sealed"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/group"
)

// Grouper plans and applies several roots in one Terraform run.
type Grouper = group.Grouper

// The reasons why a root cannot join a group.
const (
	HooksRunAlone = hooks.HooksRunAlone
	UnitsRunAlone = terragrunt.UnitsRunAlone
)

// Grouper returns a grouper for the driver's roots. The key encrypts the journals of running applies, which
// contain states.
func (d *Driver) Grouper(key sealed.Key) (*Grouper, error) { return group.New(d.opener, key) }

// Composer is a driver that can also plan and apply groups.
type Composer struct {
	*Driver
	engine.Grouper
}

// Composer adds a grouper to the driver. See [Driver.Grouper] for the key.
func (d *Driver) Composer(key sealed.Key) (*Composer, error) {
	g, err := d.Grouper(key)
	if err != nil {
		return nil, err
	}
	return &Composer{d, g}, nil
}

// Unended returns the unfinished group applies of every scope that has its journals in stateDir.
func Unended(stateDir string, key sealed.Key) ([]engine.UnendedGroup, error) {
	return group.Unended(stateDir, key)
}

// UnsettledIn reports whether a run directory below dir may hold the only copy of a group's state.
func UnsettledIn(dir string) bool { return group.UnsettledIn(dir) }
