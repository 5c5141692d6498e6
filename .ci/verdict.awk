# After guarantees.awk: prints "fail", "skip" or "retry", a tab and the details, for each case that did not pass. Heavy tests are left to
# their own steps.
outcome == "skipped" && !isHeavy && !isExplicit {
  print "skip\t" class ": " message
  if (isGuarantee && !lacksPeer) print "fail\t" $6 " was skipped, but guarantees.md names it: " message
}

# A slow machine explains a timeout, but no wrong result. Where a guarantee is tested, a timeout can also be a record that never came.
outcome == "failed" {
  isTimeout = message ~ /^System\.(TimeoutException|OperationCanceledException|Threading\.Tasks\.TaskCanceledException)/
  if (!isTimeout || isGuarantee || tolower(message) ~ /anomal|invariant|violation/) {
    print "fail\t" $6 ": " substr(message, 1, 300)
  } else if (!isRetried[$1, $2, $3]++) {
    print "retry\t" $1 "\t" $2 "." $3
  }
}
