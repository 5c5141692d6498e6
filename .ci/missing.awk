# After guarantees.awk: fails unless each test and script that guarantees.md names has run, with all its heavy cases.
isGuarantee && (outcome != "skipped" || lacksPeer) {
  hasRun[class] = hasRun[member] = 1
  caseHasRun[$6] = 1
}
isGuarantee && isHeavy { heavyCase[$6] = 1 }

END {
  for (name in isNamed) {
    names++
    if (!(name in hasRun)) missing[name] = 1
  }
  for (name in heavyCase) {
    if (!(name in caseHasRun)) missing[name] = 1
  }
  for (name in missing) {
    print "FAIL: guarantees.md names " name ", which did not run"
    failed = 1
  }
  if (!failed) print "all " names " tests, classes and scripts that guarantees.md names have run"
  exit failed
}
