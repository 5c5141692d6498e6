using LogBroker.Metadata;

namespace LogBroker.Server.Configuration;

/// <summary>The configuration keys of transactions.</summary>
public static class TransactionKeys
{
    public static readonly ConfigKey Partitions = new("Transactions:Partitions", ConfigType.Integer, "50",
        "The number of partitions of __transaction_state, which spread transactional ids over coordinators. It applies only when the "
        + "topic is created, on first use.")
    { Min = 1, Max = 8_192, Sets = (s, n) => s with { Transactions = s.Transactions with { Partitions = (int)n } } };

    public static readonly ConfigKey MaxTimeout = new("Transactions:MaxTimeout", ConfigType.Duration, "15m",
        "The longest transaction timeout that a producer may request. A crashed producer holds up readers for as long as its timeout.")
    { Min = 1_000, Max = int.MaxValue, Sets = (s, n) => s with { Transactions = s.Transactions with { TimeoutMsMax = (int)n } } };

    public static readonly ConfigKey IdExpiry = new("Transactions:IdExpiry", ConfigType.Duration, "7d",
        "How long a transactional id without transactions is kept.")
    { Min = 60_000, DefaultKey = DefaultKeys.TransactionalIdExpiry };

    internal static ConfigKey[] All => [Partitions, MaxTimeout, IdExpiry];
}
