package pools

// Parts divides components into the smallest sets that can be planned independently. needs returns the components that
// one depends on or reads, and those that are not in order are ignored. Each set keeps that order.
func Parts(order []string, needs func(component string) []string) [][]string {
	index := make(map[string]int, len(order))
	first := make([]int, len(order))
	for i, name := range order {
		index[name] = i
		first[i] = i
	}
	find := func(i int) int {
		for first[i] != i {
			first[i] = first[first[i]]
			i = first[i]
		}
		return i
	}
	for i, name := range order {
		for _, upstream := range needs(name) {
			if j, selected := index[upstream]; selected {
				a, b := find(i), find(j)
				first[max(a, b)] = min(a, b)
			}
		}
	}
	var parts [][]string
	at := map[int]int{}
	for i, name := range order {
		if find(i) == i {
			at[i] = len(parts)
			parts = append(parts, nil)
		}
		part := at[find(i)]
		parts[part] = append(parts[part], name)
	}
	return parts
}

// Last is the lowest priority of a job in River, the library that provides the job queue.
const Last = 4

// Priority returns the job priority for the part of a plan at an index of [Parts], where 1 runs first. The first parts of
// every plan go before the later parts of any, so a small plan does not wait for a large one.
func Priority(index int) int {
	priority := 1
	for limit := 8; index >= limit && priority < Last; limit *= 4 {
		priority++
	}
	return priority
}
