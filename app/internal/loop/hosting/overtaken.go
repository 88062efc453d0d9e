package hosting

// Overtaken says that the ledger has an apply from after an environment's newest stored run, as it does after a
// restore. It is stored beside the run, because lists do not read the ledger.
type Overtaken struct {
	Run int64 `json:"run"`
	// Commit and Timestamp are those of that apply.
	Commit    string `json:"commit"`
	Timestamp string `json:"timestamp"`
}

// OvertakenTarget is the storage key of a place's Overtaken.
func OvertakenTarget(env, member string) string { return "overtaken:" + env + ":" + member }
