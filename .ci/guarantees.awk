# Reads the tests and scripts that guarantees.md names from the first file, for verdict.awk and missing.awk. The other files have the lines
# of trx.awk; a script has no program, its path as its class, and its command as its name. The page may name it with its first option.
BEGIN { FS = "\t" }

NR == FNR {
  while (match($0, /`([A-Z][A-Za-z0-9]*Tests(\.[A-Za-z0-9_]+)?|tests\/[^` ]*\.sh[^`]*)`/)) {
    isNamed[substr($0, RSTART + 1, RLENGTH - 2)] = 1
    $0 = substr($0, RSTART + RLENGTH)
  }
  next
}

{
  class = $2
  if ($1 != "") {
    sub(/.*\./, "", class)
    member = class "." $3
  } else {
    split($6, words, " ")
    member = class " " words[2]
  }
  outcome = $4
  message = $7
  isGuarantee = class in isNamed || member in isNamed
  isHeavy = outcome == "skipped" && message ~ /^runs only with LOGBROKER_TEST_EFFORT=2/
  lacksPeer = outcome == "skipped" && message ~ /LOGBROKER_PEERS|KAFKA_HOME|KGO_BENCH|GRPCURL/
  # An explicit test runs on request, and has no message. In a guarantee's class, only the writer of a golden directory may be one.
  isExplicit = outcome == "skipped" && message == "" && (!isGuarantee || $3 ~ /^Write_the_director/)
}
