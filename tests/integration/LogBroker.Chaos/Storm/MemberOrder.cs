using System.Globalization;

namespace LogBroker.Chaos;

/// <summary>By what a member reads, and who commits.</summary>
internal enum MemberKind
{
    /// <summary>The SDK, which commits in the background.</summary>
    SdkAuto,

    /// <summary>The SDK, with a commit after each batch.</summary>
    SdkManual,

    /// <summary>Confluent.Kafka in the classic group protocol.</summary>
    KafkaClassic,

    /// <summary>Confluent.Kafka in the protocol in which the broker shares out the partitions.</summary>
    KafkaConsumer,
}

/// <summary>What a member is told when its process starts.</summary>
/// <param name="Kind">How it reads.</param>
/// <param name="Servers">The addresses that its client takes.</param>
/// <param name="Group">The group.</param>
/// <param name="Topic">The topic.</param>
/// <param name="SessionSeconds">Its session.</param>
/// <param name="Seed">For its pauses.</param>
/// <param name="Number">Its number in the history.</param>
internal sealed record MemberOrder(
    MemberKind Kind, string Servers, string Group, string Topic, int SessionSeconds, int Seed, int Number)
{
    /// <summary>The first word of the program for a member.</summary>
    public const string Command = "--member";

    private const string ClientIdStart = "storm ";

    public string ClientId => $"{ClientIdStart}{Number}";

    /// <summary>The words that start it, behind the program's name.</summary>
    public string[] Words => [Command, $"{Kind}", Servers, Group, Topic, $"{SessionSeconds}", $"{Seed}", $"{Number}"];

    public static MemberOrder Parse(string[] words)
    {
        int Number(int i) => int.Parse(words[i], CultureInfo.InvariantCulture);
        return new MemberOrder(Enum.Parse<MemberKind>(words[1]), words[2], words[3], words[4], Number(5), Number(6), Number(7));
    }

    /// <summary>The number of the member that has a client id; 0 for somebody else.</summary>
    public static int NumberOf(string clientId) =>
        clientId.StartsWith(ClientIdStart, StringComparison.Ordinal)
            ? int.Parse(clientId.AsSpan(ClientIdStart.Length), CultureInfo.InvariantCulture)
            : 0;
}
