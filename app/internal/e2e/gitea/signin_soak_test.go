//go:build soak

package gitea_test

func (u pagesUser) openLatestRun() {
	u.t.Helper()
	u.Open(u.pages + "/runs")
	u.Follow(`td a[href^="/runs/"]`)
}
