package hosting

// Overtaken says that the ledger has an apply from after an environment's newest stored run, as it does after a
// restore. It is stored beside the run, because lists do not read the ledger.
type Overtaken struct {
	Run int64 `json:"run"`
	// Commit and Timestamp are those of that apply.
	Commit    string `json:"commit"`
	Timestamp string `json:"timestamp"`
}

// OvertakenFact stores the Overtaken of an environment and project.
func OvertakenFact(env, projectName string) Fact[Overtaken] {
	return NewFact[Overtaken]("overtaken", env, projectName)
}
