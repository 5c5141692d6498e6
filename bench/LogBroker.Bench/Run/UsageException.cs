namespace LogBroker.Bench.Run;

/// <summary>An invalid command line. The message names the option, the value and what is allowed.</summary>
internal sealed class UsageException(string message) : Exception(message);
