package stage

// This file creates drivers, in the same way for the server and the command line.

import (
	"errors"
	"fmt"
	"sync"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/sealed"
	"github.com/chant-bot/chant/engine/drivers/terraform"
)

// DriverPool implements the Drivers of a stage. It creates each Terraform driver once.
type DriverPool struct {
	// Settings returns a driver's configuration. binary is the project's setting, or empty.
	Settings func(repo engine.Repo, env, binary string, purpose CredentialKind) terraform.Config
	// Key encrypts the journals of group applies.
	Key func() (sealed.Key, error)
	// Hint ends the error for a missing binary.
	Hint string

	mu   sync.Mutex
	made map[[4]string]engine.Driver
}

// For returns the Terraform driver of one repository, environment and purpose.
func (p *DriverPool) For(repo engine.Repo, env, binary string, purpose CredentialKind) (engine.Driver, error) {
	settings := p.Settings(repo, env, binary, purpose)
	id := [4]string{settings.Scope, settings.Binary, settings.ProjectBinary, string(purpose)}
	p.mu.Lock()
	defer p.mu.Unlock()
	if made := p.made[id]; made != nil {
		return made, nil
	}
	driver, err := terraform.New(settings)
	if told, ok := errors.AsType[*engine.Told](err); ok {
		return nil, engine.Tell(fmt.Errorf("%w%s", told, p.Hint))
	}
	if err != nil {
		return nil, err
	}
	key, err := p.Key()
	if err != nil {
		return nil, err
	}
	composer, err := driver.Composer(key)
	if err != nil {
		return nil, err
	}
	if p.made == nil {
		p.made = map[[4]string]engine.Driver{}
	}
	p.made[id] = composer
	return composer, nil
}

// Runtime gives the other step kinds the sandbox and the workers that Terraform has.
func (p *DriverPool) Runtime(purpose CredentialKind) kinds.Runtime {
	s := p.Settings(engine.Repo{}, "", "", purpose)
	return kinds.Runtime{Sandbox: s.Wall, Pool: s.Pool, Env: s.Env, Private: s.Private, Writable: s.Writable, WithPrograms: s.WithPrograms, RunChecks: s.RunChecks}
}
