package project

import (
	"fmt"
	"strconv"
)

const maxParallelism = 1000

func (o object) rootParallelism() int {
	n := o.node.Get("parallelism")
	if !o.r.is(n, Number, o.field("parallelism")) {
		return 0
	}
	limit, err := strconv.Atoi(n.Text)
	if err != nil || limit < 1 || limit > maxParallelism {
		o.fail("parallelism", fmt.Sprintf("use a whole number from 1 to %d, or remove it for Terraform's 10", maxParallelism), "%q is not allowed", n.Text)
		return 0
	}
	return limit
}
