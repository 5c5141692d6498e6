# After guarantees.awk: prints "fail", "skip" or "retry", a tab and the details, for each case that did not pass. Heavy tests are left to
# their own steps.
outcome == "skipped" && !isHeavy && !isExplicit {
  print "skip\t" class ": " message
  if (isGuarantee && !lacksPeer) print "fail\t" $6 " was skipped, but guarantees.md names it: " message
}

# A finding of a checker, of the simulator or of a crash test may never come again, so it gets no second try. The message has the stack trace.
outcome == "failed" {
  if (isGuarantee || tolower($2 " " message) ~ /anomal|invariant|violation|checker|chaos|storm|simulat|injected|crash|walk|partitionwriter/) {
    print "fail\t" $6 ": " substr(message, 1, 300)
  } else if (!isRetried[$1, $2, $3]++) {
    print "retry\t" $1 "\t" $2 "." $3
  }
}
