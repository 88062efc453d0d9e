package cover

import (
	"regexp"

	"github.com/chant-bot/chant/engine/digest"
)

// VolatileAdvice ends a sentence that names values which differ from the approved ones.
const VolatileAdvice = "; if one differs in every plan, list it in the root's `volatile`"

var timeOfDay = regexp.MustCompile(`\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d`)

// adviceFor suggests volatile only for values that differ by a timestamp, because the setting lets
// any value through.
func adviceFor(then, now digest.Value) string {
	if timeOfDay.ReplaceAllString(then.String(), "") == timeOfDay.ReplaceAllString(now.String(), "") && !digest.Equal(then, now) {
		return VolatileAdvice
	}
	return ""
}
