package config

// Logs configures the stored output of plans and applies.
type Logs struct {
	MaxBytes  int      `yaml:"maxBytes" help:"Size limit of one step's log. The middle of a longer log is dropped."`
	Retention Duration `yaml:"retention" help:"How long logs are stored."`
}

// Timeouts limit the plan or apply of one root or group.
type Timeouts struct {
	Plan  Duration `yaml:"plan" help:"Time after which the plan of one root or group is interrupted."`
	Apply Duration `yaml:"apply" help:"Time after which the apply of one root or group is interrupted. 0s: no limit."`
}

// Drift configures scheduled drift checks.
type Drift struct {
	Interval Duration `yaml:"interval" help:"How often each environment's last applied commit is planned to find drift. 0s: never."`
}

// minLogBytes leaves room for a log's start as well as its end.
const minLogBytes = 64 << 10

func (v *validator) checkRunLimits(c *Config) {
	v.check(c.Logs.MaxBytes >= minLogBytes, "logs.maxBytes", "want at least %d", minLogBytes)
	v.check(c.ProviderCacheMegabytes >= 0, "providerCacheMegabytes", "want a positive size, or 0 for no limit")
	v.check(c.Logs.Retention > 0, "logs.retention", "want a positive duration, such as 720h")
	v.check(c.Timeouts.Plan > 0, "timeouts.plan", "want a positive duration, such as 2h")
	v.check(c.Timeouts.Apply >= 0, "timeouts.apply", "want a positive duration, or 0s for no limit")
	v.check(c.Drift.Interval == 0 || c.Drift.Interval >= c.SweepInterval, "drift.interval", "want at least sweepInterval (%s), or 0s for no checks", c.SweepInterval)
}
