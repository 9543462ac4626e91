# Prints the help of the Makefiles. "target: ## text" describes a target, and "##@ Title" names the group of the targets
# that follow in its file. The targets listed in the awk variable "first" are printed before all groups.
# The groups are printed only if the awk variable "all" is set.

FNR == 1 { group = "Other" }

/^##@ / { group = substr($0, 5) }

/^[a-z0-9%-]+:.*## / {
	target = substr($0, 1, index($0, ":") - 1)
	sub(/%/, "NAME", target)
	line[target] = sprintf("  %-18s %s\n", target, substr($0, index($0, "## ") + 3))
	if (index(" " first " ", " " target " ") == 0) {
		if (!(group in lines))
			groups[++count] = group
		lines[group] = lines[group] line[target]
	}
}

END {
	print "Start here"
	n = split(first, targets, " ")
	for (i = 1; i <= n; i++)
		printf "%s", line[targets[i]]
	if (!all) {
		print "\nmake help-all lists all targets, and test/README.md explains those of the tests."
		exit
	}
	for (i = 1; i <= count; i++)
		printf "\n%s\n%s", groups[i], lines[groups[i]]
}
