# Fails unless each test and script that guards a guarantee has run with all its cases. Only a missing peer excuses a skip.
# The first file names them, as CLASS.METHOD or by path. The others have the lines of trx.awk; a script's path is its class.
BEGIN { FS = "\t" }

NR == FNR {
  isGuard[$0] = 1
  next
}

{ guard = $3 == "" ? $2 : $2 "." $3 }
!(guard in isGuard) { next }

$4 != "skipped" || $7 ~ /LOGBROKER_PEERS|KAFKA_HOME|KGO_BENCH|GRPCURL/ {
  hasRun[guard] = caseHasRun[$6] = 1
  next
}

# An explicit test has no message. Only the writer of a golden directory may be one.
$7 == "" && $3 ~ /^Write_the_director/ {
  hasRun[guard] = 1
  next
}

# A heavy case has a step of its own.
$7 ~ /^runs only with LOGBROKER_TEST_EFFORT=2/ {
  isHeavy[$6] = 1
  next
}

{ problem[$6] = "was skipped: " $7 }

END {
  for (name in isHeavy) {
    if (!(name in caseHasRun)) problem[name] = "did not run"
  }
  for (name in isGuard) {
    guards++
    if (!(name in hasRun) && !(name in problem)) problem[name] = "did not run"
  }
  for (name in problem) {
    print "FAIL: " name " guards a guarantee, but " problem[name]
    failed = 1
  }
  if (!failed) print "all " guards " tests and scripts that guard a guarantee have run"
  exit failed
}
