// Package recipes tests everything in docs/recipes: the systemd timer, the
// Kubernetes jobs, the Ansible playbook, the SQL, the replay script, the alert
// rules and the dashboard; and the commands of docs/kubernetes.md. The tests without a tag
// run the commands of the timer and the CronJobs on damaged brokers. For the others, run:
//
//	go test -tags recipes -timeout 0 ./internal/dev/recipes
//
// That needs Python 3.15 with venv, Java, Maven, Ruby, systemd-analyze and systemd-nspawn. Other tools are
// installed into a temporary virtual environment, or into the one that $KAFSCK_RECIPES names,
// which is kept.
package recipes
