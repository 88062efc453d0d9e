package stage

// Machine is where steps run.
type Machine struct {
	// ID is the same for the processes that can see each other's steps, because they share a state directory.
	ID string
	// Host is its name for people.
	Host string
}
