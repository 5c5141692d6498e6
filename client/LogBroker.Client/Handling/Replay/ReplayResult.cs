namespace LogBroker.Client;

/// <summary>The result of one call of <see cref="LogBrokerClient.ReplayDeadLettersAsync"/>.</summary>
/// <param name="Handled">The number of dead letters that the handler has completed.</param>
/// <param name="FailedAgain">The number that went back to the dead-letter topic, for the next replay.</param>
public sealed record ReplayResult(long Handled, long FailedAgain);
