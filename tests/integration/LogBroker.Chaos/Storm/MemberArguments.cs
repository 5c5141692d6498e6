using System.Globalization;

namespace LogBroker.Chaos;

/// <summary>The client and commit mode of a member.</summary>
internal enum MemberKind
{
    /// <summary>The SDK, which commits in the background.</summary>
    SdkAuto,

    /// <summary>The SDK, with a commit after each batch.</summary>
    SdkManual,

    /// <summary>Confluent.Kafka in the classic group protocol.</summary>
    KafkaClassic,

    /// <summary>Confluent.Kafka in the consumer group protocol (KIP-848), with broker-side assignment.</summary>
    KafkaConsumer,
}

/// <summary>The command-line arguments of a member process.</summary>
/// <param name="Kind">Its client and commit mode.</param>
/// <param name="Servers">The bootstrap servers.</param>
/// <param name="Group">The group.</param>
/// <param name="Topic">The topic.</param>
/// <param name="SessionSeconds">Its session timeout.</param>
/// <param name="Seed">For its pauses.</param>
/// <param name="Number">Its number in the history.</param>
internal sealed record MemberArguments(
    MemberKind Kind, string Servers, string Group, string Topic, int SessionSeconds, int Seed, int Number)
{
    /// <summary>The first argument, which selects member mode.</summary>
    public const string Command = "--member";

    private const string ClientIdStart = "storm ";

    public string ClientId => $"{ClientIdStart}{Number}";

    /// <summary>The arguments after the program name.</summary>
    public string[] Words => [Command, $"{Kind}", Servers, Group, Topic, $"{SessionSeconds}", $"{Seed}", $"{Number}"];

    public static MemberArguments Parse(string[] words)
    {
        int Number(int i) => int.Parse(words[i], CultureInfo.InvariantCulture);
        return new MemberArguments(Enum.Parse<MemberKind>(words[1]), words[2], words[3], words[4], Number(5), Number(6), Number(7));
    }

    /// <summary>The number of the member that has a client id; 0 for any other client.</summary>
    public static int NumberOf(string clientId) =>
        clientId.StartsWith(ClientIdStart, StringComparison.Ordinal)
            ? int.Parse(clientId.AsSpan(ClientIdStart.Length), CultureInfo.InvariantCulture)
            : 0;
}
